// SPDX-License-Identifier: Apache-2.0
/**
 * Locks on a quorum of independent stores.
 *
 * <h2>The algorithm</h2>
 *
 * <p>An acquisition follows Redlock, with a second round trip for the fencing token:
 *
 * <ol>
 *   <li>The backend asks all nodes at once. Each node that grants the lock returns a token.
 *   <li>The largest token plus 1 becomes the token of the lease. The lock is acquired when a majority has stored it.
 *   <li>A failed attempt is released on every node that may have granted it. Clients that split the nodes try again after a random
 *       pause.
 * </ol>
 *
 * <p>Renewals and releases need a majority too. A renewal also takes the nodes on which the lock is free.
 *
 * <p>Each node stores locks in the format of its own backend. A Redis node has three more keys.
 *
 * <h2>Which stores can be nodes</h2>
 *
 * <ul>
 *   <li><b>Single Redis servers</b> and {@code memory:} can confirm fencing tokens, so they work with the defaults.
 *   <li><b>PostgreSQL, MySQL, MariaDB, MongoDB and Redisson</b> need {@code tokens=unfenced}. Such a node counts at once if it comes
 *       back empty, although it has forgotten its locks. Listing it twice is not detected, and {@code quorum init} and
 *       {@code quorum status} do not work with it, so new nodes beside it have to wait until they count.
 *   <li><b>Redis with Sentinel, a cluster or a {@code MultiDbClient}</b> is unsafe, and accepted only with {@code tokens=unfenced}.
 *       Your own connection provider that changes servers is unsafe too, and <b>not detected</b>.
 * </ul>
 *
 * <p>The quorum signals releases and shows holders only if every node can. Requests to a node other than Redis or memory run on eight
 * threads, which limits the rate at which a distant one can follow.
 *
 * <h2>Conditions</h2>
 *
 * <p>A lock can get two holders if one of these conditions is violated:
 *
 * <ol>
 *   <li><b>All clients use the same nodes, {@code maxTtl} and {@code maxSkew}</b>, except during a replacement.
 *   <li><b>Nodes fail independently.</b> Five containers on one host are one node.
 *   <li><b>The clocks of the nodes run at the same rate to within 1 %, and do not jump ahead.</b> A difference above {@code maxSkew}
 *       can cost availability, but never the order of tokens.
 *   <li><b>A node keeps everything that it has acknowledged, or its loss is noticed.</b> The backend notices the restart and the
 *       eviction of a Redis node that permits {@code INFO}. It does not notice a failover within a node.
 *   <li><b>Nodes give no false answers.</b>
 * </ol>
 *
 * <p>Pauses and clock jumps can also give two holders. Their fencing tokens differ, so let the resource compare them.
 *
 * <h2>Faults of the nodes</h2>
 *
 * <ul>
 *   <li><b>A node fails or is unreachable.</b> Requests continue with the others. Two majorities always share a node, so exclusion
 *       holds.
 *   <li><b>A node hangs or is far away.</b> The first calls take 50 ms longer, or at most twice as long. Later ones do not wait for
 *       it.
 *   <li><b>A node returns.</b> It counts again within a second if it has not restarted, or runs with {@code appendfsync always};
 *       otherwise after {@code maxTtl} and {@code maxSkew}. Each running client repeats up to 10,000 releases that the node missed.
 *   <li><b>A majority is down.</b> Every request fails within its timeout.
 *   <li><b>Clocks differ by more than {@code maxSkew}.</b> A node that is behind does not confirm tokens. The token of a node that is
 *       ahead is ignored if the others are a majority.
 * </ul>
 *
 * <h2>Rare cases</h2>
 *
 * <ul>
 *   <li>A lease that had competition may begin with a bare majority. If one of these nodes fails within one {@code nodeDeadline},
 *       before the lease has asked the others again, it can be lost.
 *   <li>A renewal can undo a {@code revoke} that missed a node, so check the result with {@code polylock ls}. The lease can even
 *       return after a successor, with its old, smaller token.
 *   <li>If you call {@code LockBackend.release} yourself, stop using the lock even if the call fails with {@code NOT_APPLIED} or
 *       {@code REFUSED}. A node may have applied the release without answering in time, which frees a lock that had a bare majority.
 *       {@code Lease.release()} returns {@code UNKNOWN} in this case.
 *   <li>A client that closes while a node hangs may leave a lock there until its TTL ends. That lock then has no node to spare. The
 *       threads of its requests to that node end at their timeout.
 *   <li>If no holder has a majority, {@code revoke} ends every lease that a node shows, which can include an acquisition that is under
 *       way.
 *   <li>{@code polylock ls} shows no token for a lease that has moved to other nodes since its grant.
 * </ul>
 */
@NullMarked
package io.polylock.redlock;

import org.jspecify.annotations.NullMarked;

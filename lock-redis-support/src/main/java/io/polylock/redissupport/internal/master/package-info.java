// SPDX-License-Identifier: Apache-2.0
/**
 * The rules by which a lock survives a failover, a restart and a full memory. {@code RoundTrip} applies them to the scripts of either
 * backend. The backends only send what it asks for, and supply an {@code Arbiter}.
 *
 * <h2>Failovers and restarts of Redis</h2>
 *
 * <p>{@code RoundTrip} applies these rules for both backends.
 *
 * <p><b>The master.</b> Its replication id names a master. {@code MasterCheck} wraps a script so that it runs only on the expected
 * one, and can return {@code INFO} with its reply. So no check costs a round trip. The first script of a connection is wrapped, and
 * one each second; through Redisson, which hides its connections, every script for a lease is. While a lease is held and quiet, a
 * script that does nothing asks every 500 ms.
 *
 * <p><b>Replicas.</b> A replica keeps up if it is online and lags by at most 2 s, unless it has missed a {@code WAIT} and never
 * acknowledged anything. The number that a write needs rises with {@code INFO}. It falls only when an {@code Arbiter} confirms the
 * master, and a confirmation is needed every second for the next minute, and for as long as no replica is left:
 *
 * <table>
 *   <caption>Failovers and restarts of Redis</caption>
 *   <tr><th>deployment<th>the master is confirmed if
 *   <tr><td>Sentinel <td>most of the sentinels reach it, and none is replacing it. If those of the URL are no majority of all, one of
 *       them must reach a quorum
 *   <tr><td>cluster <td>most masters, itself included, list it as a master with slots
 *   <tr><td>one address <td>a new connection leads to the same id
 * </table>
 *
 * <p>A master that restarts forgets its replicas, although one of them may have taken over. So a master of sentinels needs
 * confirmations whenever it has no replica. A restarted node of a cluster needs them for a minute, and so does a restarted server at an
 * address that had replicas.
 *
 * <p>A replica that has missed a {@code WAIT} is left out for 10 s, and a confirmation then lasts only 100 ms. After a denial the
 * backend closes its connections, and sends that master no script until it is confirmed. A {@code WAIT} of less than 250 ms lowers
 * nothing, so a call in a hurry can fail for up to 3 s after a replica hangs. With {@code replicas=0}, or without {@code INFO}, the
 * sentinels or the cluster are asked every second, and only their objection stops the master.
 *
 * <p><b>A new master</b> first gets the leases of the backend, each with its token and its remaining time. A script refuses if the
 * lock has a larger token or another program holds it. Nothing is written back if both the server's uptime and the silence of the
 * former master exceed the retention, because another holder may then have come and gone. Of the released leases whose minimum hold
 * has more than a TTL to go, the backend keeps the latest 1,000.
 *
 * <p>The backend then pauses its acquisitions, unless the server is the promoted replica of a master whose leases of the last minute
 * were all replicated, or the change is more than a minute old. This is no guarantee. That would need a pause of the longest TTL, also
 * on a new server, which a new manager cannot tell from an emptied one.
 */
@NullMarked
package io.polylock.redissupport.internal.master;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * The engine: carries out the operations of a lock manager. Not exported. Start at {@link io.polylock.engine.internal.Engine}.
 * {@code docs/development/architecture.md} shows the path of a call, the threads and the order of the monitors.
 *
 * <h2>Renewals</h2>
 *
 * <table>
 *   <caption>Renewals</caption>
 *   <tr><th>step<th>value
 *   <tr><td>renewal after a failed one <td>after a tenth of the TTL, 1 s at most
 *   <tr><td>another renewal, if one gets no answer <td>after 2 s, or a third of the remaining validity if that is less
 *   <tr><td>leases in one renewal request <td>up to 256; one with a Jedis client other than {@code RedisClient}
 * </table>
 *
 * <h2>The longest time of each operation</h2>
 *
 * <p>These operations can take longer than the timeout of a request:
 *
 * <table>
 *   <caption>The longest time of each operation</caption>
 *   <tr><th>operation<th>longest time
 *   <tr><td>renewal <td>most of the remaining validity, up to 15 timeouts
 *   <tr><td>{@code release()}, {@code Leases.close()} <td>two timeouts; the remaining releases continue in the background
 *   <tr><td>the request of a call whose turn comes just before its deadline <td>250 ms beyond the wait
 *   <tr><td>{@code extend}, {@code holder} or {@code revoke} on a virtual thread <td>first its turn, while 512 others are in flight to
 *       its server; two timeouts if that is silent
 *   <tr><td>a failed {@code acquireAll} <td>one more timeout, to release its locks
 *   <tr><td>the release of {@code callAsync} <td>three timeouts, or one if it cannot start; the future then completes without it
 * </table>
 *
 * <h2>Requests in the background</h2>
 *
 * <p><b>An undo</b> without an answer is repeated after 50 ms, doubled up to 2 s. The manager gives it up after twice the sum of the
 * TTL and the timeout, or if more than 16,384 undos are running for one server. The lock then stays taken until its TTL ends. The same
 * happens if the store is still away when the manager closes, or if the request reaches the store after the end of its undo. A failed
 * release is repeated like an undo.
 *
 * <p><b>Asynchronous calls</b> have at most 512 acquire requests and 256 releases in flight for each server, and fewer while undos or
 * releases pile up. Further calls wait, and one lock gets at most half of the free places. {@code acquireAll} asks for up to 256 locks
 * at once. For a backend without {@code AsyncRequests} these numbers are 8, 8 and 4.
 *
 * <p><b>Closing.</b> After the close grace, running calls get one timeout, and so do the last requests, which may also use the rest of
 * the grace. Threads and listeners get one second each, and then the backend closes.
 *
 * <p>The last requests release late grants, repeat running undos, and shorten each lock within a minimum hold to the rest of that
 * hold. Such a lock keeps its old TTL if time runs out, if the backend has no {@code Handover}, or if it is a read lease and a writer
 * waits or the group is full.
 *
 * <h2>Threads</h2>
 *
 * <p>Each master of a Redis cluster counts as a server, and any other store as one.
 *
 * <table>
 *   <caption>Threads</caption>
 *   <tr><th>threads of a manager<th>number
 *   <tr><td>timer <td>1
 *   <tr><td>renewals <td>typically 4 for each server; 8 while answers are overdue, and up to 40 with many different TTLs below 3 s
 *   <tr><td>steps of asynchronous calls and undos <td>2
 *   <tr><td>their blocking requests, such as hand-overs <td>17 for each server
 *   <tr><td>subscriptions <td>4
 *   <tr><td>calls of virtual threads <td>1, and up to 4 that wait for an answer
 *   <tr><td>their blocking requests <td>1 for each in flight: up to 512 for each server, and as many for extensions and inspections. A
 *       further one waits, and fails after a timeout if the store is slow
 *   <tr><td>completion of futures <td>2 to 18, and then virtual threads
 *   <tr><td>actions of {@code onLost} <td>2 to 256, and then virtual threads. Actions that block delay the others by about 1 s at most
 *   <tr><td>starting virtual threads; summaries of warnings <td>2; 1
 *   <tr><td>each listener, each candidate for leader <td>1
 * </table>
 *
 * <table>
 *   <caption>Threads</caption>
 *   <tr><th>backend<th>further threads, at most
 *   <tr><td>Redis <td>8 for each server, 2 for release signals, and 1 for each sentinel; on a cluster 3; 1 for each server that is
 *       asked about a master; 1 for each request through a Jedis client other than {@code RedisClient}
 *   <tr><td>Redisson <td>10 for each master, 2 others, and those of the client
 *   <tr><td>SQL databases <td>1 for each running request, up to the size of the pool or 64; 20 others; 2 for each statement being
 *       aborted; with several hosts 1, and 1 for each host; and those of the driver
 *   <tr><td>MongoDB <td>9, 1 for each command with a timeout below 1 s, and those of the driver
 *   <tr><td>quorum <td>3, and 5 for each node besides those of its backend; 8 more for a node without {@code AsyncQuorumMember}
 * </table>
 *
 * <h2>Unloading an application</h2>
 *
 * <p>An application server can unload an application that has closed its manager. The application must still deregister JDBC drivers,
 * stop the cleanup thread of Connector/J, and with Redisson clear Netty's thread-locals. MongoDB's driver never ends its thread
 * {@code BufferPoolPruner}, so put it on the class path of the server.
 *
 * <p>With Redisson, also start the server with {@code -Dio.netty.jfr.enabled=false}. Otherwise Netty registers a listener with Flight
 * Recorder, which keeps the application in memory.
 */
@NullMarked
package io.polylock.engine.internal;

import org.jspecify.annotations.NullMarked;

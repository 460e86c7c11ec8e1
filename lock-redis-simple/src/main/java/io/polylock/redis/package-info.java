// SPDX-License-Identifier: Apache-2.0
/**
 * Locks in Redis. Start at {@link io.polylock.redis.RedisLockBackend}.
 *
 * <h2>With your own client</h2>
 *
 * <p>{@code RedisLockBackend.of(client)} needs Jedis 7.4 or later, so set {@code jedis.version} to {@code 8.0.2} in Spring Boot 4.0.
 * {@code of(client, RedisOptions)} sets the prefix and the replicas. {@code withRetention}, {@code withRestoreWithin} and
 * {@code withEvictableLocks} set the other options. Close the manager before the clients.
 *
 * <p>Release signals occupy one connection of the client that {@code withSignals} gets. Without it, waiting calls poll.
 *
 * <p>A <b>{@code RedisClient}</b> gives the same guarantees as a URL. Renewals use up to two connections with the client's settings
 * outside its pool, unless the server refuses them. All other requests wait for that pool, which must be large enough for the
 * application and the locks. The backend uses the client's original database, but neither its key preprocessor nor its command
 * executor. A request after an idle second costs one more round trip.
 *
 * <p><b>Any other Jedis client</b> has these limits, so prefer a URL:
 *
 * <ul>
 *   <li>Renewals stop while the application holds all its connections, for example in virtual threads that wait for a carrier.
 *   <li>It may send a request twice, so a release that finds the lock free has an unknown outcome.
 *   <li>It waits for no replica, and {@code replicas} is refused. A cluster client also writes no lease back, and does not notice
 *       eviction.
 *   <li>Requests share no round trips, and each occupies a worker thread, which lacks the caller's thread-local values.
 *   <li>A {@code RedisSentinelClient} follows a failover at once only if it lists all sentinels and may subscribe to
 *       {@code +switch-master}.
 *   <li>The key preprocessor of a cluster client needs a hash tag in its prefix, which puts all locks on one node.
 *   <li>A cluster client can neither show holders nor receive release signals, and stays with a cut-off master until that returns an
 *       error.
 * </ul>
 *
 * <h2>Sentinels and clusters</h2>
 *
 * <p>The backend asks each sentinel every 200 ms, also while it is idle. If no sentinel answers, it keeps the master that it knows for
 * as long as that has a replica. Do not send the command {@code FAILOVER} to a master that sentinels watch: they go on naming it, and
 * nothing is granted until they fail over.
 *
 * <p>The backend learns the nodes of a cluster from the first host that answers. It may ask the hosts of the URL at any time, so take
 * a node out of the URL before its address serves another program. While a slot moves or fails over, a release signal can get lost,
 * which delays a waiting call by about 5 s, and a listing may miss a lock. A lease cannot be renewed while its keys are divided
 * between two masters, so finish the move of each slot within half of the TTL.
 *
 * <h2>Limits</h2>
 *
 * <ul>
 *   <li><b>Loss of data.</b> {@code FLUSHALL} and {@code DEL} free locks that are held, and so do a few failovers and restarts. The
 *       holder learns of it at its next renewal. Protect SQL data with the fence.
 *   <li><b>A replica that accepts writes</b> is refused.
 *   <li><b>Behind a proxy that spreads keys over several servers</b>, such as twemproxy, a listing shows the locks of only one of
 *       them. The backend sees neither restarts nor replicas behind a proxy that answers no {@code INFO}.
 *   <li><b>Overload.</b> When all connections are busy, requests queue and share round trips. A queue holds 16,384 requests; a further
 *       one fails.
 *   <li><b>A release can get lost</b> in a restart from a snapshot, and on a master that is cut off from its replicas. The lock then
 *       ends with its TTL.
 *   <li><b>A lease that was revoked or flushed</b> returns with the next restart or failover if its holder has not noticed the loss by
 *       then.
 *   <li><b>The farthest replica</b> sets the time of each request. {@code replicas=1} waits only for the nearest.
 * </ul>
 *
 * <h2>Optional permissions</h2>
 *
 * <ul>
 *   <li>{@code +mget +exists} are optional, and save a busy server some time.
 *   <li>Without inspection, a timeout cannot name the holder.
 *   <li>Without {@code +publish} or {@code +spublish}, waiting calls poll.
 *   <li>Without {@code +info}, a restart, replicas and eviction are not noticed. The log warns.
 *   <li>Without {@code +wait}, a failover may lose the latest locks. The log warns.
 *   <li>Without {@code +role}, a replica is noticed only when it refuses a script.
 *   <li>Without {@code +sentinel|ckquorum}, sentinels that were set up anew are ignored.
 *   <li>Without {@code +client|setname}, connections have no name.
 *   <li>Without {@code +client|info}, locks follow the application's {@code SELECT} into another database.
 * </ul>
 */
@NullMarked
package io.polylock.redis;

import org.jspecify.annotations.NullMarked;

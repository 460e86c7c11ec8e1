// SPDX-License-Identifier: Apache-2.0
/**
 * Locks on Redis, through Redisson.
 *
 * <h2>Files and clients</h2>
 *
 * <p>A file may be in UTF-8, UTF-16 or ISO-8859-1, but not in a mixture. In a password within an address, percent-encode {@code %},
 * {@code +}, {@code /}, {@code ?} and {@code #}. {@code lazyInitialization} is always on, and a {@code codec} on one line is ignored.
 *
 * <p>Your own client must be the object that {@code Redisson.create} returns, not a wrapper. Its name mapper applies to leases; its
 * retries, watchdog and codec do not. {@code withRetention}, {@code withRestoreWithin} and {@code withEvictableLocks} set the options.
 * Close the manager before the client.
 *
 * <p>A name mapper must give the same result on every thread. One that reads a tenant from a thread-local is refused: put the tenant
 * into the lock name instead. To check a mapper, the first call also runs it on a second thread, and so blocks briefly even if it is
 * asynchronous. If the mapper does more than add a constant prefix or suffix, every call does that.
 *
 * <h2>Limits</h2>
 *
 * <ul>
 *   <li><b>Loss of data</b> and eviction have the same effects as with the Redis backend. {@code forceUnlock}, {@code expire} and
 *       {@code RKeys.delete} of other clients free locks that are held.
 *   <li><b>Renewals stop while blocking commands of the application hold all connections of your own client</b>, or if you give its
 *       Netty virtual threads, so open the locks by URL then. Other commands return their connection without the calling thread.
 *   <li><b>Subscriptions.</b> Each lock that calls wait for needs one, and the backend uses at most four fifths of those of your
 *       client, by default 250 for each master. Calls for further locks poll, and the log warns once; raise
 *       {@code subscriptionsPerConnection} then.
 *   <li><b>A broken connection</b> fails a request only at the end of its timeout. A request that was sent is never sent again,
 *       whatever {@code retryAttempts} says. Only Redisson's pings ({@code pingConnectionInterval}, 30 s by default) find a dead
 *       connection for subscriptions.
 *   <li><b>A shutdown hook</b> cannot release a lease if the application has ended without closing its manager, and without a signal
 *       or {@code System.exit}. The backend has then closed the client that it created from the URL, so that the JVM can end. The
 *       lease lasts until its TTL is over. Release it before {@code main} returns.
 *   <li><b>Your own client of Redisson 4.8 or 4.9</b> does not connect to a cluster while a replica loads its data. Open the locks by
 *       URL, or set {@code pingConnectionInterval: 0}. The same limit applies to a file that names a {@code nettyHook}, and to the
 *       client that the Spring Boot starter copies from yours.
 *   <li><b>A pattern subscriber</b>, such as {@code PSUBSCRIBE *}, counts as a waiting manager. A thread that acquires one lock in a
 *       loop then pauses for a few milliseconds each time.
 * </ul>
 *
 * <h2>Permissions</h2>
 *
 * <p>Redisson sends commands of its own, so this list of ACL rules is not complete. The message of a refused request names what is
 * missing.
 *
 * <ul>
 *   <li>Locks need scripts, their keys, and {@code ~polylock*}.
 *   <li>Readers also need {@code +hlen +hkeys +hget +pexpireat}. {@code holder} needs {@code +hget} to count them.
 *   <li>Release signals need {@code &redisson_lock__channel:*}, which a new user of Redis 7 lacks. Without it waiting calls poll.
 *   <li>Replicas need {@code +wait}. Restarts, failovers and eviction are noticed only with {@code +info}, also in scripts.
 *   <li>The confirmation of a master needs {@code +sentinel|master +sentinel|ckquorum} on the sentinels. Without the first the log
 *       warns, and the master is not checked.
 * </ul>
 */
@NullMarked
package io.polylock.redisson;

import org.jspecify.annotations.NullMarked;

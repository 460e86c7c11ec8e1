// SPDX-License-Identifier: Apache-2.0
/**
 * Locks in a collection of MongoDB. Start at {@link io.polylock.mongodb.MongoLockBackend}.
 *
 * <h2>Permissions</h2>
 *
 * <p>The role {@code readWrite} on the database is enough. A narrower role needs {@code find}, {@code insert}, {@code update},
 * {@code listIndexes} and {@code changeStream} on the collection, {@code collStats} on a sharded cluster (without it the clocks of the
 * routers must agree), and {@code createIndex} unless the collection has the index {@code keepUntil} on the field of that name, with
 * {@code expireAfterSeconds: 0}.
 *
 * <h2>Sharded clusters</h2>
 *
 * <p>Shard the collection by {@code _id} or not at all. Leases end by the clock of one shard, the first by name that has a part of the
 * collection. Reading that clock costs each request a round trip, and no lock is granted or renewed while a shard of the collection
 * has no primary. If {@code movePrimary} or a new shard changes the first shard, leases end early or late by the difference of the two
 * clocks.
 *
 * <h2>Limits</h2>
 *
 * <ul>
 *   <li><b>Some setups can give two holders unnoticed:</b> an in-memory engine, hosts of different clusters in one URL, a forced
 *       reconfiguration, and a restored backup.
 *   <li><b>A failover or a lagging secondary</b> stops or delays all grants. After a failover to a member whose clock is ahead, leases
 *       end early by that difference.
 *   <li><b>Without a majority</b> of members that store data, no lock is granted, although {@code ping} may succeed. With a primary, a
 *       secondary and an arbiter, that is so while the secondary is down.
 *   <li><b>Waiting calls poll</b> about once a second on a standalone server, on a sharded cluster, and without the privilege
 *       {@code changeStream}.
 *   <li><b>Otherwise a change stream</b> occupies up to two connections of the pool while calls wait.
 *   <li><b>Renewals stop while the application holds all connections of a client that you share</b>, for example in virtual threads
 *       that wait for a carrier, so open the locks by URL, or give them a client of their own.
 *   <li><b>A client that you share</b> needs a {@code minPoolSize} if a new connection takes longer than the timeout of a request,
 *       because the driver then drops its whole pool. With a driver before 5.6.5, as in Spring Boot 4.0.0, also set its
 *       {@code waitQueueTimeoutMS} to 2000, because it ignores the timeout while it waits for a connection.
 *   <li><b>Atlas, Amazon DocumentDB and Azure Cosmos DB</b> are not tested.
 * </ul>
 *
 * <h2>Rare cases</h2>
 *
 * <ul>
 *   <li><b>Managers that have stopped waiting</b> delay the next one by up to 200 ms. A wait that ends in this time fails, although
 *       the lock is free.
 *   <li><b>Concurrent releases</b> can all have the outcome {@code UNKNOWN} if one of their leases expires or is revoked at that
 *       moment.
 *   <li><b>{@code holder}, {@code revoke} and listings</b> may see an old state for some seconds, on a primary that is cut off and has
 *       not stepped down yet.
 *   <li><b>Hundreds of readers that keep one lock busy</b> can delay a manager's other acquires and releases by seconds, but not its
 *       renewals. Limit the number of concurrent calls for that lock.
 *   <li><b>Timeouts</b> below 100 ms count as 100 ms.
 *   <li>The change stream receives the releases of all locks for 2 s after a new wait has begun, and while calls wait for more than
 *       1,000 locks.
 * </ul>
 */
@NullMarked
package io.polylock.mongodb;

import org.jspecify.annotations.NullMarked;

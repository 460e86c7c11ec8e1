// SPDX-License-Identifier: Apache-2.0
/**
 * Connections to one server: the backend's own pool, the pool of the application's client, and the handshake, TLS and deadlines of a
 * socket. A new setting of connections belongs here. {@code Polling} and {@code MasterQueries} serve both sentinels and clusters.
 */
@NullMarked
package io.polylock.redis.internal.connection;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import java.time.Duration;
import java.util.Optional;

/**
 * The settings for connections to the servers of a URL. Immutable.
 *
 * @param handshake the login, database and name of a connection
 * @param pool the maximum number of connections to one server
 * @param connectTimeout the maximum time for opening a connection; if empty, only the deadline of the request limits it
 * @param tls the TLS settings, or empty for connections without TLS
 */
public record ConnectionSettings(Handshake handshake, int pool, Optional<Duration> connectTimeout, Optional<Tls> tls) {

    /** The same settings for a pool of another size. */
    public ConnectionSettings withPool(int size) {
        return new ConnectionSettings(handshake, size, connectTimeout, tls);
    }
}

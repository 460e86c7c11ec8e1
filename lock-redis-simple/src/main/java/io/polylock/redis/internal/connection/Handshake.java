// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.spi.Deadline;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisCredentials;
import redis.clients.jedis.RedisProtocol;

/**
 * The commands that Jedis sends first on a new connection. Implements the interface of Jedis instead of using its builder,
 * because the builder's option to leave out HELLO changed with Jedis 8. Immutable.
 *
 * @param user the user of the password, or empty for the default user
 * @param password the password; an empty one counts as none
 * @param database the number of the database
 * @param clientName the name of the connection in CLIENT LIST
 * @param credentials replaces the user and the password for each connection
 */
public record Handshake(
        Optional<String> user,
        Optional<String> password,
        int database,
        Optional<String> clientName,
        Optional<CredentialsSource> credentials)
        implements JedisClientConfig {

    /** Drops an empty password. */
    public Handshake {
        password = password.filter(given -> !given.isEmpty());
    }

    /** Returns the handshake for one new connection. */
    Handshake current(Deadline deadline) throws IOException {
        if (credentials.isEmpty()) {
            return this;
        }
        RedisCredentials login = credentials.get().get(deadline);
        return new Handshake(
                Optional.ofNullable(login.getUser()).filter(name -> !name.isEmpty()),
                Optional.of(new String(login.getPassword())),
                database,
                clientName,
                Optional.empty());
    }

    /** Returns whether the connection sends nothing before its first request. */
    boolean isEmpty() {
        return password.isEmpty() && clientName.isEmpty() && database == 0;
    }

    @Override
    public @Nullable String getUser() {
        return user.orElse(null);
    }

    @Override
    public @Nullable String getPassword() {
        return password.orElse(null);
    }

    @Override
    public int getDatabase() {
        return database;
    }

    @Override
    public @Nullable String getClientName() {
        return clientName.orElse(null);
    }

    /** The protocol that a server uses without HELLO. */
    @Override
    public @Nullable RedisProtocol getRedisProtocol() {
        return null;
    }

    /** Exists since Jedis 8. Jedis 7 never sends HELLO by itself. */
    @Override
    public boolean isAutoNegotiateProtocol() {
        return false;
    }

    @Override
    public ClientSetInfoConfig getClientSetInfoConfig() {
        return ClientSetInfoConfig.DISABLED;
    }

    /** Does not contain the password. */
    @Override
    public String toString() {
        return "handshake for database " + database;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.ReplyValues;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * The server and the database of a client's new connections. Read by CLIENT INFO, because the client does not show them. Immutable.
 *
 * @param database the number of the database, or empty if the user may not run CLIENT INFO
 * @param server the address of the server, or empty as well
 */
record ServerIdentity(Optional<String> database, Optional<String> server) {

    private static final String TEXT = "polylock";
    private static final Pattern DATABASE = Pattern.compile("(?:^|\\s)db=(\\d+)");
    private static final Pattern SERVER = Pattern.compile("(?:^|\\s)laddr=(\\S+)");

    /**
     * Reads the identity.
     *
     * @param connection a new connection
     * @param serverName the address of the server, for messages
     * @throws JedisDataException if the server cannot answer now, or does not permit PING
     * @throws LockBackendException if it answers PING without the text that was sent, which {@link SharedRedisConnection} needs
     */
    static ServerIdentity of(Connection connection, String serverName) {
        connection.sendCommand(Command.PING, TEXT);
        connection.sendCommand(Command.CLIENT, "INFO");
        if (!ReplyValues.text(connection.getOne()).equals(TEXT)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    serverName
                            + " answers PING without its text, which shared connections need: open the locks by URL");
        }
        String info;
        try {
            info = ReplyValues.text(connection.getOne());
        } catch (JedisDataException error) {
            if (RedisErrors.refused("the server", error).outcome() == Outcome.NOT_APPLIED) {
                throw error;
            }
            warnIfSelectIsPermitted(connection);
            return new ServerIdentity(Optional.empty(), Optional.empty());
        }
        return new ServerIdentity(find(DATABASE, info), find(SERVER, info));
    }

    private static void warnIfSelectIsPermitted(Connection connection) {
        connection.sendCommand(Command.SELECT, "0");
        try {
            var _ = connection.getOne();
        } catch (JedisDataException notPermitted) {
            return;
        }
        SafeLog.log(
                Level.WARNING,
                "locks may be kept in another database after a SELECT of the application on a shared connection: permit"
                        + " CLIENT INFO to its user, or forbid SELECT");
    }

    private static Optional<String> find(Pattern pattern, String info) {
        Matcher matcher = pattern.matcher(info);
        return matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Translates URLs of other tools, for the messages of exceptions about unknown schemes and options. */
public final class ForeignUrlHints {

    private static final Pattern TOPOLOGY = Pattern.compile("((?:redis|valkey)s?)-(cluster|sentinel)");
    private static final Pattern SOCKET = Pattern.compile("unix|(?:redis|valkey)[+-](?:socket|unix)");
    private static final Pattern SQL = Pattern.compile("(?:postgres(?:ql)?|(mysql|mariadb))(?:\\+.*)?");

    /** The schemes of the Redis backends: a name, an {@code s} for TLS, and a topology. */
    private static final Pattern REDIS = Pattern.compile("(redis|valkey|redisson|redlock)(s?)(\\+.*)?");

    private static final String LOGIN = "write the user name and password before the host, as in user:password@host";
    private static final String DATABASE = "the number of the database is the path of the URL";

    private static final Map<String, String> OPTIONS =
            Map.of("db", DATABASE, "database", DATABASE, "user", LOGIN, "username", LOGIN, "password", LOGIN);

    private ForeignUrlHints() {}

    /** Suggests a URL for a scheme that no backend has. */
    public static Optional<String> ofScheme(String scheme) {
        Matcher topology = TOPOLOGY.matcher(scheme);
        if (topology.matches()) {
            return Optional.of("write " + topology.group(1) + "+" + topology.group(2) + "://host:port"
                    + (topology.group(2).equals("sentinel") ? ",host:port/service" : ""));
        }
        if (SOCKET.matcher(scheme).matches()) {
            return Optional.of("for a unix socket pass a client with a socket factory to RedisLockBackend.of");
        }
        Matcher database = SQL.matcher(scheme);
        return database.matches()
                ? Optional.of("write jdbc:" + Objects.requireNonNullElse(database.group(1), "postgresql")
                        + "://host:port/database?user=name&password=secret")
                : Optional.empty();
    }

    /** Suggests a scheme if only a port follows the first colon, so that the supposed scheme is a host. */
    public static Optional<String> ofRest(String rest) {
        return rest.matches("[0-9]{1,5}([,/].*)?")
                ? Optional.of("a host and port need a scheme, as in redis://host:port")
                : Optional.empty();
    }

    /** Suggests the replacement of an option that the Redis backends do not have. */
    public static Optional<String> ofOption(String scheme, String option) {
        Matcher redis = REDIS.matcher(scheme);
        if (!redis.matches()) {
            return Optional.empty();
        }
        if (option.equals("ssl") || option.equals("tls")) {
            return redis.group(2).isEmpty()
                    ? Optional.of("for TLS write " + redis.replaceFirst("$1s$3") + "://")
                    : Optional.empty();
        }
        return Optional.ofNullable(OPTIONS.get(option));
    }
}

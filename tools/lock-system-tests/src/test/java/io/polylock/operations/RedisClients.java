// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.RedisUser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** What the deployments of Redis have in common: the login of the clients, the files of Redisson, and the count of connections. */
final class RedisClients implements AutoCloseable {

    static final String USER = "service";
    static final String PASSWORD = "example";

    /** The clients have their own user, so that a procedure can lock out only the other servers. */
    static final RedisServerOptions SERVER_OPTIONS = RedisServerOptions.DEFAULTS
            .withDefaultsOfRedis()
            .withUser(new RedisUser(USER, Optional.of(PASSWORD), List.of("~*", "&*", "+@all")));

    /** Replicas, masters, sentinels, migrations, and the connection that asks. */
    private static final Pattern OF_SERVERS =
            Pattern.compile(" flags=\\S*[MS]| name=sentinel-| cmd=(restore-asking|client\\|list|psync|replconf) ");

    private final List<Path> files = new ArrayList<>();

    /** The URL of one server, with the login. */
    static String url(String scheme, int port) {
        return scheme + "://" + USER + ":" + PASSWORD + "@127.0.0.1:" + port;
    }

    /** Returns the URL of a new file for Redisson with the login and these further settings. */
    String redissonUrl(String settings) {
        try {
            Path file = Files.createTempFile("polylock-redisson-", ".yaml");
            files.add(file);
            return "redisson:"
                    + Files.writeString(file, "username: " + USER + "\npassword: " + PASSWORD + "\n" + settings);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A list of addresses in a file for Redisson. */
    static String addresses(Stream<Integer> ports) {
        return ports.map(port -> "\"redis://127.0.0.1:" + port + "\"").collect(Collectors.joining(", ", "[", "]"));
    }

    /** Sends a query, and again if its connection is closed, which a sentinel does once when it changes the role of a server. */
    static List<String> ask(RedisServer server, String... query) {
        try {
            return server.ask(query);
        } catch (JedisConnectionException closed) {
            return server.ask(query);
        }
    }

    /** The number of connections that clients have to those of the servers that run. */
    static int connections(Stream<RedisServer> servers) {
        return Math.toIntExact(servers.filter(RedisServer::isRunning)
                .flatMap(server -> ask(server, "CLIENT", "LIST").get(0).lines())
                .filter(OF_SERVERS.asPredicate().negate())
                .count());
    }

    @Override
    public void close() {
        try {
            for (Path file : files) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

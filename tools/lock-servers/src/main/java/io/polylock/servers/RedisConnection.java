// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.DefaultJedisSocketFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * A connection that sends any command to a local Redis server. Connecting sends nothing, unlike with other Jedis
 * clients, because a server that is loading, is a sentinel, or needs a password may refuse a handshake. The class uses
 * only methods that Jedis 6 has too, because an application may choose the Jedis version. Not thread-safe.
 */
final class RedisConnection extends Connection {

    /**
     * Connects to a local port.
     *
     * @param timeout limits connecting, and each read of an answer
     * @throws JedisConnectionException if no server accepts the connection
     */
    RedisConnection(int port, Duration timeout) {
        super(new DefaultJedisSocketFactory(new HostAndPort(LocalPort.HOST, port), config(timeout)));
        connect();
    }

    private static JedisClientConfig config(Duration timeout) {
        int millis = Math.toIntExact(timeout.toMillis());
        return DefaultJedisClientConfig.builder()
                .connectionTimeoutMillis(millis)
                .socketTimeoutMillis(millis)
                .build();
    }

    /**
     * Sends a command and returns its answer as a flat list: the strings and numbers in order, without null values.
     *
     * @throws IllegalStateException if the server answers with an error
     * @throws JedisConnectionException if it does not answer
     */
    List<String> ask(String... command) {
        send(command);
        return answer();
    }

    void send(String... command) {
        sendCommand(() -> command[0].getBytes(UTF_8), Arrays.copyOfRange(command, 1, command.length));
        flush();
    }

    List<String> answer() {
        List<String> flat = new ArrayList<>();
        try {
            add(getOne(), flat);
        } catch (JedisDataException e) {
            throw new IllegalStateException("the server answered with an error: " + e.getMessage(), e);
        }
        return flat;
    }

    /** Closes the socket. Ignores that a broken connection cannot send what Jedis has buffered. */
    @Override
    public void close() {
        try {
            super.close();
        } catch (JedisConnectionException broken) {
            // Jedis has closed the socket all the same
        }
    }

    private static void add(@Nullable Object answer, List<String> flat) {
        switch (answer) {
            case null -> {}
            case List<?> parts -> parts.forEach(part -> add(part, flat));
            case byte[] text -> flat.add(new String(text, UTF_8));
            default -> flat.add(answer.toString());
        }
    }
}

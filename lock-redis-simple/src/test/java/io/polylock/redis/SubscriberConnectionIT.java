// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redis.internal.signal.PooledSubscriberTransport;
import io.polylock.redis.internal.signal.SignalContext;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redis.internal.signal.SubscriberConnection;
import io.polylock.servers.RedisServer;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;

/** The detection of a broken subscriber connection that was not closed. */
@Tag("gate")
class SubscriberConnectionIT {

    private static final String CHANNEL = "polylock:test";
    private static final SignalContext.Timeouts SHORT =
            new SignalContext.Timeouts(Duration.ofMillis(200), Duration.ofMillis(300), Duration.ofSeconds(10));

    private final AtomicInteger released = new AtomicInteger();
    private final AtomicInteger gaps = new AtomicInteger();

    private volatile boolean needed = true;
    private RedisServer server;
    private RedisClient redis;
    private BackendParts parts;
    private SubscriberConnection connection;

    @BeforeEach
    void open() {
        server = RedisServer.start();
        redis = RedisClient.create(server.host(), server.port());
        parts = new BackendParts(server.url());
        SignalContext context = new SignalContext(parts.threads, CHANNEL, SHORT, new SignalSubscriber.Listener() {
            @Override
            public void released(String lock) {
                released.incrementAndGet();
            }

            @Override
            public void gap(Predicate<String> locks) {
                gaps.incrementAndGet();
            }

            @Override
            public Set<String> waitedFor() {
                return needed ? Set.of("lock") : Set.of();
            }
        });
        connection = new SubscriberConnection(new PooledSubscriberTransport(parts.pool()), context);
    }

    @AfterEach
    void close() {
        connection.close();
        parts.close();
        redis.close();
        server.close();
    }

    @Test
    void checksAnIdleConnectionAndKeepsIt() {
        connection.subscribe("lock", Deadline.in(ANSWER_WITHIN));
        until(ANSWER_WITHIN, () -> subscribes() >= 4);

        assertThat(redis.publish(CHANNEL, "x")).isEqualTo(1);
        until(ANSWER_WITHIN, () -> released.get() == 1);
        assertThat(gaps).hasValue(0);
    }

    @Test
    void replacesAConnectionWithoutAnswersAndReportsTheGap() {
        connection.subscribe("lock", Deadline.in(ANSWER_WITHIN));
        server.pause();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1_500));
        server.resume();

        until(Duration.ofSeconds(10), () -> gaps.get() == 1);
        until(ANSWER_WITHIN, () -> redis.publish(CHANNEL, "x") == 1);
        until(ANSWER_WITHIN, () -> released.get() > 0);
    }

    @Test
    void checksAConnectionThatReplacedABrokenOne() {
        connection.subscribe("lock", Deadline.in(ANSWER_WITHIN));
        RedisCommands.ask(server, Command.CLIENT, "KILL", "TYPE", "pubsub");
        until(ANSWER_WITHIN, () -> gaps.get() == 1);
        long before = subscribes();

        until(ANSWER_WITHIN, () -> subscribes() > before);
    }

    @Test
    void doesNotCheckAnUnusedConnection() {
        connection.subscribe("lock", Deadline.in(ANSWER_WITHIN));
        needed = false;
        until(ANSWER_WITHIN, () -> subscribes() >= 1);
        long before = subscribes();
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));

        assertThat(subscribes()).isLessThanOrEqualTo(before + 1);
        needed = true;
        connection.subscribe("lock", Deadline.in(ANSWER_WITHIN));
        until(ANSWER_WITHIN, () -> subscribes() > before + 1);
    }

    private long subscribes() {
        return redis.info("commandstats")
                .lines()
                .filter(line -> line.startsWith("cmdstat_subscribe:"))
                .map(line -> line.replaceAll(".*:calls=(\\d+),.*", "$1"))
                .mapToLong(Long::parseLong)
                .sum();
    }
}

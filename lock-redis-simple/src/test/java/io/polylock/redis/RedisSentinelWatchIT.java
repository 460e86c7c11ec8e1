// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.RedisCommands.ask;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Protocol.Command;

/**
 * The sentinels name another master while the former one goes on accepting writes, as it does after a planned failover or when it
 * is cut off from them. The backend has only the documented rights at the sentinels.
 */
@Tag("failover")
class RedisSentinelWatchIT {

    private static final String NAME = "orders/42";
    private static final Duration LIMIT = Duration.ofSeconds(15);
    private static final Pattern QUERIES = Pattern.compile("total_commands_processed:(\\d+)");

    private final List<RedisServer> sentinels = new ArrayList<>();
    private RedisServer former;
    private RedisServer next;

    @BeforeEach
    void start() {
        // no sentinel can turn it into a replica
        former = RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine("rename-command SLAVEOF \"\""));
        next = RedisServer.start();
    }

    @AfterEach
    void stop() {
        sentinels.forEach(RedisServer::close);
        former.close();
        next.close();
    }

    @Test
    void anIdleBackendLeavesTheFormerMasterAlthoughASentinelIsSilent() {
        RedisServer silent = sentinel(former, 0);
        List<RedisServer> informed = List.of(sentinel(former, 0), sentinel(former, 0));
        try (LockBackend backend = open()) {
            token(backend.tryAcquire(fresh("first")));
            silent.pause();

            informed.forEach(sentinel -> announce(sentinel, next, 1));

            until(LIMIT, () -> connectionsOfBackend(former) == 0);
            LockRequest request = fresh(NAME);
            token(answered(() -> backend.tryAcquire(request)));
            assertThat(ask(next, Command.EXISTS, "lock:" + NAME)).isEqualTo(1L);
        }
        until(LIMIT, () -> connectionsOfBackend(informed.getFirst()) == 0);
    }

    @Test
    void signalsMoveWithoutARequest() {
        RedisServer sentinel = sentinel(former, 0);
        try (LockBackend waiting = open()) {
            RecordingSignalListener listener = new RecordingSignalListener();
            watch(waiting, NAME, listener);

            announce(sentinel, next, 1);

            until(LIMIT, listener::hadGap);
            assertThat((List<?>) ask(next, Command.PUBSUB, "CHANNELS", "polylock:*"))
                    .hasSize(1);
        }
    }

    /** Their epochs start at 0 again. */
    @Test
    void followsSentinelsThatWereSetUpAnew() {
        RedisServer sentinel = sentinel(former, 5);
        try (LockBackend backend = open()) {
            token(backend.tryAcquire(fresh("first")));

            Object unused = ask(sentinel, Command.SENTINEL, "REMOVE", "locks");
            unused = ask(sentinel, Command.SENTINEL, "MONITOR", "locks", next.host(), "" + next.port(), "1");

            until(LIMIT, () -> connectionsOfBackend(former) == 0);
        }
    }

    @Test
    void keepsTheMasterAgainstSentinelsThatAreNotNewer() {
        RedisServer right = sentinel(former, 5);
        List<RedisServer> wrong = List.of(sentinel(next, 4), sentinel(next, 5));
        try (LockBackend backend = open()) {
            LockRequest held = fresh(NAME);
            token(backend.tryAcquire(held));

            for (RedisServer each : wrong) {
                until(LIMIT, () -> connectionsOfBackend(each) > 0);
                long before = commands(each);
                int[] polls = {0};
                until(LIMIT, () -> commands(each) - before - ++polls[0] > 12);
            }

            assertThat(connectionsOfBackend(former)).isOne();
            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
            assertThat(connectionsOfBackend(right)).isPositive();
        }
    }

    private RedisServer sentinel(RedisServer master, int epoch) {
        RedisServer sentinel = RedisServer.start(new RedisServerOptions(
                Optional.empty(),
                List.of(
                        "sentinel monitor locks " + master.host() + " " + master.port() + " 1",
                        "sentinel config-epoch locks " + epoch,
                        "user locks on >secret +sentinel|get-master-addr-by-name +sentinel|master +sentinel|ckquorum"
                                + " +client|setname")));
        sentinels.add(sentinel);
        return sentinel;
    }

    /** Sends the message by which the sentinel that led a failover informs the others. */
    private static void announce(RedisServer sentinel, RedisServer master, int epoch) {
        String leader = master.host() + "," + master.port() + "," + "a".repeat(40) + "," + epoch;
        String configuration = "locks," + master.host() + "," + master.port() + "," + epoch;
        var _ = ask(sentinel, Command.PUBLISH, "__sentinel__:hello", leader + "," + configuration);
    }

    private LockBackend open() {
        String hosts =
                sentinels.stream().map(each -> each.host() + ":" + each.port()).collect(Collectors.joining(","));
        return new RedisLockBackendFactory()
                .open(BackendUrl.parse("redis+sentinel://" + hosts
                        + "/locks?clientName=backend&sentinelUser=locks&sentinelPassword=secret"));
    }

    private static long connectionsOfBackend(RedisServer server) {
        return ReplyValues.text(ask(server, Command.CLIENT, "LIST"))
                .lines()
                .filter(line -> line.contains("name=backend"))
                .count();
    }

    private static long commands(RedisServer server) {
        Matcher matcher = QUERIES.matcher(ReplyValues.text(ask(server, Command.INFO, "stats")));
        assertThat(matcher.find()).isTrue();
        return Long.parseLong(matcher.group(1));
    }
}

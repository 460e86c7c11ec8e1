// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/** Requests that a server refuses or answers unexpectedly. None of them counts as granted or contended. */
@Tag("gate")
class RedisStatesIT {

    private static final String NAME = "orders/42";
    private static final String KEY = "lock:" + NAME;
    private static final String SECRET = "s3cr3t-p4ssw0rd";

    @ParameterizedTest
    @ValueSource(strings = {":" + SECRET + "@", "somebody:" + SECRET + "@"})
    void refusesAWrongPasswordWithoutShowingIt(String userInfo) {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword("another"));
                LockBackend backend = open("redis://" + userInfo + server.host() + ":" + server.port())) {
            assertRefused(backend, "refused the user name or password");
        }
    }

    @Test
    void reportsAMissingPassword() {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword(SECRET));
                LockBackend without = open("redis://" + server.host() + ":" + server.port());
                LockBackend with = open(server.url())) {
            assertRefused(without, "requires a password");
            assertThat(token(with.tryAcquire(fresh(NAME)))).isPositive();
            assertThat(with.toString()).doesNotContain(SECRET);
        }
    }

    @Test
    void reportsAPasswordThatTheServerDoesNotHave() {
        try (RedisServer server = RedisServer.start();
                LockBackend backend = open("redis://:" + SECRET + "@" + server.host() + ":" + server.port())) {
            assertRefused(backend, "");
        }
    }

    @Test
    void messagesDoNotContainAPasswordThatTheServerRepeats() {
        try (RedisServer server =
                        RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine("rename-command AUTH \"\""));
                LockBackend backend = open("redis://me:" + SECRET + "@" + server.host() + ":" + server.port())) {
            assertRefused(backend, "does not support a command");
        }
    }

    @Test
    void reportsAMissingDatabase() {
        try (RedisServer server = RedisServer.start();
                LockBackend backend = open(server.url() + "/99");
                LockBackend last = open(server.url() + "/15")) {
            assertRefused(backend, "has no database with this number");
            assertThat(token(last.tryAcquire(fresh(NAME)))).isPositive();
        }
    }

    @Test
    void reportsAServerWithoutScripts() {
        RedisServerOptions options = RedisServerOptions.DEFAULTS
                .withConfigLine("rename-command EVALSHA \"\"")
                .withConfigLine("rename-command EVAL \"\"");
        try (RedisServer server = RedisServer.start(options);
                LockBackend backend = open(server.url())) {
            assertRefused(backend, "does not support a command");
        }
    }

    @Test
    void reportsAMissingPermissionAndLeavesNoKey() {
        try (RedisServer server = RedisServer.start();
                RedisClient redis = RedisClient.create(server.host(), server.port())) {
            String place = "@" + server.host() + ":" + server.port();
            user(redis, "noscript", "on", ">x", "~*", "+@all", "-@scripting");
            user(redis, "nolock", "on", ">x", "~polylock*", "+@all");
            user(redis, "nocompanion", "on", ">x", "~lock:*", "+@all");
            user(redis, "readcompanion", "on", ">x", "%R~polylock*", "~lock:*", "+@all");
            user(redis, "enough", AclRules.withoutSignals());
            user(redis, "wakes", AclRules.all());
            for (String user : List.of("noscript", "nolock", "nocompanion", "readcompanion")) {
                try (LockBackend backend = open("redis://" + user + ":x" + place)) {
                    assertRefused(backend, "does not give this user a permission");
                    assertThat(redis.exists(KEY)).as("lock after %s", user).isFalse();
                }
            }
            try (LockBackend backend = open("redis://enough:x" + place)) {
                LockRequest request = fresh(NAME);
                Inspection inspection = backend.feature(Inspection.class).orElseThrow();
                assertThat(token(backend.tryAcquire(request))).isPositive();
                assertThat(backend.renew(TestRequests.withTtl(request, Duration.ofMinutes(5))))
                        .isEqualTo(Ownership.HELD);
                assertThat(inspection
                                .list(Optional.empty(), 10, HastyRequests.ANSWER_WITHIN)
                                .holders())
                        .hasSize(1);
                assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
                assertThat(inspection.revoke(request.name(), HastyRequests.ANSWER_WITHIN))
                        .isEmpty();
            }
            try (LockBackend backend = open("redis://wakes:x" + place)) {
                LockRequest request = fresh(NAME);
                RecordingSignalListener listener = new RecordingSignalListener();
                token(backend.tryAcquire(request));
                HastyRequests.watch(backend, NAME, listener);
                TestRequests.contended(backend.tryAcquire(fresh(NAME)));
                backend.release(request);
                assertThat(listener.awaitRelease()).isTrue();
                token(backend.tryAcquire(request));
                assertThat(redis.executeCommand(new CommandArguments(Command.ACL).add("LOG")))
                        .as("refusals of this user")
                        .asString()
                        .doesNotContain("wakes");
            }
        }
    }

    @Test
    void aReadOnlyReplicaMeansNotApplied() {
        try (RedisServer server = RedisServer.start();
                RedisClient redis = RedisClient.create(server.host(), server.port());
                LockBackend backend = open(server.url())) {
            LockRequest held = fresh("held");
            backend.tryAcquire(held);
            redis.executeCommand(
                    new CommandArguments(Command.REPLICAOF).add("127.0.0.1").add("1"));

            assertNotApplied("read-only replica", () -> backend.tryAcquire(fresh(NAME)));
            assertNotApplied("read-only replica", () -> backend.release(held));
            config(redis, "replica-serve-stale-data", "no");
            assertNotApplied("lost its master", () -> backend.tryAcquire(fresh(NAME)));
            assertNotApplied("lost its master", () -> backend.renew(held));
            redis.executeCommand(
                    new CommandArguments(Command.REPLICAOF).add("NO").add("ONE"));
            assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aReplicaThatAcceptsWritesIsRefused() {
        try (RedisServer master = RedisServer.start();
                RedisServer replica = RedisServer.start(RedisServerOptions.DEFAULTS
                        .withConfigLine("replicaof " + master.host() + " " + master.port())
                        .withConfigLine("replica-read-only no"));
                LockBackend backend = open(replica.url())) {
            assertThat(failure(() -> backend.tryAcquire(fresh(NAME)))).hasMessageContaining("connect to the master");
        }
    }

    @Test
    void aServerThatBecomesAWritableReplicaGrantsNothing() {
        try (RedisServer server =
                        RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine("replica-read-only no"));
                LockBackend backend = open(server.url())) {
            token(backend.tryAcquire(fresh("held")));
            server.ask("REPLICAOF", "127.0.0.1", "1");
            server.ask("CLIENT", "KILL", "TYPE", "normal");
            until(
                    Duration.ofSeconds(30),
                    () -> String.valueOf(failure(() -> backend.tryAcquire(fresh(NAME)))
                                    .getMessage())
                            .contains("READONLY"));
        }
    }

    @Test
    void aServerThatIsBusyWithAScriptMeansNotApplied() {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine("lua-time-limit 20"));
                RedisClient redis = RedisClient.create(server.host(), server.port());
                LockBackend backend = open(server.url())) {
            LockRequest held = fresh("held");
            token(backend.tryAcquire(held));
            CompletableFuture<Void> endless = CompletableFuture.runAsync(() -> {
                try (RedisClient other = RedisClient.create(server.host(), server.port())) {
                    other.eval("while true do end");
                } catch (JedisException killed) {
                    // expected
                }
            });
            Eventually.until(Duration.ofSeconds(10), () -> isBusy(redis));

            assertNotApplied("is busy with another script (BUSY)", () -> backend.tryAcquire(fresh(NAME)));
            assertNotApplied("is busy with another script (BUSY)", () -> backend.release(held));

            Eventually.until(
                    Duration.ofSeconds(10),
                    () -> !isBusy(redis) || redis.scriptKill().equals("OK"));
            endless.join();
            assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    private static boolean isBusy(RedisClient redis) {
        try {
            return redis.get("any") != null;
        } catch (JedisDataException busy) {
            return true;
        }
    }

    @Test
    void renewsAndReleasesButDoesNotAcquireIfTheMemoryIsFull() {
        try (RedisServer server = RedisServer.start();
                RedisClient redis = RedisClient.create(server.host(), server.port());
                LockBackend backend = open(server.url())) {
            LockRequest held = fresh("held");
            backend.tryAcquire(held);
            config(redis, "maxmemory", "1");
            long keys = redis.dbSize();

            assertNotApplied("maxmemory", () -> backend.tryAcquire(fresh(NAME)));
            assertThat(redis.dbSize()).isEqualTo(keys);
            assertThat(backend.renew(TestRequests.withTtl(held, Duration.ofMinutes(5))))
                    .isEqualTo(Ownership.HELD);
            assertThat(redis.pttl("lock:held")).isGreaterThan(200_000);
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void reportsThatAnotherScriptKeepsTheServerBusy() throws Exception {
        try (RedisServer server = RedisServer.start();
                RedisClient redis = RedisClient.create(server.host(), server.port());
                LockBackend backend = open(server.url())) {
            config(redis, "busy-reply-threshold", "50");
            backend.tryAcquire(fresh("warm"));
            Thread loop = new Thread(() -> {
                try (RedisClient other = RedisClient.create(server.host(), server.port())) {
                    other.eval("while true do end");
                } catch (RuntimeException killed) {
                    // expected
                }
            });
            loop.start();
            until(Duration.ofSeconds(5), () -> {
                try {
                    return redis.get("x") != null;
                } catch (RuntimeException busy) {
                    return true;
                }
            });

            assertNotApplied("busy", () -> backend.tryAcquire(fresh(NAME)));

            redis.scriptKill();
            // SCRIPT KILL returns before the script has ended
            loop.join(Duration.ofSeconds(10).toMillis());
            assertThat(loop.isAlive()).isFalse();
            assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
        }
    }

    @Test
    void reportsAnUnknownHost() {
        try (LockBackend backend = open("redis://nowhere.invalid:6379")) {
            LockBackendException failure =
                    catchThrowableOfType(LockBackendException.class, () -> backend.tryAcquire(fresh(NAME)));
            assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(failure).hasMessage("no connection to Redis at nowhere.invalid:6379: the host is unknown");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "+OK\r\n",
                "$-1\r\n",
                "*0\r\n",
                "*1\r\n:1\r\n",
                ":-5\r\n",
                "$1\r\n0\r\n",
                "$3\r\n1e5\r\n",
                "-WHAT is this\r\n",
                "?\r\n"
            })
    void anUnexpectedReplyIsNoGrant(String answer) {
        try (FakeServer server = FakeServer.replyingWith(answer);
                LockBackend backend = open(server.url(""))) {
            LockRequest request = fresh(NAME);
            for (Runnable operation : List.<Runnable>of(
                    () -> backend.tryAcquire(request), () -> backend.renew(request), () -> backend.release(request))) {
                LockBackendException failure = catchThrowableOfType(LockBackendException.class, operation::run);
                assertThat(failure).as("failure after %s", answer.strip()).isNotNull();
                assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
                assertThat(failure).message().contains("127.0.0.1:");
            }
            assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(request, request)))
                    .hasSize(2)
                    .hasOnlyElementsOfType(RenewResult.Failed.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ":password@"})
    void keepsTheDeadlineIfAReplyNeverEnds(String userInfo) {
        try (FakeServer server = FakeServer.replyingSlowlyWith("+" + "x".repeat(1_000), 50);
                LockBackend backend = open(server.url(userInfo))) {
            long start = System.nanoTime();

            assertThatThrownBy(() -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofMillis(300))))
                    .isInstanceOf(LockBackendException.class);

            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofMillis(1_200));
        }
    }

    @Test
    void opensThroughTheManager() throws InterruptedException {
        try (RedisServer server = RedisServer.start();
                RedisClient redis = RedisClient.create(server.host(), server.port());
                LockManager locks = LockManager.open(server.url() + "?prefix=app:&pool=2&clientName=orders")) {
            try (var lease = locks.lock(NAME).acquire(Duration.ofSeconds(5))) {
                assertThat(redis.exists("app:" + NAME)).isTrue();
                assertThat(redis.executeCommand(new CommandArguments(Command.CLIENT).add("LIST")))
                        .asInstanceOf(org.assertj.core.api.InstanceOfAssertFactories.BYTE_ARRAY)
                        .asString()
                        .contains("name=orders");
                assertThat(lease.fencingToken()).isPresent();
            }
            assertThat(redis.exists("app:" + NAME)).isFalse();
        }
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }

    private static void user(RedisClient redis, String name, List<String> rules) {
        List<String> words = new ArrayList<>(List.of(name, "on", ">x"));
        words.addAll(rules);
        user(redis, words.toArray(String[]::new));
    }

    private static void user(RedisClient redis, String... rules) {
        redis.executeCommand(new CommandArguments(Command.ACL).add("SETUSER").addObjects((Object[]) rules));
    }

    private static void config(RedisClient redis, String name, String value) {
        redis.executeCommand(
                new CommandArguments(Command.CONFIG).add("SET").add(name).add(value));
    }

    private static void assertNotApplied(String what, Runnable operation) {
        LockBackendException failure = catchThrowableOfType(LockBackendException.class, operation::run);
        assertThat(failure).as("a failure").isNotNull();
        assertThat(failure).message().contains(what);
        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    private static void assertRefused(LockBackend backend, String what) {
        LockRequest request = fresh(NAME);
        LockBackendException failure =
                catchThrowableOfType(LockBackendException.class, () -> backend.tryAcquire(request));
        assertThat(failure).as("a failure").isNotNull();
        assertThat(failure).message().contains("127.0.0.1:").contains(what);
        assertThat(failure.outcome()).as(failure.getMessage()).isEqualTo(Outcome.REFUSED);
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        assertThat(trace.toString()).doesNotContain(SECRET);
        assertThat(backend.toString()).doesNotContain(SECRET);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.RedisUser;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;

/** The ACL rules that docs/backends/redis.md lists are sufficient, and each of them is necessary. */
@Tag("gate")
class RedisAclIT {

    private static final String NAME = "orders/42";

    private static RedisServer server;
    private static RedisClient redis;

    @BeforeAll
    static void start() {
        server = RedisServer.start(
                RedisServerOptions.DEFAULTS.withUser(new RedisUser("locks", Optional.of("x"), AclRules.all())));
        redis = RedisClient.create(server.host(), server.port());
    }

    @AfterAll
    static void stop() {
        redis.close();
        server.close();
    }

    @Test
    void theDocumentedRulesAreSufficient() {
        assertThat(refusalsWith(AclRules.all(), "")).isEmpty();
        List<String> more = Stream.of(
                        AclRules.all().stream(), AclRules.row("a database other than 0"), AclRules.row("`clientName`"))
                .flatMap(rules -> rules)
                .toList();
        assertThat(refusalsWith(more, "/3?clientName=orders")).isEmpty();
    }

    @Test
    void eachDocumentedRuleIsNecessary() {
        for (String rule : AclRules.all()) {
            List<String> others = new ArrayList<>(AclRules.all());
            others.remove(rule);
            assertThat(refusalsWith(others, "")).as("refusals without %s", rule).isNotEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "polylock", "lock:"})
    void theSettingsOfAQuorumAreNoLock(String prefix) {
        redis.flushAll();
        try (LockBackend backend = new RedisLockBackendFactory()
                .open(BackendUrl.parse("redis://" + server.host() + ":" + server.port() + "?prefix=" + prefix))) {
            assertThat(exchangeSettings(backend, "mine")).isEmpty();
            token(backend.tryAcquire(fresh(NAME)));

            Inspection inspection = backend.feature(Inspection.class).orElseThrow();
            assertThat(inspection
                            .list(Optional.empty(), 100, HastyRequests.ANSWER_WITHIN)
                            .holders())
                    .extracting(holder -> holder.name())
                    .containsExactly(NAME);
            assertThat(exchangeSettings(backend, "next")).contains("mine");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"blocking", "asynchronous"})
    void releasesWithoutThePermissionToPublishAndLogsItOnce(String way) {
        List<String> rules = new ArrayList<>(AclRules.all());
        rules.remove("+publish");
        setRules(rules);
        try (LogCapture warnings = LogCapture.of(Level.WARNING);
                LockBackend withoutPublish = open("");
                LockBackend waiter = new RedisLockBackendFactory()
                        .open(BackendUrl.parse("redis://" + server.host() + ":" + server.port()))) {
            for (int i = 0; i < 3; i++) {
                LockRequest held = fresh("mute" + i);
                token(withoutPublish.tryAcquire(held));
                watch(waiter, "mute" + i, new RecordingSignalListener());

                assertThat(release(way, withoutPublish, held)).isEqualTo(Ownership.HELD);

                assertThat(redis.exists("lock:mute" + i)).isFalse();
            }
            // The thread that sends a release in the background leaves its warning to another thread.
            Eventually.until(Duration.ofSeconds(10), () -> !warnings.messages().isEmpty());
            assertThat(warnings.messages()).singleElement().asString().contains("may not PUBLISH");
        }
    }

    private static Ownership release(String way, LockBackend backend, LockRequest held) {
        return way.equals("blocking")
                ? backend.release(held)
                : Stages.answer(Stages.of(backend).release(held));
    }

    /** Uses all operations as a user with these rules. Returns the refusals in the ACL log of the server. */
    private static String refusalsWith(List<String> rules, String rest) {
        setRules(rules);
        acl("LOG", "RESET");
        redis.flushAll();
        try (LockBackend backend = open(rest);
                LockBackend other = open(rest)) {
            attempt(() -> use(backend, other));
        }
        StringBuilder found = new StringBuilder();
        for (Object entry : (List<?>) acl("LOG")) {
            ((List<?>) entry)
                    .forEach(part -> found.append(part instanceof byte[] text ? ReplyValues.text(text) : part)
                            .append(' '));
            found.append('\n');
        }
        return found.toString();
    }

    private static void use(LockBackend backend, LockBackend other) {
        RecordingSignalListener listener = new RecordingSignalListener();
        LockRequest held = fresh(NAME);
        token(other.tryAcquire(held));
        assertThat(other.renew(held.withTtl(Duration.ofMinutes(5)))).isEqualTo(Ownership.HELD);
        watch(backend, NAME, listener);
        watch(other, NAME, new RecordingSignalListener());
        contended(backend.tryAcquire(fresh(NAME)));
        Inspection inspection = backend.feature(Inspection.class).orElseThrow();
        inspection.list(Optional.empty(), 10, HastyRequests.ANSWER_WITHIN);
        for (int i = 0; i < 2; i++) { // a script is sent as text once for each of its two forms
            contended(backend.tryAcquire(fresh(NAME)));
        }
        other.release(held);
        listener.awaitRelease();
        token(other.tryAcquire(held));
        contended(backend.tryAcquire(fresh(NAME))); // returns to the front of the waiting list, by LPUSH
        inspection.revoke(held.name(), HastyRequests.ANSWER_WITHIN);
        assertThat(exchangeSettings(backend, "mine")).isEmpty();
        assertThat(exchangeSettings(other, "yours")).contains("mine");
    }

    private static Optional<String> exchangeSettings(LockBackend backend, String settings) {
        return Stages.answer(backend.feature(AsyncQuorumMember.class)
                .orElseThrow()
                .exchangeSettings(settings, Duration.ofMinutes(5), HastyRequests.ANSWER_WITHIN));
    }

    private static void attempt(Runnable use) {
        try {
            use.run();
        } catch (LockBackendException refused) {
            // the ACL log of the server has the reason
        }
    }

    private static void setRules(List<String> rules) {
        List<String> words = new ArrayList<>(List.of("SETUSER", "locks", "reset", "on", ">x"));
        words.addAll(rules);
        acl(words.toArray(String[]::new));
    }

    private static Object acl(String... words) {
        CommandArguments command = new CommandArguments(Command.ACL);
        Stream.of(words).forEach(command::add);
        return redis.executeCommand(command);
    }

    private static LockBackend open(String rest) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(server.url() + rest));
    }
}

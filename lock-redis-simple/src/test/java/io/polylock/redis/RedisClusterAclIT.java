// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.cluster.ClusterTopology;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.SlotMigration;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;

/** The ACL rules that docs/backends/redis.md lists for a cluster are sufficient, and each of them is necessary. */
@Tag("failover")
class RedisClusterAclIT {

    private static final String NAME = "orders/42";
    private static final String KEY = "lock:" + NAME;
    private static final Duration LONG = Duration.ofSeconds(20);

    private static RedisCluster cluster;

    @BeforeAll
    static void start() {
        cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void theDocumentedRulesAreSufficient() {
        assertThat(refusalsWith(AclRules.onACluster())).isEmpty();
    }

    @Test
    void eachDocumentedRuleIsNecessary() {
        for (String rule : AclRules.onACluster()) {
            List<String> others = new ArrayList<>(AclRules.onACluster());
            others.remove(rule);
            assertThat(refusalsWith(others)).as("refusals without %s", rule).isNotEmpty();
        }
    }

    @Test
    void releasesWithoutThePermissionToPublishAndLogsItOnce() {
        List<String> rules = new ArrayList<>(AclRules.onACluster());
        rules.remove("+spublish");
        setRules(rules);
        try (LogCapture warnings = LogCapture.of(Level.WARNING);
                LockBackend withoutPublish = open();
                LockBackend waiter = new RedisLockBackendFactory().open(BackendUrl.parse(cluster.url()))) {
            for (int i = 0; i < 3; i++) {
                LockRequest held = fresh("withoutPublish" + i);
                token(withoutPublish.tryAcquire(held));
                watch(waiter, "withoutPublish" + i, new RecordingSignalListener());

                assertThat(withoutPublish.release(held)).isEqualTo(Ownership.HELD);

                token(waiter.tryAcquire(fresh("withoutPublish" + i)));
            }
            assertThat(warnings.messages()).singleElement().asString().contains("may not SPUBLISH");
        }
    }

    /** One connection to each node, so that a reply that was not read would reach the next request. */
    @Test
    void aRefusedAskingLeavesNoUnreadReply() {
        List<String> rules = new ArrayList<>(AclRules.onACluster());
        rules.remove("+asking");
        setRules(rules);
        SlotMigration migration = cluster.beginMigration(KEY);
        try (LockBackend backend = new RedisLockBackendFactory().open(BackendUrl.parse(withUser() + "?pool=1"))) {
            migration.moveKeys();
            assertThat(failure(() -> backend.tryAcquire(fresh(NAME))).outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(Stages.failure(Stages.of(backend).tryAcquire(fresh(NAME))))
                    .hasMessageContaining("+asking");

            for (int i = 0; i < 20; i++) {
                LockRequest request = fresh("n" + i);
                token(backend.tryAcquire(request));
                contended(backend.tryAcquire(fresh("n" + i)));
                assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
            }
        } finally {
            migration.finish();
        }
    }

    /** Uses all operations as a user with these rules. Returns the refusals in the ACL logs of the servers. */
    private static String refusalsWith(List<String> rules) {
        setRules(rules);
        ask(Command.ACL, "LOG", "RESET");
        ask(Command.FLUSHALL);
        try (LockBackend backend = open();
                LockBackend other = open()) {
            attempt(() -> use(backend, other));
        }
        attempt(RedisClusterAclIT::subscribeAndUnsubscribe);
        attempt(RedisClusterAclIT::acquireDuringAMigration);
        StringBuilder found = new StringBuilder();
        for (Object log : ask(Command.ACL, "LOG")) {
            for (Object entry : (List<?>) log) {
                ((List<?>) entry)
                        .forEach(part -> found.append(part instanceof byte[] text ? ReplyValues.text(text) : part)
                                .append(' '));
                found.append('\n');
            }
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
        Optional<String> after = Optional.empty();
        do {
            after = inspection.list(after, 10, HastyRequests.ANSWER_WITHIN).next();
        } while (after.isPresent());
        for (int i = 0; i < 2; i++) { // a script is sent as text once for each of its two forms
            contended(backend.tryAcquire(fresh(NAME)));
        }
        other.release(held);
        listener.awaitRelease();
        token(other.tryAcquire(held));
        contended(backend.tryAcquire(fresh(NAME))); // returns to the front of the waiting list, by LPUSH
        inspection.revoke(held.name(), HastyRequests.ANSWER_WITHIN);
    }

    /** Subscribes to a channel and waits until it is ended as unused. */
    private static void subscribeAndUnsubscribe() {
        try (BackendParts parts = new BackendParts(withUser());
                ClusterTopology topology = parts.topology(node -> node);
                SignalSubscriber subscriber =
                        parts.subscriber(topology, Duration.ofMillis(10), new IgnoringListener())) {
            subscriber.subscribe(KEY, Deadline.in(HastyRequests.ANSWER_WITHIN));
            until(
                    LONG,
                    () -> ask(Command.CLIENT, "LIST", "TYPE", "pubsub").stream()
                            .allMatch(list -> ReplyValues.text(list).isBlank()));
        }
    }

    private static void acquireDuringAMigration() {
        SlotMigration migration = cluster.beginMigration(KEY);
        try (LockBackend backend = open()) {
            migration.moveKeys();
            backend.tryAcquire(fresh(NAME));
        } finally {
            migration.finish();
        }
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
        ask(Command.ACL, words.toArray(String[]::new));
    }

    private static List<Object> ask(Command command, String... words) {
        List<Object> answers = new ArrayList<>();
        for (RedisServer master : cluster.masters()) {
            try (RedisClient client = RedisClient.create(master.host(), master.port())) {
                CommandArguments arguments = new CommandArguments(command);
                Stream.of(words).forEach(arguments::add);
                answers.add(client.executeCommand(arguments));
            }
        }
        return answers;
    }

    private static LockBackend open() {
        return new RedisLockBackendFactory().open(BackendUrl.parse(withUser()));
    }

    private static String withUser() {
        return cluster.url().replace("redis+cluster://", "redis+cluster://locks:x@");
    }

    /** Needs no lock, and ignores signals. */
    private static final class IgnoringListener implements SignalSubscriber.Listener {

        @Override
        public void released(String lock) {}

        @Override
        public void gap(Predicate<String> locks) {}

        @Override
        public Set<String> waitedFor() {
            return Set.of();
        }
    }
}

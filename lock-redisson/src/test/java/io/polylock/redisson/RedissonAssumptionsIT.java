// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.redisson.internal.signal.ReleaseChannel;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RTopic;
import org.redisson.api.RedissonClient;
import org.redisson.api.redisnode.RedisNode;
import org.redisson.api.redisnode.RedisNodes;
import org.redisson.client.codec.LongCodec;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.redisson.connection.ConnectionManager;
import org.redisson.connection.MasterSlaveEntry;

/**
 * The behaviour of Redisson on which this backend relies beyond the public API. The message of a failure says what a new
 * version of Redisson has changed, and which class must follow.
 */
@Timeout(240)
class RedissonAssumptionsIT {

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static RedisServer server;
    private static RedissonClient client;
    private static RedissonLockBackend backend;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        Config config = RedissonFixture.config(server.url());
        client = Redisson.create(config);
        backend = RedissonLockBackend.of(client);
    }

    @AfterAll
    static void stop() {
        backend.close();
        client.shutdown();
        server.close();
    }

    @Test
    void theRecordIsAHashOfOwnersAndCounts() {
        RLock lock = client.getLock("record");
        lock.lock(1, TimeUnit.MINUTES);

        Map<String, String> record =
                client.<String, String>getMap("record", StringCodec.INSTANCE).readAllMap();

        String owner = client.getId() + ":" + Thread.currentThread().threadId();
        assertThat(record)
                .as(
                        "an RLock no longer keeps a hash of its owner (client id and thread id) and a count at its own name:"
                                + " LockScripts must write what it writes now")
                .containsExactlyEntriesOf(Map.of(owner, "1"));
        assertThat(client.getKeys().remainTimeToLive("record"))
                .as("an RLock's lease is no longer the expiry of its record: LockScripts must end leases as it does")
                .isBetween(50_000L, 60_000L);
        assertThat(owner)
                .as("an RLock's owner no longer looks like uuid:number: ScriptCalls.ownerField and REVOKE must follow")
                .matches("[0-9a-f]+(-[0-9a-f]+){4}:[0-9]+");
    }

    @Test
    void anRLockRespectsTheRecordOfThisBackend() {
        LockRequest held = fresh("leased");
        token(backend.tryAcquire(held));

        RLock lock = client.getLock("leased");
        assertThat(lock.isLocked())
                .as(
                        "an RLock no longer recognises the record of this backend: the two do not exclude each other any more")
                .isTrue();
        assertThat(lock.tryLock())
                .as("an RLock takes a lock that this backend holds: its script reads another hash")
                .isFalse();
        assertThat(lock.remainTimeToLive())
                .as("an RLock no longer derives the remaining time from the expiry of the record")
                .isBetween(50_000L, 60_000L);
    }

    @Test
    void anRLockPublishesItsReleaseOnTheKnownChannel() throws Exception {
        CompletableFuture<String> message = new CompletableFuture<>();
        RTopic topic = client.getTopic(RedissonKeys.channel("published"), StringCodec.INSTANCE);
        topic.addListener(String.class, (channel, text) -> message.complete(text));
        lockAndUnlock("published");

        assertThat(message)
                .as(
                        "an RLock no longer publishes 0 on redisson_lock__channel:{name} when it is released: RedissonKeys.channel"
                                + " and the scripts must follow, or neither lock wakes waiters of the other")
                .succeedsWithin(LIMIT)
                .isEqualTo("0");
        topic.removeAllListeners();
    }

    /** The channel of an RLock with braces in its name has another form. */
    @Test
    void theChannelOfANameWithBracesHasNoFurtherBraces() throws Exception {
        CompletableFuture<String> message = new CompletableFuture<>();
        RTopic topic = client.getTopic(RedissonKeys.channel("a{b}c"), StringCodec.INSTANCE);
        topic.addListener(String.class, (channel, text) -> message.complete(text));
        lockAndUnlock("a{b}c");

        assertThat(message)
                .as("the channel of an RLock with a brace in its name is no longer prefix:name")
                .succeedsWithin(LIMIT);
        topic.removeAllListeners();
    }

    @Test
    void acquiringAndReleasingALockAreTwoRequests() {
        LockRequest request = fresh("counted");
        token(backend.tryAcquire(request));
        backend.release(request);
        Map<String, Long> before = calls();
        for (int i = 0; i < 10; i++) {
            LockRequest next = fresh("counted");
            token(backend.tryAcquire(next));
            backend.release(next);
        }
        Map<String, Long> after = calls();

        assertThat(after.getOrDefault("evalsha", 0L) - before.getOrDefault("evalsha", 0L))
                .as("requests for ten locks and their releases: Redisson sends the scripts in another way now")
                .isEqualTo(20);
        Set<String> others = new TreeSet<>(after.keySet());
        others.removeIf(command -> Objects.equals(after.get(command), before.get(command)));
        others.removeAll(Set.of("evalsha", "ping", "info"));
        assertThat(others)
                .as("commands other than those of the scripts")
                .isSubsetOf("type", "time", "get", "set", "hset", "pexpire", "hdel", "pttl", "publish");
    }

    /** This is why {@link ReleaseChannel} subscribes again after a cancellation. */
    @Test
    void aWaitingRLockOfTheSameClientCancelsTheSubscriptionWhenItLeaves() throws Exception {
        RecordingSignalListener listener = new RecordingSignalListener();
        LockRequest held = fresh("shared");
        token(backend.tryAcquire(held));
        try (var listening = RecordingSignalListener.watch(backend, "shared", listener)) {
            assertThat(listening).isNotNull();
            Thread plain = new Thread(() -> lockAndUnlock("shared"));
            plain.start();
            until(LIMIT, () -> plain.getState() == Thread.State.TIMED_WAITING);
            until(LIMIT, () -> client.getTopic(RedissonKeys.channel("shared")).countListeners() >= 3);
            backend.release(held);
            plain.join();

            assertThat(listener.awaitGap())
                    .as(
                            "a gap after the last waiting RLock of a name left: without a gap Redisson counts its listeners now,"
                                    + " and ReleaseChannel.onUnsubscribe is not needed any more")
                    .isTrue();
            LockRequest next = fresh("shared");
            token(backend.tryAcquire(next));
            int before = listener.pendingReleases();
            backend.release(next);
            until(LIMIT, () -> listener.pendingReleases() > before);
        }
        until(LIMIT, () -> client.getTopic(RedissonKeys.channel("shared")).countListeners() == 0);
    }

    /** Redisson cancels all subscriptions and subscribes again when a node fails or a slot moves. */
    @Test
    void aSubscriptionThatRedissonMovesIsNeitherLostNorDuplicated() throws Exception {
        RecordingSignalListener listener = new RecordingSignalListener();
        String channel = RedissonKeys.channel("moved");
        try (ReleaseSignals.Subscription listening = RecordingSignalListener.watch(backend, "moved", listener)) {
            assertThat(listening).isNotNull();
            reattach();
            assertThat(listener.awaitGap())
                    .as("a gap after the subscription was moved")
                    .isTrue();
            for (int i = 0; i < 4; i++) {
                reattach(); // no gap follows if Redisson has not finished the previous move
                until(LIMIT, () -> receivesSignals(channel, listener));
            }
            until(LIMIT, () -> client.getTopic(channel).countListeners() <= 4);
        }
        until(LIMIT, () -> client.getTopic(channel).countListeners() == 0);
        until(LIMIT, () -> client.getTopic(channel).countSubscribers() == 0);
    }

    private static boolean receivesSignals(String channel, RecordingSignalListener listener) {
        int before = listener.pendingReleases();
        client.getTopic(channel, LongCodec.INSTANCE).publish(0L);
        LockSupport.parkNanos(10_000_000);
        return listener.pendingReleases() > before;
    }

    private static void reattach() {
        ConnectionManager manager = ((Redisson) client).getCommandExecutor().getConnectionManager();
        MasterSlaveEntry entry = manager.getEntry("moved");
        entry.getEntry(entry.getClient()).reattachPubSub();
    }

    @Test
    void theKeyOfALockIsTheNameAsTheClientMapsIt() {
        RedissonInternals internals = RedissonInternals.of(client);
        assertThat(internals.key(new LockName("orders/42"))).isEqualTo("orders/42");
        assertThat(internals.isSharded()).isFalse();
        assertThat(internals.checksReplicas())
                .as("checkLockSyncedSlaves is on by default")
                .isTrue();
        assertThat(internals.slotsOfMasters()).hasSize(1);
    }

    private static void lockAndUnlock(String name) {
        RLock lock = client.getLock(name);
        lock.lock();
        try {
            assertThat(lock.isLocked()).isTrue();
        } finally {
            lock.unlock();
        }
    }

    /** How often each command has run, including commands in scripts. */
    private static Map<String, Long> calls() {
        Map<String, Long> calls = new HashMap<>();
        client.getRedisNodes(RedisNodes.SINGLE)
                .getInstance()
                .info(RedisNode.InfoSection.COMMANDSTATS)
                .forEach((command, facts) -> {
                    Matcher count = Pattern.compile("calls=(\\d+)").matcher(facts);
                    if (count.find()) {
                        calls.put(command.replace("cmdstat_", ""), Long.parseLong(count.group(1)));
                    }
                });
        return calls;
    }
}

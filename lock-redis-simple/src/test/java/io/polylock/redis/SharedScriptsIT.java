// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.Stages.answer;
import static io.polylock.redis.Stages.outcome;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ClientPauseMode;
import redis.clients.jedis.params.SetParams;

/** The requests of one batch, which share a script. Each must get the answer of its own script. */
class SharedScriptsIT {

    private static final Duration TTL = Duration.ofSeconds(30);

    private final RedisServer server = RedisServer.start();
    private final Jedis redis = JedisClients.single(server);
    private final List<LockBackend> opened = new ArrayList<>();
    private final AtomicInteger names = new AtomicInteger();
    private final LockBackend other = open(server.url());
    private LockBackend backend = open(server.url());

    @AfterEach
    void stop() {
        opened.forEach(LockBackend::close);
        redis.close();
        server.close();
    }

    @Test
    void aBatchCostsFewScriptsAndStoresWhatASingleRequestStores() {
        List<LockRequest> batch = requests(40);
        redis.configResetStat();

        List<Long> tokens =
                acquire(batch).stream().map(each -> token(answer(each))).toList();

        for (int i = 0; i < batch.size(); i++) {
            String owner = batch.get(i).owner().value();
            String companion = RedisKeys.companion(key(batch.get(i)));
            assertThat(redis.get(key(batch.get(i)))).isEqualTo(owner);
            assertThat(redis.pttl(key(batch.get(i)))).isBetween(1L, 30_000L);
            assertThat(redis.get(companion)).isEqualTo(tokens.get(i) + " " + owner.substring(0, 8) + " host");
            assertThat(redis.pttl(companion)).isBetween(60_001L, 90_000L);
        }
        assertThat(release(batch)).allMatch(each -> answer(each) == Ownership.HELD);
        assertThat(batch).noneMatch(each -> redis.exists(key(each)));
        assertThat(calls("eval") + calls("evalsha")).isLessThan(16);
    }

    @Test
    void takenLocksStayWithTheirHolders() {
        List<LockRequest> batch = requests(5);
        token(other.tryAcquire(anotherOwner(batch.get(1))));
        token(other.tryAcquire(anotherOwner(batch.get(2)).withMode(LockMode.READ)));
        redis.set(key(batch.get(3)), "another program", SetParams.setParams().px(20_000));
        batch.add(anotherOwner(batch.get(4)));

        List<CompletionStage<Acquisition>> answers = acquire(batch);

        assertThat(contended(answer(answers.get(1))).freeIn()).isPresent();
        assertThat(contended(answer(answers.get(2))).freeIn()).isEmpty();
        assertThat(contended(answer(answers.get(3))).freeIn()).isPresent();
        token(answer(answers.get(4)));
        contended(answer(answers.get(5)));
        ReleaseSignals signals = backend.feature(ReleaseSignals.class).orElseThrow();
        assertThat(batch)
                .filteredOn(each -> signals.hasForeignHolder(each.name()))
                .containsExactly(batch.get(3));
    }

    @Test
    void anUnusualCompanionGetsTheAnswerOfTheOwnScript() {
        List<LockRequest> batch = requests(4);
        long ahead = 8_000_000_000_000_000L;
        redis.set(RedisKeys.companion(key(batch.get(1))), ahead + " 01234567 worker");
        redis.set(RedisKeys.companion(key(batch.get(2))), "foreign");
        redis.rpush(RedisKeys.companion(key(batch.get(3))), "foreign");

        List<CompletionStage<Acquisition>> answers = acquire(batch);

        assertThat(token(answer(answers.get(1)))).isEqualTo(ahead + 1);
        assertThat(outcome(answers.get(2))).isEqualTo(Outcome.REFUSED);
        assertThat(outcome(answers.get(3))).isEqualTo(Outcome.REFUSED);
        assertThat(redis.exists(key(batch.get(2)), key(batch.get(3)))).isZero();
        assertThat(redis.lrange(RedisKeys.companion(key(batch.get(3))), 0, -1)).containsExactly("foreign");
    }

    @Test
    void aRepeatedRequestKeepsItsTokenOnlyWhileItHoldsTheLock() {
        List<LockRequest> batch = requests(3);
        long kept = token(backend.tryAcquire(batch.get(1)));
        long ended = token(backend.tryAcquire(batch.get(2)));
        redis.del(key(batch.get(2)));

        List<CompletionStage<Acquisition>> answers = acquire(batch);

        assertThat(token(answer(answers.get(1)))).isEqualTo(kept);
        assertThat(token(answer(answers.get(2)))).isGreaterThan(ended);
    }

    /** A connection may break between the SET and the script. */
    @Test
    void aLockWithoutATokenDoesNotGetThatOfTheLastHolder() {
        LockRequest request = requests(1).getFirst();
        long last = token(other.tryAcquire(anotherOwner(request)));
        redis.set(key(request), request.owner().value(), SetParams.setParams().px(20_000));

        assertThat(token(backend.tryAcquire(request))).isGreaterThan(last);
    }

    @Test
    void eachReleaseChecksItsOwnerAndSignals() {
        List<LockRequest> batch = requests(5);
        batch.subList(0, 3).forEach(each -> token(backend.tryAcquire(each)));
        token(other.tryAcquire(anotherOwner(batch.get(3))));
        batch.add(batch.get(2));
        AtomicInteger signalled = new AtomicInteger();
        var _ = other.feature(ReleaseSignals.class)
                .orElseThrow()
                .watch(batch.get(1).name(), counting(signalled), TTL);

        assertThat(release(batch))
                .map(Stages::answer)
                .containsExactly(
                        Ownership.HELD,
                        Ownership.HELD,
                        Ownership.HELD,
                        Ownership.OTHER_OWNER,
                        Ownership.ABSENT,
                        Ownership.ABSENT);

        assertThat(redis.exists(key(batch.get(3)))).isTrue();
        until(TTL, () -> signalled.get() == 1);
    }

    @Test
    void aLongLeaseStillShortensItsCompanion() {
        List<LockRequest> batch = requests(5).stream()
                .map(each -> each.withTtl(Duration.ofDays(1)))
                .toList();
        acquire(batch).forEach(each -> token(answer(each)));

        assertThat(release(batch)).allMatch(each -> answer(each) == Ownership.HELD);

        assertThat(batch).allMatch(each -> redis.pttl(RedisKeys.companion(key(each))) <= 60_001);
    }

    @Test
    void anEmptyScriptCacheFailsNoRequest() {
        for (int round = 0; round < 2; round++) {
            List<LockRequest> batch = requests(10);
            acquire(batch).forEach(each -> token(answer(each)));
            assertThat(release(batch)).allMatch(each -> answer(each) == Ownership.HELD);
            redis.scriptFlush();
        }
    }

    @Test
    void theDocumentedRulesSufficeAndAForbiddenKeyFailsOnlyItsRequest() {
        List<String> rules = new ArrayList<>(List.of("on", "nopass"));
        AclRules.all().forEach(rule -> rules.add(rule.equals("~lock:*") ? "~lock:n*" : rule));
        redis.aclSetUser("locks", rules.toArray(String[]::new));
        backend = open(server.url().replaceFirst("//(.*@)?", "//locks:any@"));
        List<LockRequest> first = requests(10);
        acquire(first).forEach(each -> token(answer(each)));
        assertThat(release(first)).allMatch(each -> answer(each) == Ownership.HELD);
        assertThat(redis.aclLog()).isEmpty();
        List<LockRequest> batch = requests(5);
        batch.add(request("forbidden"));

        List<CompletionStage<Acquisition>> answers = acquire(batch);

        assertThat(outcome(answers.removeLast())).isEqualTo(Outcome.REFUSED);
        answers.forEach(each -> token(answer(each)));
    }

    @Test
    void aServerWithoutTheOptionalCommandsFailsNoRequest() {
        RedisServerOptions renamed = RedisServerOptions.DEFAULTS
                .withConfigLine("rename-command MGET \"\"")
                .withConfigLine("rename-command EXISTS \"\"");
        try (RedisServer without = RedisServer.start(renamed)) {
            AsyncRequests requests = Stages.of(open(without.url()));
            List<LockRequest> batch = requests(200);
            batch.forEach(each -> token(answer(requests.tryAcquire(each))));

            assertThat(batch.stream().map(requests::release).toList()).allMatch(each -> answer(each) == Ownership.HELD);
        }
    }

    private LockBackend open(String url) {
        LockBackend one = new RedisLockBackendFactory().open(BackendUrl.parse(url + "?pool=1"));
        opened.add(one);
        token(one.tryAcquire(request("n" + names.incrementAndGet())));
        return one;
    }

    private List<CompletionStage<Acquisition>> acquire(List<LockRequest> batch) {
        return together(batch, requests -> requests::tryAcquire);
    }

    private List<CompletionStage<Ownership>> release(List<LockRequest> batch) {
        return together(batch, requests -> requests::release);
    }

    /** A request before the batch keeps the only connection. The first of the batch may ask for the facts of the master, and go alone. */
    private <T> List<CompletionStage<T>> together(
            List<LockRequest> batch, Function<AsyncRequests, Function<LockRequest, CompletionStage<T>>> operation) {
        Function<LockRequest, CompletionStage<T>> send = operation.apply(Stages.of(backend));
        redis.clientPause(TTL.toMillis(), ClientPauseMode.WRITE);
        try {
            var _ = send.apply(requests(1).getFirst());
            until(TTL, () -> redis.info("clients").contains("blocked_clients:1"));
            return new ArrayList<>(batch.stream().map(send).toList());
        } finally {
            redis.clientUnpause();
        }
    }

    private List<LockRequest> requests(int count) {
        return new ArrayList<>(IntStream.range(0, count)
                .mapToObj(_ -> request("n" + names.incrementAndGet()))
                .toList());
    }

    private static LockRequest request(String name) {
        return new LockRequest(new LockName(name), OwnerToken.random(), "host", TTL, TestRequests.ANSWER_WITHIN);
    }

    private static LockRequest anotherOwner(LockRequest request) {
        return request(request.name().value());
    }

    private static String key(LockRequest request) {
        return "lock:" + request.name();
    }

    private long calls(String command) {
        Matcher count = Pattern.compile("cmdstat_" + command + ":calls=(\\d+)").matcher(redis.info("commandstats"));
        return count.find() ? Long.parseLong(count.group(1)) : 0;
    }

    private static SignalListener counting(AtomicInteger signals) {
        return new SignalListener() {
            @Override
            public void released() {
                signals.incrementAndGet();
            }

            @Override
            public void gap() {}
        };
    }
}

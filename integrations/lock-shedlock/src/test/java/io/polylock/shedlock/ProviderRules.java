// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import static io.polylock.servers.testing.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.polylock.LockManager;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.DynamicTest;

/**
 * What ShedLock expects of a lock provider, as tests for any store. Each provider has its own manager, like the providers
 * of two processes.
 */
record ProviderRules(LockProvider provider, LockProvider elsewhere) {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration LONG = Duration.ofMinutes(5);

    /** As {@code lockAtMostFor}, this is also the timeout of the request. */
    private static final Duration SHORT = Duration.ofMillis(1500);

    /** A store may count the time in whole milliseconds. */
    private static final Duration ROUNDING = Duration.ofMillis(1);

    /** Returns the tests for the store of a URL that wait for nothing. */
    static Stream<DynamicTest> on(String url) {
        return on(url, ProviderRules::tests);
    }

    /** Returns the tests that wait until a lock ends. */
    static Stream<DynamicTest> withExpiryOn(String url) {
        return on(url, ProviderRules::expiryTests);
    }

    private static Stream<DynamicTest> on(String url, Function<ProviderRules, Stream<DynamicTest>> tests) {
        LockManager first = TestManagers.open(url);
        LockManager second = TestManagers.open(url);
        ProviderRules rules = new ProviderRules(new PolylockLockProvider(first), new PolylockLockProvider(second));
        return tests.apply(rules).onClose(first::close).onClose(second::close);
    }

    private Stream<DynamicTest> tests() {
        return Stream.of(
                dynamicTest("a job is locked until it is unlocked", this::isLockedUntilUnlocked),
                dynamicTest("a locked job cannot be locked again", this::isNotLockedTwice),
                dynamicTest("jobs with different names are independent", this::namesAreIndependent),
                dynamicTest("a job can be locked in two runs", this::canBeLockedInTwoRuns),
                dynamicTest("a job can be locked at once after each of ten runs", this::canBeLockedAtOnceAfterRuns),
                dynamicTest("a lock can be extended", this::canBeExtended),
                dynamicTest("threads that compete run one after another", this::competingThreadsTakeTurns));
    }

    private Stream<DynamicTest> expiryTests() {
        return Stream.of(
                dynamicTest("a lock ends after lockAtMostFor", this::endsAfterLockAtMostFor),
                dynamicTest("a lock lasts for lockAtLeastFor", this::lastsForLockAtLeastFor));
    }

    private void isLockedUntilUnlocked() {
        SimpleLock lock = provider.lock(job("unlocked", LONG, Duration.ZERO)).orElseThrow();
        assertThat(isFree("unlocked")).isFalse();
        lock.unlock();
        assertThat(isFree("unlocked")).isTrue();
    }

    private void isNotLockedTwice() {
        SimpleLock lock = provider.lock(job("twice", LONG, Duration.ZERO)).orElseThrow();
        assertThat(provider.lock(job("twice", LONG, Duration.ZERO))).isEmpty();
        lock.unlock();
    }

    private void canBeExtended() {
        SimpleLock lock = provider.lock(job("extended", LONG, Duration.ZERO)).orElseThrow();
        lock.extend(LONG, LONG).orElseThrow().unlock();
        assertThat(isFree("extended")).isFalse();
    }

    private void namesAreIndependent() {
        SimpleLock one = provider.lock(job("one", LONG, Duration.ZERO)).orElseThrow();
        SimpleLock other = provider.lock(job("other", LONG, Duration.ZERO)).orElseThrow();
        one.unlock();
        assertThat(isFree("other")).isFalse();
        other.unlock();
    }

    private void canBeLockedInTwoRuns() {
        provider.lock(job("runs", LONG, Duration.ZERO)).orElseThrow().unlock();
        elsewhere.lock(job("runs", LONG, Duration.ZERO)).orElseThrow().unlock();
    }

    private void canBeLockedAtOnceAfterRuns() {
        LockConfiguration job = job("repeated", LONG, Duration.ZERO);
        for (int run = 0; run < 10; run++) {
            SimpleLock lock = provider.lock(job).orElseThrow();
            assertThat(elsewhere.lock(job)).isEmpty();
            lock.unlock();
        }
    }

    private void endsAfterLockAtMostFor() {
        long start = System.nanoTime();
        assertThat(provider.lock(job("hanging", SHORT, Duration.ZERO))).isPresent();
        until(LIMIT, () -> isFree("hanging"));
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(SHORT.minus(ROUNDING));
    }

    private void lastsForLockAtLeastFor() {
        long start = System.nanoTime();
        provider.lock(job("fast", LONG, SHORT)).orElseThrow().unlock();
        until(LIMIT, () -> isFree("fast"));
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(SHORT.minus(ROUNDING));
    }

    private void competingThreadsTakeTurns() throws Exception {
        int threads = 4;
        int runs = 10;
        AtomicInteger counter = new AtomicInteger();
        List<CompletableFuture<Void>> finished = IntStream.range(0, threads)
                .mapToObj(thread -> thread % 2 == 0 ? provider : elsewhere)
                .map(lockProvider -> CompletableFuture.runAsync(() -> {
                    for (int run = 0; run < runs; run++) {
                        until(LIMIT, () -> increment(lockProvider, counter));
                    }
                }))
                .toList();
        CompletableFuture.allOf(finished.toArray(CompletableFuture[]::new))
                .get(LIMIT.toSeconds() * 2, TimeUnit.SECONDS);
        assertThat(counter).hasValue(threads * runs);
    }

    /** Loses an increment if another thread does the same at the same time. */
    private static boolean increment(LockProvider lockProvider, AtomicInteger counter) {
        Optional<SimpleLock> lock = lockProvider.lock(job("counter", LONG, Duration.ZERO));
        lock.ifPresent(held -> {
            int value = counter.get();
            LockSupport.parkNanos(1_000_000);
            counter.set(value + 1);
            held.unlock();
        });
        return lock.isPresent();
    }

    private boolean isFree(String name) {
        Optional<SimpleLock> lock = elsewhere.lock(job(name, LONG, Duration.ZERO));
        lock.ifPresent(SimpleLock::unlock);
        return lock.isPresent();
    }

    static LockConfiguration job(String name, Duration atMost, Duration atLeast) {
        return new LockConfiguration(Instant.now(), name, atMost, atLeast);
    }
}

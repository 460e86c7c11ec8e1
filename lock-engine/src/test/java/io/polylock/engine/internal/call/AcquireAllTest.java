// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AcquireAllTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final List<String> NAMES = List.of("c", "a", "b", "a");

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private Leases acquireAll(Collection<String> names, Duration wait) throws InterruptedException {
        return engineFixture.manager.acquireAll(names, wait);
    }

    private LockRequest acquireByOtherClient(String name, Duration ttl) {
        LockRequest request =
                new LockRequest(new LockName(name), OwnerToken.random(), "other client", ttl, EngineFixture.TIMEOUT);
        assertThat(engineFixture.otherClient.tryAcquire(request)).isInstanceOf(Acquisition.Granted.class);
        return request;
    }

    /** Returns the names of the locks that this manager holds in the store. */
    private List<String> held() {
        return engineFixture
                .otherClient
                .feature(Inspection.class)
                .orElseThrow()
                .list(Optional.empty(), Inspection.LARGEST_PAGE, EngineFixture.TIMEOUT)
                .holders()
                .stream()
                .filter(holder -> holder.label().filter("me"::equals).isPresent())
                .map(holder -> holder.name())
                .sorted()
                .toList();
    }

    private static List<String> numbered(int count) {
        return IntStream.range(1_000, 1_000 + count).mapToObj(Integer::toString).toList();
    }

    private static List<String> names(List<ScriptedBackend.Call> calls) {
        return calls.stream().map(call -> call.request().name().value()).toList();
    }

    @Test
    void eachLockIsAcquiredAndReleasedOnceAndAShortWaitAsksInTheOrderOfTheNames() throws Exception {
        Leases leases = acquireAll(NAMES, Duration.ofMillis(99));
        assertThat(names(engineFixture.backend.acquires)).containsExactly("a", "b", "c");
        assertThat(leases.all()).extracting(Lease::lockName).containsExactly("a", "b", "c");
        assertThat(leases.all()).allSatisfy(lease -> assertThat(lease.isHeld()).isTrue());
        leases.close();
        assertThat(names(engineFixture.backend.releases)).containsExactlyInAnyOrder("c", "b", "a");
        assertThat(held()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theWaitForASecondLockPassesYoungerCalls(int permits) throws Exception {
        LockManager manager = engineFixture.manager;
        DistributedLock second = manager.lock("b").withPermits(permits);
        Lease ofFirst = engineFixture.acquire(manager.lock("a"));
        List<Lease> ofSecond = Stream.generate(() -> engineFixture.acquire(second))
                .limit(permits)
                .toList();
        var transfer = engineFixture.clock.fork(() ->
                manager.acquireAll(List.of("a", "b"), HOUR, lock -> lock.name().equals("b") ? second : lock));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        var deposit = second.acquireAsync(HOUR);

        for (Lease lease : List.of(ofFirst, ofSecond.get(0))) {
            engineFixture.clock.advance(Duration.ofSeconds(1));
            lease.close();
        }
        engineFixture.clock.advance(Duration.ofSeconds(1));

        assertThat(transfer).isCompleted();
        assertThat(deposit).isNotDone();
    }

    @ParameterizedTest
    @CsvSource({"60, 3, 80, 50", "2, 300, 2000, 1450"})
    void overtimeServesTheFreeLocksAfterABusyOne(int locks, long roundTrip, long wait, long hold) throws Exception {
        List<String> names =
                IntStream.range(100, 100 + locks).mapToObj(Integer::toString).toList();
        var _ = acquireByOtherClient(names.get(0), Duration.ofMillis(hold));
        engineFixture.backend.onAcquire(request -> {
            engineFixture.blockFor(Duration.ofMillis(roundTrip));
            return request.get();
        });

        try (Leases leases = engineFixture.run(() -> acquireAll(names, Duration.ofMillis(wait)))) {
            assertThat(leases.all()).hasSize(locks);
        }
        assertThat(engineFixture.backend.acquires)
                .last()
                .satisfies(
                        call -> assertThat(call.request().answerWithin()).isGreaterThan(Duration.ofMillis(roundTrip)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void transfersBehindALongHolderLeaveTheirFirstLockToDeposits(int heldLocks) {
        IntStream.range(0, heldLocks).forEach(number -> acquireByOtherClient("z" + number, HOUR));
        Duration wait = Duration.ofSeconds(2);
        List<CompletableFuture<?>> deposits = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            List<String> accounts = List.of("a", "z" + i % heldLocks);
            var _ = engineFixture.clock.fork(() -> acquireAll(accounts, wait));
            engineFixture.clock.advance(Duration.ofMillis(50));
            deposits.add(engineFixture.manager.lock("a").callAsync(wait, CompletableFuture::completedFuture));
            engineFixture.clock.advance(Duration.ofMillis(50));
        }
        engineFixture.clock.advance(wait.multipliedBy(2));

        assertThat(deposits)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .hasSizeLessThan(5);
    }

    @Test
    void transfersBehindLongHoldersLeaveTheirFirstLockToOtherTransfers() {
        Duration wait = Duration.ofSeconds(2);
        List<CompletableFuture<?>> toFreeAccount = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            List<String> blocked = List.of("a", "z" + i);
            var _ = acquireByOtherClient(blocked.get(1), HOUR);
            var _ = engineFixture.clock.fork(() -> acquireAll(blocked, wait));
            engineFixture.clock.advance(Duration.ofMillis(50));
            toFreeAccount.add(engineFixture.clock.fork(() -> {
                try (Leases leases = acquireAll(List.of("a", "b"), wait)) {
                    return leases.all();
                }
            }));
            engineFixture.clock.advance(Duration.ofMillis(50));
        }
        engineFixture.clock.advance(wait.multipliedBy(2));

        assertThat(toFreeAccount)
                .allMatch(CompletableFuture::isDone)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .hasSizeLessThan(5);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 200, 1000})
    void aCallThatGetsItsFirstLockLateDoesNotWaitBeyondItsDeadline(long millis) {
        Duration wait = Duration.ofMillis(millis);
        acquireByOtherClient("a", wait.multipliedBy(9).dividedBy(10));
        acquireByOtherClient("b", HOUR);

        var call = engineFixture.clock.fork(() -> acquireAll(List.of("a", "b"), wait));
        engineFixture.clock.advance(wait.plusMillis(1));

        assertThat(call).isCompletedExceptionally();
    }

    /** Rounds of the full size would ask for many later locks again after each busy one. */
    @Test
    void afterABusyLockTheRoundsStartSmall() throws Exception {
        List<String> names = numbered(30);
        IntStream.range(0, 30).forEach(index -> acquireByOtherClient(names.get(index), Duration.ofSeconds(1 + index)));
        engineFixture.backend.onAcquire(request -> {
            engineFixture.blockFor(Duration.ofMillis(1));
            return request.get();
        });

        try (Leases leases = engineFixture.run(() -> acquireAll(names, HOUR))) {
            assertThat(leases.all()).hasSize(30);
        }
        assertThat(engineFixture.backend.acquires.size()).as("requests").isLessThan(175);
    }

    @Test
    void aWaitingCallCountsOnceTowardTheLimit() throws Exception {
        var _ = acquireByOtherClient("a", Duration.ofSeconds(2));
        LockManager manager = LockManager.of(
                MemoryLockBackend.of(engineFixture.store),
                ManagerOptions.DEFAULTS.withClock(engineFixture.clock).withMaxWaitingCalls(2));
        try {
            var waiting = engineFixture.clock.fork(() -> manager.acquireAll(NAMES, HOUR));
            engineFixture.clock.advance(Duration.ofSeconds(1));

            assertThat(manager.lock("free").acquire(HOUR).release()).isEqualTo(ReleaseOutcome.RELEASED);
            assertThat(waiting).isNotDone();
        } finally {
            engineFixture.run(() -> {
                manager.close();
                return true;
            });
        }
    }

    @Test
    void eachLockHasItsOwnLeaseAndFencingToken() throws Exception {
        Leases leases = acquireAll(NAMES, HOUR);
        Lease second = leases.lease("b");
        assertThat(second.lockName()).isEqualTo("b");
        assertThat(leases.all())
                .allSatisfy(lease -> assertThat(lease.fencingToken()).isPresent());
        second.release();
        assertThat(held()).containsExactly("a", "c");
        assertThatThrownBy(() -> leases.lease("d"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'d'");
        leases.close();
    }

    @Test
    void theOptionsApplyToEachLock() throws Exception {
        Duration ttl = Duration.ofSeconds(7);
        engineFixture
                .manager
                .acquireAll(NAMES, HOUR, lock -> lock.withTtl(ttl).withoutRenewal())
                .close();
        assertThat(engineFixture.backend.acquires)
                .extracting(call -> call.request().ttl())
                .containsExactly(ttl, ttl, ttl);
    }

    @Test
    void aContendedLockReleasesTheOthersAtTheDeadline() throws Exception {
        acquireByOtherClient("b", HOUR);
        assertThat(engineFixture.failureOf(() -> acquireAll(NAMES, Duration.ofSeconds(3))))
                .isInstanceOfSatisfying(
                        LockTimeoutException.class,
                        e -> assertThat(e.lockName()).isEqualTo("b"));
        assertThat(engineFixture.clock.nanoTime())
                .isEqualTo(Duration.ofSeconds(3).toNanos());
        assertThat(held()).isEmpty();
        assertThat(names(engineFixture.backend.acquires)).containsOnlyOnce("c");
    }

    @Test
    void allLocksShareOneDeadline() throws Exception {
        acquireByOtherClient("a", Duration.ofSeconds(2));
        acquireByOtherClient("b", Duration.ofSeconds(4));
        assertThat(engineFixture.failureOf(() -> acquireAll(NAMES, Duration.ofSeconds(3))))
                .isInstanceOf(LockTimeoutException.class);
        assertThat(engineFixture.clock.nanoTime())
                .isEqualTo(Duration.ofSeconds(3).toNanos());
        assertThat(held()).isEmpty();
    }

    @Test
    void locksAreNotRequestedAfterTheDeadline() throws Exception {
        engineFixture.backend.onAcquire(step -> {
            engineFixture.blockFor(Duration.ofSeconds(2));
            return step.get();
        });
        assertThat(engineFixture.failureOf(() -> acquireAll(numbered(20), Duration.ofSeconds(3))))
                .isInstanceOf(LockTimeoutException.class)
                .hasMessage(
                        "lock '1008' was not acquired within 4.0 s: earlier requests of the call used up the wait; wait longer");
        assertThat(names(engineFixture.backend.acquires))
                .as("two rounds of a blocking backend")
                .containsExactlyInAnyOrderElementsOf(numbered(8));
        assertThat(held()).isEmpty();
    }

    @Test
    void aWaitOfZeroSendsOneRequestForEachLock() throws Exception {
        acquireAll(NAMES, Duration.ZERO).close();
        assertThat(engineFixture.backend.acquires).hasSize(3);
        acquireByOtherClient("c", HOUR);
        assertThatThrownBy(() -> acquireAll(NAMES, Duration.ZERO)).isInstanceOf(LockTimeoutException.class);
        assertThat(engineFixture.backend.acquires).hasSize(6);
        assertThat(held()).isEmpty();
    }

    @Test
    void aLeaseThatIsLostDuringTheWaitFailsTheCall() throws Exception {
        acquireByOtherClient("c", EngineFixture.TTL.multipliedBy(2));
        assertThat(engineFixture.failureOf(
                        () -> engineFixture.manager.acquireAll(NAMES, HOUR, lock -> lock.withoutRenewal())))
                .isInstanceOfSatisfying(
                        LeaseLostException.class, e -> assertThat(e.lockName()).isIn("a", "b"));
        assertThat(held()).isEmpty();
    }

    @Test
    void aFailedCallWaitsForOneReleaseOnlyIfTheStoreDoesNotAnswer() throws Exception {
        acquireByOtherClient("d", HOUR);
        engineFixture.backend.onRelease(_ -> {
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });
        Duration wait = Duration.ofSeconds(3);
        assertThat(engineFixture.failureOf(() -> acquireAll(List.of("a", "b", "c", "d"), wait)))
                .isInstanceOf(LockTimeoutException.class);
        assertThat(engineFixture.clock.nanoTime())
                .isEqualTo(wait.plus(EngineFixture.TIMEOUT).toNanos());
        engineFixture.backend.onRelease(Supplier::get);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(held()).isEmpty();
    }

    @Test
    void closingReleasesAllLocksBeforeItReportsTheLosses() throws Exception {
        Leases leases = acquireAll(NAMES, HOUR);
        engineFixture.store.evict("c");
        engineFixture.store.evict("b");
        assertThatThrownBy(leases::close)
                .isInstanceOfSatisfying(
                        LeaseLostException.class, e -> assertThat(e.lockName()).isEqualTo("c"))
                .satisfies(e -> assertThat(e.getSuppressed()).hasSize(1));
        assertThat(held()).isEmpty();
        assertThatCode(leases::close).doesNotThrowAnyException();
    }

    @Test
    void refusesInvalidInputBeforeAnyRequest() {
        assertThatThrownBy(() -> acquireAll(List.of(), HOUR)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> acquireAll(List.of("a", " "), HOUR)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> acquireAll(NAMES, Duration.ofNanos(-1))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() ->
                        engineFixture.manager.acquireAll(NAMES, HOUR, lock -> lock.withTtl(Duration.ofMillis(50))))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(engineFixture.backend.acquires).isEmpty();
    }

    @Test
    void closingWaitsForTwoTimeLimitsOnlyIfTheStoreDoesNotAnswer() throws Exception {
        Leases leases = acquireAll(numbered(600), HOUR);
        engineFixture.backend.onRelease(_ -> {
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });

        engineFixture.run(() -> {
            leases.close();
            return true;
        });

        assertThat(engineFixture.clock.nanoTime()).isEqualTo(2 * EngineFixture.TIMEOUT.toNanos());
        assertThat(leases.all()).noneMatch(Lease::isHeld);
        engineFixture.backend.onRelease(Supplier::get);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(held()).isEmpty();
    }

    @Test
    void aFailedCallSpendsOneTimeLimitOnSlowReleases() throws Exception {
        acquireByOtherClient("1029", HOUR);
        engineFixture.backend.onRelease(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });

        assertThat(engineFixture.failureOf(() -> acquireAll(numbered(30), Duration.ZERO)))
                .isInstanceOf(LockTimeoutException.class);

        assertThat(engineFixture.clock.nanoTime()).isEqualTo(EngineFixture.TIMEOUT.toNanos());
        engineFixture.clock.advance(Duration.ofSeconds(3));
        assertThat(held()).isEmpty();
    }

    @Test
    void aCallWhoseFirstLockHasUsedUpTheWaitTimesOutInsteadOfBlamingTheStore() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofMillis(990));
        answerNoRequestFor("second");

        assertThat(engineFixture.failureOf(() ->
                        engineFixture.manager.acquireAll(List.of(EngineFixture.NAME, "second"), Duration.ofSeconds(1))))
                .isInstanceOf(LockTimeoutException.class);
        assertThat(engineFixture.failureOf(
                        () -> engineFixture.manager.acquireAll(List.of("free", "second"), Duration.ofSeconds(1))))
                .isInstanceOf(LockBackendException.class);
    }

    @Test
    void aStoreThatIsSilentForALargePartOfTheWaitIsAFailure() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofMillis(1_600));
        answerNoRequestFor("second");

        assertThat(engineFixture.failureOf(() ->
                        engineFixture.manager.acquireAll(List.of(EngineFixture.NAME, "second"), Duration.ofSeconds(3))))
                .isInstanceOf(LockBackendException.class);
    }

    private void answerNoRequestFor(String name) {
        engineFixture.backend.onAcquire(step -> {
            LockRequest request = engineFixture.backend.requestsOfThread.get().get(0);
            if (request.name().value().equals(name)) {
                engineFixture.blockFor(request.answerWithin());
                throw ScriptedBackend.noAnswer();
            }
            return step.get();
        });
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static io.polylock.engine.internal.RemoteStore.ROUND_TRIP;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules on capacity and isolation, for each kind of lease and each kind of call, on a store that is 10 ms away. */
@Tag("gate")
public class CapacityTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    @AutoClose
    private final EngineFixture fixture = new EngineFixture();

    private final VirtualClock clock = fixture.clock;
    private final RemoteStore store = new RemoteStore(fixture.store, clock);
    private final LockManager manager = LockManager.of(
            store,
            ManagerOptions.DEFAULTS
                    .withLabel("me")
                    .withAnswerWithin(EngineFixture.TIMEOUT)
                    .withCloseGrace(Duration.ZERO)
                    .withClock(clock)
                    .withConnectWithin(Duration.ZERO));

    public static Stream<Arguments> kinds() {
        return Stream.of(LeaseKind.values())
                .flatMap(lease -> Stream.of(CallKind.values()).map(call -> Arguments.of(lease, call)));
    }

    static Stream<Arguments> kindsAndWaits() {
        return kinds().flatMap(kinds ->
                Stream.of(Duration.ZERO, MINUTE).map(wait -> Arguments.of(kinds.get()[0], kinds.get()[1], wait)));
    }

    @AfterEach
    void close() throws Exception {
        store.unanswered = _ -> false;
        fixture.run(() -> {
            manager.close();
            return true;
        });
    }

    private static List<String> names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    private List<CompletableFuture<Boolean>> calls(LeaseKind kind, CallKind call, List<String> names, Duration wait) {
        return names.stream()
                .map(name -> call.call(clock, kind.of(manager.lock(name)), wait))
                .toList();
    }

    /** One round trip for the grant, and one for the release. */
    private void assertAnotherLockIsNotDelayed(LeaseKind kind, CallKind call) {
        for (int i = 0; i < 3; i++) {
            CompletableFuture<Boolean> other = call.call(clock, kind.of(manager.lock("healthy/other")), MINUTE);
            clock.advance(ROUND_TRIP.multipliedBy(2));
            assertThat(other).isCompletedWithValue(true);
        }
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void tenThousandLeasesShareTheirRenewalsAndNoneIsLost(LeaseKind kind, CallKind call) throws Exception {
        List<DistributedLock> locks = names("healthy/", 10_000).stream()
                .map(name -> kind.of(manager.lock(name)).withTtl(Duration.ofSeconds(10)))
                .toList();
        store.roundTrip = Duration.ZERO;
        List<CompletableFuture<Lease>> leases = locks.stream()
                .map(lock -> call == CallKind.BLOCKING
                        ? CompletableFuture.completedFuture(fixture.acquire(lock))
                        : lock.acquireAsync(MINUTE))
                .toList();
        clock.advance(Duration.ZERO);
        store.roundTrip = ROUND_TRIP;

        clock.advance(Duration.ofSeconds(11));

        assertThat(leases.stream().filter(lease -> lease.join().isHeld()).count())
                .isEqualTo(10_000);
        assertThat(store.renewalRoundTrips)
                .as("three renewals in batches of 256")
                .hasValueLessThanOrEqualTo(3 * 41);
        store.roundTrip = Duration.ZERO;
        leases.forEach(lease -> lease.join().release());
    }

    @ParameterizedTest
    @MethodSource("kindsAndWaits")
    void aBusyLockDelaysNoOtherLock(LeaseKind kind, CallKind call, Duration wait) {
        var busy = calls(kind, call, Collections.nCopies(call.many(), "healthy/busy"), wait);
        clock.advance(Duration.ZERO);

        assertAnotherLockIsNotDelayed(kind, call);

        clock.advance(MINUTE);
        assertThat(busy).allMatch(each -> each.isDone() && (wait.isZero() || each.join()));
    }

    @ParameterizedTest
    @MethodSource("kindsAndWaits")
    void aLockedRowDelaysNoOtherLock(LeaseKind kind, CallKind call, Duration wait) {
        store.unanswered = name -> name.startsWith("healthy/row");
        var stuck = calls(kind, call, Collections.nCopies(call.many(), "healthy/row"), wait);
        clock.advance(Duration.ZERO);

        assertAnotherLockIsNotDelayed(kind, call);
        assertThat(stuck).noneMatch(CompletableFuture::isDone);
        clock.advance(Duration.ofSeconds(5));
        assertAnotherLockIsNotDelayed(kind, call);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aSilentServerDelaysNoLockOfAnotherServer(LeaseKind kind, CallKind call) throws Exception {
        Lease held = clock.join(
                call.acquire(clock, kind.of(manager.lock("healthy/held")).withTtl(Duration.ofSeconds(1)), MINUTE),
                MINUTE);
        store.unanswered = name -> name.startsWith("silent/");
        var stuck = calls(kind, call, names("silent/", call.many()), MINUTE);
        clock.advance(Duration.ZERO);

        assertAnotherLockIsNotDelayed(kind, call);
        clock.advance(Duration.ofSeconds(3));
        assertAnotherLockIsNotDelayed(kind, call);

        assertThat(stuck).noneMatch(CompletableFuture::isDone);
        assertThat(held.isHeld()).isTrue();
    }

    /** The first calls ask in parallel until they know that the lock is busy. Each further call must cost about one request. */
    @ParameterizedTest
    @MethodSource("kinds")
    void theRequestsOfAQueuedCallDoNotGrowWithTheQueue(LeaseKind kind, CallKind call) {
        int few = requestsOfCalls(kind, call, call.many());
        int many = requestsOfCalls(kind, call, 2 * call.many());

        // All blocking calls are among the first ones, and may search all permits.
        int requestsPerCall = kind == LeaseKind.PERMIT && call == CallKind.BLOCKING ? LeaseKind.PERMITS : 1;
        assertThat(many - few).isLessThanOrEqualTo(call.many() * requestsPerCall * 11 / 10);
    }

    private int requestsOfCalls(LeaseKind kind, CallKind call, int count) {
        store.acquires.set(0);
        var calls = calls(kind, call, Collections.nCopies(count, "healthy/busy"), MINUTE);
        clock.advance(MINUTE);
        assertThat(calls).allMatch(each -> each.getNow(false));
        return store.acquires.get();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aClosingManagerReleasesTheGrantsInFlight(LeaseKind kind, CallKind call) throws Exception {
        store.roundTrip = Duration.ofMillis(200);
        var calls = calls(kind, call, names("healthy/", call.many()), MINUTE);
        clock.advance(Duration.ofMillis(150));
        assertThat(fixture.takenLocks()).hasSize(Math.min(512, call.many()));

        close();

        assertThat(fixture.takenLocks()).isEmpty();
        assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aClosingManagerUndoesTheRequestsThatHaveJustFailed(LeaseKind kind, CallKind call) throws Exception {
        store.unanswered = _ -> true;
        var calls = calls(kind, call, names("healthy/", 50), Duration.ZERO);
        clock.advance(EngineFixture.TIMEOUT.minusMillis(1));
        store.unanswered = _ -> false;
        clock.advance(Duration.ofMillis(1));
        assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(fixture.takenLocks()).hasSize(50);

        close();

        assertThat(fixture.takenLocks()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aClosingManagerLetsTheStoreEndTheMinimumHoldsOfManyFullLocks(LeaseKind kind) throws Exception {
        Duration hold = Duration.ofSeconds(10);
        ManagerOptions options = ManagerOptions.DEFAULTS
                .withLabel("me")
                .withAnswerWithin(EngineFixture.TIMEOUT)
                .withCloseGrace(EngineFixture.CLOSE_GRACE)
                .withClock(clock)
                .withConnectWithin(Duration.ZERO);
        RemoteStore distant = new RemoteStore(fixture.store, clock);
        LockManager leaving = LockManager.of(distant, options);
        distant.roundTrip = Duration.ZERO;
        for (int i = 0; i < 2 * ReadLeases.MAX_READERS; i++) {
            fixture.acquire(kind.of(leaving.lock("healthy/" + i / kind.mostHolders()))
                            .withMinHold(hold))
                    .release();
        }
        distant.roundTrip = Duration.ofMillis(100);

        fixture.run(() -> {
            leaving.close();
            return true;
        });

        clock.advance(hold.minusNanos(clock.nanoTime() + 1));
        assertThat(fixture.takenLocks()).hasSize(kind == LeaseKind.READER ? 2 : 2 * ReadLeases.MAX_READERS);
        clock.advance(distant.roundTrip);
        assertThat(fixture.takenLocks()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void severalLocksShareRoundTripsUntilTheEndOfAShortWait(LeaseKind kind) throws Exception {
        Leases leases =
                fixture.run(() -> manager.acquireAll(names("healthy/", 2_000), Duration.ofMillis(500), kind::of));

        assertThat(leases.all()).hasSize(2_000);
        assertThat(clock.nanoTime()).isEqualTo(ROUND_TRIP.multipliedBy(8).toNanos());
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void roundsOfSeveralLocksWithALockedRowDelayNoOtherLock(LeaseKind kind, CallKind call) {
        store.unanswered = name -> name.contains("-0");
        for (String prefix : List.of("healthy/a-", "healthy/b-", "healthy/c-")) {
            var _ = clock.fork(() -> manager.acquireAll(names(prefix, 256), Duration.ofSeconds(1), kind::of));
            clock.advance(Duration.ZERO);
        }

        assertAnotherLockIsNotDelayed(kind, call);
    }

    @Test
    void readersAndWritersHaveABatchEach() {
        store.roundTrip = Duration.ZERO;
        for (String name : names("healthy/", 10)) {
            fixture.acquire(manager.lock(name));
            fixture.acquire(LeaseKind.READER.of(manager.lock(name + "/read")));
        }

        clock.advance(EngineFixture.TTL.dividedBy(3));

        assertThat(store.renewalRoundTrips).hasValue(2);
    }

    @Test
    void searchesForAPermitEndSoonAfterTheStoreFallsSilent() {
        for (int i = 0; i < LeaseKind.PERMITS; i++) {
            fixture.acquire(LeaseKind.PERMIT.of(fixture.manager.lock("healthy/busy")));
        }
        var calls = calls(
                LeaseKind.PERMIT, CallKind.ASYNCHRONOUS, Collections.nCopies(2_000, "healthy/busy"), Duration.ZERO);
        clock.advance(ROUND_TRIP.multipliedBy(8));
        store.unanswered = _ -> true;

        clock.advance(EngineFixture.TIMEOUT.multipliedBy(2));

        assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void aReaderInALongQueueBlamesNoWriter() {
        var calls = calls(
                LeaseKind.READER,
                CallKind.ASYNCHRONOUS,
                Collections.nCopies(1_100, "healthy/busy"),
                Duration.ofMillis(55));
        clock.advance(Duration.ofSeconds(1));

        assertThat(calls.get(1_099))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("earlier calls in the queue of this lock manager")
                .withMessageNotContaining("writer");
    }

    @Test
    void severalLocksShareRoundTripsAgainAfterATakenLock() throws Exception {
        fixture.acquire(fixture.manager
                .lock("healthy/1")
                .withTtl(Duration.ofMillis(100))
                .withoutRenewal());

        Leases leases = fixture.run(() -> manager.acquireAll(names("healthy/", 2_000), Duration.ofMillis(500)));

        assertThat(leases.all()).hasSize(2_000);
        assertThat(store.acquires).hasValueLessThan(2_000 + 256 + 10);
    }

    @ParameterizedTest
    @EnumSource
    void theWaitingReadersFollowAWriterTogetherUpToTheLimit(CallKind call) throws Exception {
        Lease writer = fixture.acquire(fixture.manager.lock("healthy/catalog"));
        DistributedLock read = LeaseKind.READER.of(manager.lock("healthy/catalog"));
        List<CompletableFuture<Lease>> readers = new ArrayList<>();
        while (readers.size() < 300) {
            readers.add(call.acquire(clock, read, MINUTE));
            clock.advance(Duration.ZERO);
        }
        clock.advance(Duration.ofSeconds(1));
        store.acquires.set(0);

        writer.close();
        clock.advance(ROUND_TRIP.multipliedBy(2));
        assertThat(readers).filteredOn(CompletableFuture::isDone).isEqualTo(readers.subList(0, ReadLeases.MAX_READERS));
        assertThat(store.acquires).hasValueLessThanOrEqualTo(ReadLeases.MAX_READERS + 1);

        var _ = readers.getFirst().join().releaseAsync();
        clock.advance(ROUND_TRIP.multipliedBy(2));
        assertThat(readers.get(ReadLeases.MAX_READERS))
                .as("the next reader, without a poll")
                .isCompleted();
    }

    @ParameterizedTest
    @EnumSource
    void aStreamOfReadersDoesNotStarveAWriterOfAnotherManager(CallKind call) {
        var readers = calls(LeaseKind.READER, call, Collections.nCopies(call.many(), "healthy/catalog"), MINUTE);
        clock.advance(ROUND_TRIP);
        CompletableFuture<Boolean> writer =
                CallKind.ASYNCHRONOUS.call(clock, fixture.manager.lock("healthy/catalog"), MINUTE);

        for (int i = 0; i < 4; i++) {
            var _ = calls(LeaseKind.READER, call, Collections.nCopies(50, "healthy/catalog"), MINUTE);
            clock.advance(ROUND_TRIP.dividedBy(2));
        }

        assertThat(writer).isCompletedWithValue(true);
        clock.advance(Duration.ofSeconds(1));
        assertThat(readers).allMatch(each -> each.getNow(false));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.Fencing;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ResendingClient;
import io.polylock.tck.FaultInjector.Way;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.UsesFaults;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.SignalCounter;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TimeoutScale;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import io.polylock.tck.internal.variant.OnEveryKindOfLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.opentest4j.AssertionFailedError;

/** ARQ: requests for which no thread waits. */
public abstract class AsyncRequestRules extends WaitingRuleGroup {

    private static final Duration SHORT_LIMIT = TimeoutScale.stretch(Duration.ofMillis(300));
    private static final Duration DELIVERY_TIME = Duration.ofMillis(100);

    /** More requests than a client has connections. */
    private static final int MANY = 72;

    /** The largest number of acquire requests that a manager keeps in flight. */
    private static final int FLOOD = 512;

    private AsyncRequests async(LockBackend backend) {
        return environment().feature(backend, AsyncRequests.class);
    }

    private LockRequest newRequest() {
        return environment()
                .request(environment().newLockName(), TestTime.LONG_TTL)
                .withMode(leaseKind().mode());
    }

    @Test
    @BackendRule
    @DisplayName("ARQ-1 MUST name itself as the backend of the feature")
    void arq1_namesItself() {
        LockBackend backend = environment().backend();

        assertSame(
                backend,
                async(backend).backend(),
                "the backend of the feature (a wrapper must implement AsyncRequests itself, or hide it)");
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName(
            "ARQ-2 MUST give each of many requests in flight its own answer, and leave the same record in the store as the operation")
    void arq2_givesEachRequestItsAnswer() {
        LockBackend backend = environment().backend();
        AsyncRequests async = async(backend);
        List<LockRequest> holders = Stream.generate(environment()::newLockName)
                .limit(6)
                .map(name -> acquire(backend, name, TestTime.LONG_TTL))
                .toList();
        List<String> free = freeLocks(backend, MANY / 3);
        List<Sent<Acquisition>> granted = new ArrayList<>();
        List<Sent<Acquisition>> contended = new ArrayList<>();
        List<Sent<Acquisition>> rivals = new ArrayList<>();
        String contested = environment().newLockName();
        long start = time().nanos();
        for (int i = 0; i < free.size(); i++) {
            LockRequest own = environment().request(free.get(i), TestTime.LONG_TTL.multipliedBy(i + 1));
            granted.add(Sent.by(async::tryAcquire, Requests.withLabel(own, "kit " + i)));
            contended.add(Sent.by(
                    async::tryAcquire, Requests.withOwner(holders.get(i % holders.size()), OwnerToken.random())));
            rivals.add(Sent.by(async::tryAcquire, environment().request(contested, TestTime.LONG_TTL)));
        }

        contended.forEach(sent -> assertContended(answer(sent.stage())));
        granted.forEach(sent -> assertRecorded(backend, sent.request(), assertGranted(answer(sent.stage())), start));
        long winners = rivals.stream()
                .filter(sent -> answer(sent.stage()) instanceof Acquisition.Granted)
                .count();
        assertTrue(winners <= 1, "one lock was granted to " + winners + " requests");

        List<CompletionStage<Ownership>> answers = new ArrayList<>();
        List<Ownership> expected = new ArrayList<>();
        for (int i = 0; i < free.size(); i++) {
            answers.add(async.release(granted.get(i).request()));
            answers.add(async.release(contended.get(i).request()));
            answers.add(async.release(newRequest()));
            expected.addAll(List.of(Ownership.HELD, Ownership.OTHER_OWNER, Ownership.ABSENT));
        }
        assertEquals(expected, answers.stream().map(this::answer).toList(), "the answers to the releases");
        granted.forEach(sent -> assertEquals(Ownership.ABSENT, backend.renew(sent.request()), "a released lock"));
        holders.forEach(holder -> assertHeld(backend.release(holder)));
    }

    private void assertRecorded(LockBackend backend, LockRequest request, Acquisition.Granted grant, long start) {
        assertEquals(
                backend.feature(Fencing.class).isPresent(),
                grant.fencingToken().isPresent(),
                "whether the grant has a fencing token");
        backend.feature(Inspection.class).ifPresent(inspection -> {
            Holder holder = inspection
                    .inspect(request.name(), TestTime.TIMEOUT)
                    .orElseThrow(() -> new AssertionFailedError("a granted lock shows no holder"));
            assertEquals(grant.fencingToken(), holder.fencingToken(), "the stored fencing token");
            holder.label().ifPresent(label -> assertEquals(request.label(), label, "the stored label"));
            Duration error =
                    request.ttl().minus(holder.remaining().orElseThrow()).abs();
            assertTrue(
                    error.compareTo(time().since(start)
                                    .plus(drift(request.ttl()))
                                    .plus(time().lag())
                                    .plusSeconds(1))
                            <= 0,
                    "a lock with a TTL of " + request.ttl() + " ends in " + holder.remaining());
        });
    }

    @Test
    @BackendRule
    @DisplayName("ARQ-3 MUST signal a release as the operation does")
    void arq3_signalsARelease() {
        LockBackend other = environment().backend();
        AsyncRequests async = async(other);
        LockBackend subscriber = environment().backend();
        ReleaseSignals signals = environment().feature(subscriber, ReleaseSignals.class);
        LockRequest holder = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
        SignalCounter counter = new SignalCounter();
        // not a waiting call, which may get the lock and end its subscription before the signal
        ReleaseSignals.Subscription subscription = signals.watch(holder.name(), counter, TestTime.TIMEOUT);

        try (subscription) {
            assertSignalsRelease(subscriber, counter, holder, request -> answer(async.release(request)));
        }
        assertTrue(environment().isFree(subscriber, holder.name().value()), "the lock is still taken after the signal");
    }

    @Test
    @BackendRule
    @BreaksStore
    @DisplayName(
            "ARQ-4 MUST NOT block when the store is silent, and MUST complete each stage within the timeout of its own request, with a true outcome")
    void arq4_eachStageKeepsItsTimeLimit() {
        LockBackend backend = environment().backend();
        AsyncRequests async = async(backend);
        LockRequest owner = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        List<Sent<Acquisition>> acquires = new ArrayList<>();
        Sent<Ownership> release;
        environment().faults().pause();
        try {
            long start = time().nanos();
            for (int i = 0; i < MANY; i++) {
                // the first request gets a connection, and the last ones wait behind requests with a later deadline
                LockRequest request =
                        i == 0 || i == MANY - 1 ? newRequest().withAnswerWithin(SHORT_LIMIT) : newRequest();
                acquires.add(Sent.by(async::tryAcquire, request));
                assertNotBlocked(start);
            }
            release = Sent.by(async::release, owner);
            Sent<Ownership> brief = Sent.by(async::release, newRequest().withAnswerWithin(SHORT_LIMIT));
            assertNotBlocked(start);
            for (Sent<?> sent : List.of(acquires.get(0), acquires.get(MANY - 1), brief)) {
                Throwable failure = threads().failure(sent.stage(), SHORT_LIMIT.multipliedBy(4));
                assertNotEquals(
                        Outcome.REFUSED,
                        assertInstanceOf(LockBackendException.class, failure).outcome());
            }
        } finally {
            environment().faults().resume();
        }

        environment().awaitAnswer(backend);
        time().elapse(DELIVERY_TIME);
        acquires.forEach(sent -> assertTrueAcquire(backend, sent));
        assertTrueRelease(backend, release);
    }

    private void assertNotBlocked(long start) {
        Duration took = time().since(start);
        assertTrue(took.compareTo(TestTime.TIMEOUT.dividedBy(2)) < 0, "sending to a silent store blocked for " + took);
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName(
            "ARQ-5 MUST complete each stage within its timeout, with a true outcome, when a connection broke or became silent before an answer")
    void arq5_aLostAnswerHasATrueOutcome() {
        LockBackend other = environment().backend();
        async(other);
        for (Consumer<Way> lostReply : List.<Consumer<Way>>of(Way::cutNextReply, Way::loseNextReply)) {
            Way connection = environment().faultyConnection();
            AsyncRequests async = async(connection.backend());
            lostReply.accept(connection);
            List<Sent<Acquisition>> acquires = sendBriefly(async, 12);
            acquires.forEach(this::awaitEnd);
            acquires.forEach(sent -> assertTrueAcquire(other, sent));
        }

        Way connection = environment().faultyConnection();
        LockRequest owner = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
        connection.cutNextReply();
        assertTrueRelease(other, Sent.by(async(connection.backend())::release, owner));
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName(
            "ARQ-6 MUST complete the stages in flight within their timeout when it is closed, and later stages with IllegalStateException")
    void arq6_closingCompletesAllStages() {
        LockBackend other = environment().backend();
        async(other);
        Way connection = environment().faultyConnection();
        AsyncRequests async = async(connection.backend());
        connection.loseNextReply();
        List<Sent<Acquisition>> acquires = sendBriefly(async, MANY);

        connection.backend().close();

        acquires.forEach(this::awaitEnd);
        for (Sent<Acquisition> sent : acquires) {
            if (!(awaitEnd(sent).orElse(null) instanceof IllegalStateException)) {
                assertTrueAcquire(other, sent);
            }
        }
        for (Sent<?> late : List.of(Sent.by(async::tryAcquire, newRequest()), Sent.by(async::release, newRequest()))) {
            assertInstanceOf(IllegalStateException.class, threads().failure(late.stage(), TestTime.TIMEOUT));
        }
    }

    private List<Sent<Acquisition>> sendBriefly(AsyncRequests async, int count) {
        return Stream.generate(() -> Sent.by(async::tryAcquire, newRequest().withAnswerWithin(SHORT_LIMIT)))
                .limit(count)
                .toList();
    }

    /** Returns the failure of a request, if it has one. Allows four times its timeout, because the machine may be busy. */
    private Optional<Throwable> awaitEnd(Sent<?> sent) {
        Duration limit = sent.request().answerWithin().multipliedBy(4);
        boolean failed = threads().join(sent.stage().handle((answer, failure) -> failure != null), limit);
        return failed ? Optional.of(threads().failure(sent.stage(), limit)) : Optional.empty();
    }

    /** Compares the end of an acquire request for a new lock with the store. */
    private void assertTrueAcquire(LockBackend observer, Sent<Acquisition> sent) {
        Optional<Throwable> failure = awaitEnd(sent);
        if (failure.isEmpty()) {
            assertGranted(answer(sent.stage()));
            assertHeld(observer.release(sent.request().withAnswerWithin(TestTime.TIMEOUT)));
        } else if (claimsNoEffect(observer, failure.get())) {
            assertEquals(
                    Ownership.ABSENT,
                    observer.renew(sent.request().withAnswerWithin(TestTime.TIMEOUT)),
                    "the lock of an acquire request that ended with " + failure.get());
        }
    }

    /** Compares the end of a release by the owner with the store. */
    private void assertTrueRelease(LockBackend observer, Sent<Ownership> sent) {
        Optional<Throwable> failure = awaitEnd(sent);
        if (failure.isEmpty()) {
            if (observer.feature(ResendingClient.class).isEmpty()) {
                assertHeld(answer(sent.stage()));
            }
            assertEquals(Ownership.ABSENT, observer.renew(sent.request()), "a released lock");
        } else if (claimsNoEffect(observer, failure.get())) {
            assertEquals(
                    Ownership.HELD,
                    observer.renew(sent.request()),
                    "the lock of a release that ended with " + failure.get());
        }
    }

    private static boolean claimsNoEffect(LockBackend backend, Throwable failure) {
        Outcome outcome = assertInstanceOf(LockBackendException.class, failure).outcome();
        assertNotEquals(Outcome.REFUSED, outcome, () -> "the outcome of " + failure);
        return outcome == Outcome.NOT_APPLIED
                && backend.feature(ResendingClient.class)
                        .map(ResendingClient::outcomeCoversAllCopies)
                        .orElse(true);
    }

    @Test
    @BackendRule
    @OnEveryKindOfLease
    @DisplayName(
            "ARQ-7 MUST answer renewals and releases while acquire requests keep arriving, with 512 of them in flight")
    void arq7_acquiresStarveNoHolder() {
        LockBackend backend = environment().backend();
        AsyncRequests async = async(backend);
        requireLeaseKind(backend);
        LockRequest first = newRequest();
        LockRequest second = newRequest();
        List.of(first, second).forEach(holder -> assertGranted(backend.tryAcquire(holder)));
        CompletableFuture<Boolean> flooded = new CompletableFuture<>();
        AtomicBoolean over = new AtomicBoolean();
        WorkerThread<Boolean> flood = threads().start(() -> flood(async, flooded, over));
        try {
            threads().join(flooded, TestTime.TIMEOUT);
            CompletionStage<Ownership> release = async.release(first);
            assertHeld(assertDoesNotThrow(() -> backend.renew(second), "a renewal among many acquire requests"));
            assertHeld(assertDoesNotThrow(() -> backend.release(second), "a release among many acquire requests"));
            assertHeld(answer(release));
        } finally {
            over.set(true);
        }
        threads().join(flood, TestTime.TIMEOUT.multipliedBy(2));
    }

    /** Ignores the answers, because a backend may refuse requests for which it has no room. The locks end by their TTL. */
    private boolean flood(AsyncRequests async, CompletableFuture<Boolean> flooded, AtomicBoolean over) {
        List<CompletableFuture<Acquisition>> inFlight = new ArrayList<>();
        do {
            while (!over.get() && inFlight.size() < FLOOD) {
                inFlight.add(
                        async.tryAcquire(newRequest().withTtl(TestTime.TIMEOUT)).toCompletableFuture());
            }
            flooded.complete(true);
            time().elapse(Duration.ofMillis(5));
            inFlight.removeIf(CompletableFuture::isDone);
        } while (!over.get() || !inFlight.isEmpty());
        return true;
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName("ARQ-8 MUST release a lock whose grant arrives after the application has cancelled its future")
    void arq8_aLateGrantIsReleased() {
        LockBackend other = environment().backend();
        async(other);
        Way connection = environment().faultyConnection();
        LockManager manager = environment().manager(connection.backend());
        for (Duration wait : List.of(Duration.ZERO, LONG_WAIT)) {
            LockRequest stranger = newRequest();
            connection.holdNextReply();
            CompletableFuture<Lease> future = environment()
                    .lockWithoutRenewal(manager, stranger.name().value(), TestTime.LONG_TTL)
                    .acquireAsync(wait);
            time().eventually(
                            "the store grants the lock",
                            TestTime.TIMEOUT,
                            () -> other.renew(stranger) != Ownership.ABSENT);

            assertTrue(future.cancel(false), "the future was complete before the answer of the store");
            connection.letGo();

            time().eventually(
                            "the lock is released", TestTime.TIMEOUT, () -> other.renew(stranger) == Ownership.ABSENT);
        }
    }

    /** A request and its stage. */
    private record Sent<T>(LockRequest request, CompletableFuture<T> stage) {

        static <T> Sent<T> by(Function<LockRequest, CompletionStage<T>> method, LockRequest request) {
            CompletionStage<T> stage =
                    assertDoesNotThrow(() -> method.apply(request), "only the stage may report a failure");
            return new Sent<>(request, stage.toCompletableFuture());
        }
    }
}

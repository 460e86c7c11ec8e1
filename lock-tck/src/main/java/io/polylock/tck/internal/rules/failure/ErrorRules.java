// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.failure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** ERR: the reports of failures, and the work after them. */
@ManagerRule
public abstract class ErrorRules extends WaitingRuleGroup {

    private static final Duration WAIT = Duration.ofMillis(600);

    private static final FaultyBackend.Fault BREAK = new FaultyBackend.Fault() {
        @Override
        public <T> T around(Supplier<T> request) {
            throw new IllegalArgumentException("the test kit lets a backend fail");
        }
    };

    /** A state of a lock or of its store, and the result that every method must report. */
    private record State(String description, FaultyBackend.Fault fault, String result) {}

    /** The call of one method in one state. */
    private record Call(State state, int method, FaultyBackend backend, CompletableFuture<String> result) {}

    @Test
    @DisplayName(
            "ERR-1 MUST distinguish a lease, a contended lock and each kind of failure, in the same way for every method that acquires a lock")
    void err1_everyMethodReportsTheSame() {
        List<State> states = List.of(
                new State("a free lock", FaultyBackend.Fault.NONE, "lease"),
                new State("a contended lock", FaultyBackend.Fault.NONE, "contended"),
                new State("no connection", FaultyBackend.Fault.UNREACHABLE, "NOT_APPLIED"),
                new State("no answer", FaultyBackend.Fault.LOSE_REQUEST, "UNKNOWN"),
                new State("a refusal", FaultyBackend.Fault.REFUSE, "REFUSED"),
                new State("a backend that fails", BREAK, "UNKNOWN"));
        List<Function<DistributedLock, CompletableFuture<Optional<Lease>>>> methods = List.of(
                lock -> threads().start(lock::tryAcquire).result(),
                lock -> threads()
                        .start(() -> Optional.of(lock.acquire(Duration.ZERO)))
                        .result(),
                lock -> threads()
                        .start(() -> Optional.of(lock.acquire(time().scaled(WAIT))))
                        .result(),
                lock -> lock.acquireAsync(Duration.ZERO).thenApply(Optional::of),
                lock -> lock.acquireAsync(time().scaled(WAIT)).thenApply(Optional::of));
        List<Call> calls = new ArrayList<>();
        LockBackend shared = environment().backend();
        for (State state : states) {
            for (int method = 0; method < methods.size(); method++) {
                String name = environment().newLockName();
                if (state.result.equals("contended")) {
                    acquire(shared, name, TestTime.LONG_TTL);
                }
                // On a shared client, the timeout of one call may break the connection of another.
                LockBackend client = state.fault.equals(FaultyBackend.Fault.NONE)
                        ? environment().backend()
                        : shared;
                FaultyBackend backend = environment().faultyBackend(client);
                backend.onAcquire = state.fault;
                CompletableFuture<String> result = methods.get(method)
                        .apply(environment()
                                .lockWithoutRenewal(environment().manager(backend), name, TestTime.LONG_TTL))
                        .thenApply(found -> found.isPresent() ? "lease" : "contended")
                        .exceptionally(ErrorRules::describe);
                calls.add(new Call(state, method, backend, result));
            }
        }

        boolean late = false;
        for (Call call : calls) {
            String result = threads().join(call.result, TestTime.TIMEOUT);
            boolean unanswered = result.equals("UNKNOWN") || result.equals("NOT_APPLIED");
            if (unanswered && !result.equals(call.state.result) && call.backend.ranOutOfTime()) {
                late = true;
            } else {
                assertEquals(call.state.result, result, call.state.description + ", method " + call.method);
            }
        }
        if (late) {
            throw new TooLateException("a wait ended before the store had answered");
        }
    }

    private static String describe(Throwable failure) {
        Throwable root = failure instanceof CompletionException ? failure.getCause() : failure;
        if (root instanceof LockBackendException known) {
            return known.outcome().toString();
        }
        return root instanceof LockTimeoutException ? "contended" : String.valueOf(root);
    }

    @Test
    @DisplayName("ERR-2 MUST report for a lost lease which lock it held and the true cause of the loss")
    void err2_reportsTheCauseOfALoss() throws Exception {
        Duration ttl = time().scaled(Duration.ofMillis(100));
        LockBackend other = environment().backend();
        LockManager manager = environment().manager();

        Lease expired = acquireShortLease(manager, environment().newLockName(), ttl);
        Lease followed = acquireShortLease(manager, environment().newLockName(), ttl);
        Lease tooLong = acquireWithin(
                ttl,
                manager.lock(environment().newLockName())
                        .withTtl(TestTime.LONG_TTL)
                        .withMaxHold(ttl));
        List<LossCause> losses = recordLosses(tooLong);
        time().outlast(ttl.multipliedBy(2));
        acquire(other, followed.lockName(), TestTime.LONG_TTL);
        assertReportedCause(LossCause.EXPIRED, expired);
        assertReportedCause(LossCause.EXPIRED, followed);
        assertReportedCause(LossCause.MAX_HOLD, tooLong);
        time().eventually(
                        "the loss action receives the same cause",
                        TestTime.TIMEOUT,
                        () -> losses.equals(List.of(LossCause.MAX_HOLD)));

        Optional<Inspection> operator = other.feature(Inspection.class);
        if (operator.isPresent()) {
            Lease revoked = assertAcquired(environment()
                    .lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL)
                    .tryAcquire());
            Lease replaced = assertAcquired(environment()
                    .lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL)
                    .tryAcquire());
            for (Lease lease : List.of(revoked, replaced)) {
                assertTrue(operator.get()
                        .revoke(new LockName(lease.lockName()), TestTime.TIMEOUT)
                        .isPresent());
            }
            acquire(other, replaced.lockName(), TestTime.LONG_TTL);
            assertReportedCause(LossCause.REVOKED, revoked);
            assertReportedCause(LossCause.TAKEN, replaced);
        }
    }

    private static void assertReportedCause(LossCause cause, Lease lease) {
        LeaseLostException loss = assertThrows(LeaseLostException.class, lease::close);
        assertEquals(cause, loss.lossCause());
        assertEquals(lease.lockName(), loss.lockName());
        String message = String.valueOf(loss.getMessage());
        assertTrue(message.contains(lease.lockName()) && message.contains(cause.toString()), message);
    }

    @Test
    @DisplayName(
            "ERR-3 MUST continue to work after the backend threw an exception, whatever its type and in whichever operation")
    void err3_worksAfterEveryFailure() {
        List<Runnable> failures = List.of(
                () -> {
                    throw new LockBackendException(Outcome.NOT_APPLIED, "the test kit fails this request");
                },
                () -> {
                    throw new LockBackendException(Outcome.UNKNOWN, "the test kit fails this request");
                },
                () -> {
                    throw new LockBackendException(Outcome.REFUSED, "the test kit fails this request");
                },
                () -> {
                    throw new IllegalStateException("the test kit lets a backend fail");
                },
                () -> {
                    throw new StackOverflowError("the test kit lets a backend fail with an Error");
                },
                () -> {
                    throw new NoClassDefFoundError("the test kit lets a backend fail with an Error");
                });
        failures.forEach(this::assertWorksAfter);
    }

    private void assertWorksAfter(Runnable failure) {
        Queue queue = new Queue(environment().faultyBackend());
        queue.backend.onAcquire = once(failure);
        CompletableFuture<Lease> first =
                threads().start(() -> queue.lock.acquire(LONG_WAIT)).result();
        // ERR-1 checks the result of this call
        threads().join(first.thenAccept(Lease::close).exceptionally(refused -> null), TestTime.TIMEOUT);
        Lease next = threads().join(threads().start(() -> queue.lock.acquire(LONG_WAIT)), TestTime.BEFORE_SAFETY_POLL);

        queue.backend.onRelease = once(failure);
        queue.backend.onHandOver = once(failure);
        WorkerThread<Lease> nextHolder = queue.join(LONG_WAIT);
        next.release();
        Lease handedOver = threads().join(nextHolder, TestTime.TIMEOUT);
        queue.backend.onRelease = once(failure);
        handedOver.release();
        threads()
                .join(threads().start(() -> queue.lock.acquire(LONG_WAIT)), TestTime.TIMEOUT)
                .release();

        OtherHolder holder = queue.acquireByOtherClient();
        queue.backend.onSubscribe = once(failure);
        WorkerThread<Lease> waiter = queue.join(LONG_WAIT);
        holder.release();
        threads().join(waiter, TestTime.TIMEOUT).release();
        assertTrue(environment().isFree(environment().backend(), queue.name));
    }

    private static FaultyBackend.Fault once(Runnable failure) {
        AtomicBoolean failed = new AtomicBoolean();
        return new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                if (!failed.getAndSet(true)) {
                    failure.run();
                }
                return request.get();
            }
        };
    }

    @Test
    @DisplayName("ERR-4 MUST NOT send more requests to a store that fails than a poll whose pauses double")
    void err4_aFailingStoreGetsFewRequests() {
        List<FaultyBackend.Fault> faults =
                List.of(FaultyBackend.Fault.UNREACHABLE, FaultyBackend.Fault.LOSE_REQUEST, BREAK);
        List<FaultyBackend> backends = new ArrayList<>();
        List<WorkerThread<Lease>> waiters = new ArrayList<>();
        for (FaultyBackend.Fault fault : faults) {
            FaultyBackend backend = environment().faultyBackend();
            backend.onAcquire = fault;
            backend.onSubscribe = fault;
            backends.add(backend);
            DistributedLock lock = environment()
                    .lockWithoutRenewal(
                            environment().manager(backend), environment().newLockName(), TestTime.LONG_TTL);
            waiters.add(threads().start(() -> lock.acquire(Duration.ofMillis(700))));
        }
        waiters.forEach(waiter -> threads().failure(waiter, TestTime.TIMEOUT));

        for (FaultyBackend backend : backends) {
            int requests = backend.acquires.get();
            assertTrue(requests <= 10, requests + " requests in 0.7 s");
        }
        time().assertInTime(
                        backends.stream().allMatch(backend -> backend.acquires.get() > 1),
                        "a failed request was not repeated within 0.7 s");
    }
}

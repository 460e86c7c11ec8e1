// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static io.polylock.engine.internal.EngineFixture.CLOSE_GRACE;
import static io.polylock.engine.internal.EngineFixture.NAME;
import static io.polylock.engine.internal.EngineFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The calls of a manager that the store has not answered yet. */
class FirstConnectionTest {

    private static final Duration SHORT_WAIT = Duration.ofMillis(500);
    private static final Duration LONG = Duration.ofMinutes(5);

    private final VirtualClock clock = new VirtualClock();
    private final ScriptedBackend backend = new ScriptedBackend(MemoryLockBackend.of(MemoryStore.on(clock)), clock);
    private final LockManager manager = LockManager.of(
            backend,
            ManagerOptions.DEFAULTS
                    .withLabel("me")
                    .withAnswerWithin(TIMEOUT)
                    .withCloseGrace(CLOSE_GRACE)
                    .withClock(clock));

    enum First {
        TRY((clock, manager) -> clock.fork(() -> manager.lock(NAME).tryAcquire().orElseThrow())),
        WAIT((clock, manager) -> clock.fork(() -> manager.lock(NAME).acquire(SHORT_WAIT))),
        ASYNC_TRY((_, manager) -> manager.lock(NAME).acquireAsync(Duration.ZERO)),
        ASYNC_WAIT((_, manager) -> manager.lock(NAME).acquireAsync(SHORT_WAIT)),
        READ((clock, manager) -> clock.fork(
                () -> manager.lock(NAME).withMode(LockMode.READ).tryAcquire().orElseThrow())),
        PERMIT((_, manager) -> manager.lock(NAME).withPermits(3).acquireAsync(SHORT_WAIT));

        @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
        final BiFunction<VirtualClock, LockManager, CompletableFuture<Lease>> start;

        First(BiFunction<VirtualClock, LockManager, CompletableFuture<Lease>> start) {
            this.start = start;
        }
    }

    @AfterEach
    void close() throws Exception {
        clock.join(
                clock.fork(() -> {
                    manager.close();
                    return true;
                }),
                LONG);
    }

    @ParameterizedTest
    @EnumSource
    void aSlowConnectionCostsNoCall(First call) throws Exception {
        failAfterTimeLimit(5);

        assertThat(clock.join(call.start.apply(clock, manager), LONG).release()).isEqualTo(ReleaseOutcome.RELEASED);
    }

    @ParameterizedTest
    @EnumSource
    void aStoreThatHangsUsesUpTheTimeOnce(First call) {
        failAfterTimeLimit(Integer.MAX_VALUE);

        assertThat(assertFails(call)).isBetween(Duration.ofSeconds(25), Duration.ofSeconds(30));
        assertThat(assertFails(call)).isLessThanOrEqualTo(TIMEOUT);
    }

    @ParameterizedTest
    @EnumSource
    void aRefusedConnectionEndsTheTime(First call) {
        backend.onAcquire(_ -> {
            pass(SHORT_WAIT.minusMillis(1));
            throw new LockBackendException(Outcome.NOT_APPLIED, "timed out", new ConnectException());
        });

        assertThat(assertFails(call)).isLessThanOrEqualTo(TIMEOUT);
    }

    @ParameterizedTest
    @EnumSource
    void anErrorOfTheStoreEndsTheTime(First call) {
        backend.onAcquire(_ -> {
            throw new LockBackendException(Outcome.NOT_APPLIED, "the server is loading its data");
        });

        assertThat(assertFails(call)).isLessThanOrEqualTo(SHORT_WAIT);
    }

    @ParameterizedTest
    @EnumSource
    void aLateErrorEndsTheTimeWhateverItsMessage(First call) {
        backend.onAcquire(_ -> {
            pass(TIMEOUT);
            throw new LockBackendException(Outcome.NOT_APPLIED, "timed out", new IOException("timeout"));
        });

        assertThat(assertFails(call)).isLessThanOrEqualTo(TIMEOUT);
    }

    @ParameterizedTest
    @EnumSource
    void anAnswerEndsTheTime(First call) {
        manager.ping(TIMEOUT);
        failAfterTimeLimit(1);

        assertThat(assertFails(call)).isLessThanOrEqualTo(TIMEOUT);
    }

    @Test
    void closingEndsThePauseOfAnAsynchronousCall() throws Exception {
        failAfterTimeLimit(1);
        CompletableFuture<Lease> call = First.ASYNC_TRY.start.apply(clock, manager);
        clock.advance(TIMEOUT);

        close();

        assertThatThrownBy(() -> clock.join(call, LONG)).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(backend.acquires).hasSize(1);
    }

    @Test
    void aCancelledCallIsNotRepeated() {
        failAfterTimeLimit(1);
        CompletableFuture<Lease> call = First.ASYNC_TRY.start.apply(clock, manager);
        clock.advance(TIMEOUT);

        assertThat(call.cancel(false)).isTrue();
        clock.advance(TIMEOUT);

        assertThat(backend.acquires).hasSize(1);
    }

    /** Returns the virtual time that the call has taken. */
    private Duration assertFails(First call) {
        long start = clock.nanoTime();
        assertThatThrownBy(() -> clock.join(call.start.apply(clock, manager), LONG))
                .hasCauseInstanceOf(LockBackendException.class);
        return Duration.ofNanos(clock.nanoTime() - start);
    }

    private void failAfterTimeLimit(int requests) {
        AtomicInteger left = new AtomicInteger(requests);
        backend.onAcquire(request -> {
            if (left.getAndDecrement() <= 0) {
                return request.get();
            }
            pass(TIMEOUT);
            throw new LockBackendException(Outcome.NOT_APPLIED, "no connection in time");
        });
    }

    private void pass(Duration time) {
        try {
            clock.pass(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

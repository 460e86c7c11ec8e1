// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.engine.internal.ScriptedBackend;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The event about a call that ends with a {@link LockBackendException}. */
class FailedEventTest {

    private static final Duration WAIT = Duration.ofSeconds(3);
    private static final Duration REQUEST = Duration.ofMillis(7);

    private final RecordingListener listener = new RecordingListener();

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture(listener);

    /** The calls that acquire a lock. */
    @SuppressWarnings("FutureReturnValueIgnored") // the event tells how a future ended
    enum Call {
        TRY_ACQUIRE {
            @Override
            Callable<?> on(DistributedLock lock) {
                return lock::tryAcquire;
            }
        },
        ACQUIRE {
            @Override
            Callable<?> on(DistributedLock lock) {
                return () -> lock.acquire(WAIT);
            }
        },
        ACQUIRE_ONCE {
            @Override
            Callable<?> on(DistributedLock lock) {
                return () -> lock.acquire(Duration.ZERO);
            }
        },
        ACQUIRE_ASYNC {
            @Override
            Callable<?> on(DistributedLock lock) {
                return () -> lock.acquireAsync(WAIT);
            }
        },
        ACQUIRE_ASYNC_ONCE {
            @Override
            Callable<?> on(DistributedLock lock) {
                return () -> lock.acquireAsync(Duration.ZERO);
            }
        },
        CALL_ASYNC {
            @Override
            Callable<?> on(DistributedLock lock) {
                return () -> lock.callAsync(WAIT, lease -> CompletableFuture.completedFuture(lease));
            }
        };

        abstract Callable<?> on(DistributedLock lock);
    }

    private void runToItsEnd(Call call) throws Exception {
        try {
            engineFixture.run(call.on(engineFixture.lock));
        } catch (ExecutionException e) {
            assertThat(e).hasCauseInstanceOf(LockBackendException.class);
        }
        engineFixture.clock.advance(WAIT);
        engineFixture.clock.advance(Duration.ZERO);
    }

    @ParameterizedTest
    @EnumSource
    void eachCallThatTheStoreRefusesIsReportedOnce(Call call) throws Exception {
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.blockFor(REQUEST);
            throw new LockBackendException(Outcome.REFUSED, "no right");
        });
        runToItsEnd(call);
        assertThat(listener.events).containsExactly(new LockEvent.Failed(EngineFixture.NAME, Outcome.REFUSED, REQUEST));
    }

    @ParameterizedTest
    @EnumSource
    void eachCallWithoutAnAnswerIsReportedOnce(Call call) throws Exception {
        engineFixture.backend.onAcquire(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        runToItsEnd(call);
        boolean waits = call == Call.ACQUIRE || call == Call.ACQUIRE_ASYNC || call == Call.CALL_ASYNC;
        assertThat(listener.eventsOf(LockEvent.Failed.class))
                .containsExactly(
                        new LockEvent.Failed(EngineFixture.NAME, Outcome.UNKNOWN, waits ? WAIT : Duration.ZERO));
        assertThat(listener.eventsOf(LockEvent.TimedOut.class)).isEmpty();
    }

    @Test
    void aFailureThatTheCallSurvivesIsNotReported() throws Exception {
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.backend.onAcquire(next -> next.get());
            throw ScriptedBackend.noAnswer();
        });
        engineFixture.run(() -> engineFixture.lock.acquire(WAIT));
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(listener.eventsOf(LockEvent.Acquired.class)).hasSize(1);
        assertThat(listener.eventsOf(LockEvent.Failed.class)).isEmpty();
    }
}

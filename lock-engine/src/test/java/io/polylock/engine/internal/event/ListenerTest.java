// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.sun.management.ThreadMXBean;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockEvent;
import io.polylock.LockEvent.WokenBy;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.LogCapture;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a slow or faulty listener affects neither locks nor other listeners. */
@Timeout(60)
class ListenerTest {

    private static final LockName NAME = new LockName(EngineFixture.NAME);

    private final RecordingListener listener = new RecordingListener();

    /** A listener that throws an exception for each acquire and each release. */
    private record Thrower(Throwable failure, AtomicInteger calls) implements LockListener {

        @Override
        public void acquired(LockEvent.Acquired event) {
            fail();
        }

        @Override
        public void released(LockEvent.Released event) {
            fail();
        }

        private void fail() {
            calls.incrementAndGet();
            Thrower.<RuntimeException>sneak(failure);
        }

        @SuppressWarnings("unchecked")
        private static <T extends Throwable> void sneak(Throwable failure) throws T {
            throw (T) failure;
        }
    }

    static List<Throwable> failures() {
        return List.of(new IllegalStateException("a"), new StackOverflowError("b"), new Exception("c"));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void anExceptionOfAListenerIsLoggedAndDoesNotAffectOthers(Throwable failure) {
        Thrower thrower = new Thrower(failure, new AtomicInteger());
        try (LogCapture log = new LogCapture();
                EngineFixture engineFixture = new EngineFixture(thrower, listener)) {
            engineFixture.acquire().close();
            engineFixture.acquire().close();
            engineFixture.clock.advance(Duration.ZERO);
            assertThat(listener.events).hasSize(4);
            assertThat(thrower.calls()).hasValue(4);
            assertThat(log.causes()).hasSize(4).containsOnly(failure);
        }
    }

    @Test
    void aBlockedListenerDelaysNeitherLocksNorOtherListeners() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        CountDownLatch bothHeard = new CountDownLatch(2);
        LockListener blocked = new LockListener() {
            @Override
            public void acquired(LockEvent.Acquired event) {
                try {
                    interrupted.complete(never.await(50, TimeUnit.SECONDS));
                } catch (InterruptedException e) {
                    interrupted.complete(true);
                }
            }
        };
        LockListener counting = new LockListener() {
            @Override
            public void acquired(LockEvent.Acquired event) {
                bothHeard.countDown();
            }
        };
        ManagerOptions options = ManagerOptions.DEFAULTS.withListener(blocked).withListener(counting);
        LockManager locks = LockManager.of(MemoryLockBackend.create(), options);
        for (int i = 0; i < 2; i++) {
            locks.lock("blocked").tryAcquire().orElseThrow().close();
        }
        assertThat(bothHeard.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(interrupted).isNotDone();
        long start = System.nanoTime();
        locks.close();
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(9));
        assertThat(interrupted.get(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void eachListenerGetsItsEventsInOrderOnItsOwnDaemonThread() throws Exception {
        CompletableFuture<Thread> caller = new CompletableFuture<>();
        try (EngineFixture engineFixture = new EngineFixture(listener)) {
            engineFixture.run(() -> {
                caller.complete(Thread.currentThread());
                for (int i = 0; i < 300; i++) {
                    engineFixture.manager.lock("lock " + i).tryAcquire().ifPresent(Lease::close);
                }
                return true;
            });
            engineFixture.clock.advance(Duration.ZERO);
        }
        assertThat(listener.events)
                .extracting(event -> event.getClass().getSimpleName() + " " + event.lockName())
                .containsExactlyElementsOf(IntStream.range(0, 300)
                        .boxed()
                        .flatMap(i -> List.of("Acquired lock " + i, "Released lock " + i).stream())
                        .toList());
        assertThat(listener.threads)
                .doesNotContain(Thread.currentThread(), caller.join())
                .singleElement()
                .satisfies(thread -> {
                    assertThat(thread.isDaemon()).isTrue();
                    assertThat(thread.getName()).startsWith("polylock-listener-");
                });
    }

    @Test
    void aSlowListenerMissesEventsAndTheirNumberIsLoggedOnce() {
        Queue<Runnable> thread = new ArrayDeque<>();
        ListenerDispatcher lane = new ListenerDispatcher(listener, thread::add);
        try (LogCapture log = new LogCapture()) {
            for (int episode = 1; episode <= 2; episode++) {
                tell(lane, ListenerDispatcher.CAPACITY + 6);
                assertThat(thread).hasSize(ListenerDispatcher.CAPACITY);
                thread.remove().run();
                tell(lane, 2); // the queue has room for only one of them
                assertThat(log.messages()).hasSize(episode - 1);
                while (!thread.isEmpty()) {
                    thread.remove().run();
                }
                assertThat(listener.events).hasSize(episode * (ListenerDispatcher.CAPACITY + 1));
                assertThat(log.messages()).hasSize(episode).last().asString().startsWith("7 events were dropped");
            }
            lane.close();
            assertThat(log.messages()).hasSize(2);
        }
    }

    @Test
    void closingLogsTheEventsThatABlockedListenerHasMissed() {
        ListenerDispatcher lane = new ListenerDispatcher(listener, _ -> {});
        try (LogCapture log = new LogCapture()) {
            tell(lane, ListenerDispatcher.CAPACITY + 3);
            assertThat(log.messages()).isEmpty();
            lane.close();
            assertThat(log.messages()).singleElement().asString().startsWith("3 events were dropped");
        }
    }

    @Test
    void anEventIsDroppedIfNoThreadCanBeCreated() {
        ListenerDispatcher lane = new ListenerDispatcher(listener, _ -> {
            throw new OutOfMemoryError("unable to create native thread");
        });
        try (LogCapture log = new LogCapture()) {
            assertThatCode(() -> tell(lane, 1)).doesNotThrowAnyException();
            assertThat(log.messages()).singleElement().asString().startsWith("1 events were dropped");
        }
    }

    private static void tell(ListenerDispatcher lane, int events) {
        for (int i = 0; i < events; i++) {
            lane.dispatch(listener -> listener.signalGap(new LockEvent.SignalGap(EngineFixture.NAME)));
        }
    }

    @Test
    void aListenerHasNoThreadBeforeItsFirstEvent() {
        Set<Thread> before = Set.copyOf(Thread.getAllStackTraces().keySet());
        EventPublisher eventPublisher = EventPublisher.of(List.of(listener), LockClock.system());
        assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(thread -> !before.contains(thread))
                .extracting(Thread::getName)
                .noneMatch(name -> name.startsWith("polylock-"));
        eventPublisher.close();
    }

    @Test
    void eventsAllocateNoMemoryWithoutListeners() {
        EventPublisher eventPublisher = EventPublisher.of(List.of(), LockClock.system());
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        OptionalLong token = OptionalLong.of(42);
        publishAll(eventPublisher, token, 1_000);
        long before = threads.getCurrentThreadAllocatedBytes();
        publishAll(eventPublisher, token, 10_000);
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(10_000);
    }

    private static void publishAll(EventPublisher eventPublisher, OptionalLong token, int times) {
        for (int i = 0; i < times; i++) {
            eventPublisher.acquired(NAME, i, WokenBy.POLL, token, i);
            eventPublisher.contended(NAME, Optional.empty());
            eventPublisher.timedOut(NAME, i);
            eventPublisher.failed(NAME, LockBackendException.Outcome.UNKNOWN, i);
            eventPublisher.renewed(NAME, i, EngineFixture.TTL, i);
            eventPublisher.lost(NAME, LossCause.TAKEN, i, i);
            eventPublisher.released(NAME, ReleaseOutcome.RELEASED, i, i);
            eventPublisher.undo(NAME, LockEvent.UndoStep.DONE);
            eventPublisher.signalGap(NAME);
        }
    }

    @Test
    void managerOptionsKeepTheirListeners() {
        ManagerOptions one = ManagerOptions.DEFAULTS.withListener(listener);
        RecordingListener second = new RecordingListener();
        assertThat(one.withListener(second).withLabel("x").listeners()).containsExactly(listener, second);
        assertThat(ManagerOptions.DEFAULTS.listeners()).isEmpty();
        assertThat(one)
                .isEqualTo(ManagerOptions.DEFAULTS.withListener(listener))
                .isNotEqualTo(ManagerOptions.DEFAULTS);
    }
}

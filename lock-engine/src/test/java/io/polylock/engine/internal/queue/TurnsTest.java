// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.DistantClient;
import io.polylock.engine.internal.RecordingSignalListener;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Several managers compete for one lock, in virtual time. */
class TurnsTest {

    private static final String NAME = "orders/42";
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration MILLISECOND = Duration.ofMillis(1);

    private final VirtualClock clock = new VirtualClock();
    private final MemoryStore store = MemoryStore.on(clock);
    private final List<Client> clients = new ArrayList<>();
    private final List<CompletableFuture<Boolean>> threads = new ArrayList<>();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final List<Duration> waits = Collections.synchronizedList(new ArrayList<>());

    /** A manager of its own, as in another process. */
    private final class Client {

        final DistantClient backend = new DistantClient(store, clock);
        final LockManager manager = LockManager.of(backend, ManagerOptions.DEFAULTS.withClock(clock));
        final DistributedLock lock = manager.lock(NAME);
        final AtomicInteger grants = new AtomicInteger();

        Client() {
            clients.add(this);
        }

        Lease acquire() throws Exception {
            return run(() -> lock.acquire(MINUTE));
        }

        /** Returns when the call has a subscription. */
        CompletableFuture<Lease> startWaiting() {
            CompletableFuture<Lease> call = clock.fork(() -> lock.acquire(MINUTE));
            clock.advance(Duration.ofMillis(20));
            return call;
        }

        /** Starts a thread that holds the lock for a millisecond, again and again. */
        void startWorking(Duration betweenCalls) {
            threads.add(clock.fork(() -> {
                while (!stopped.get()) {
                    long start = clock.nanoTime();
                    lock.run(MINUTE, _ -> {
                        waits.add(Duration.ofNanos(clock.nanoTime() - start));
                        grants.incrementAndGet();
                        clock.pass(MILLISECOND);
                    });
                    clock.pass(betweenCalls);
                }
                return true;
            }));
        }

        void close() throws Exception {
            run(() -> {
                manager.close();
                return true;
            });
        }
    }

    @AfterEach
    void stop() throws Exception {
        stopped.set(true);
        for (CompletableFuture<Boolean> thread : threads) {
            clock.join(thread, MINUTE);
        }
        for (Client client : clients) {
            client.close();
            assertThat(client.backend.subscriptions).hasValue(0);
        }
    }

    private <T> T run(Callable<T> work) throws Exception {
        return clock.join(clock.fork(work), MINUTE);
    }

    /** Subscribes a client that never asks for the lock. */
    private void subscribeFrozenClient() {
        MemoryLockBackend.of(store)
                .feature(ReleaseSignals.class)
                .orElseThrow()
                .watch(new LockName(NAME), new RecordingSignalListener("frozen"), MINUTE);
    }

    @ParameterizedTest
    @CsvSource({"8, 2, 0", "8, 2, 5", "16, 1, 0", "16, 1, 5", "2, 1, 0"})
    void eachManagerGetsItsTurn(int managers, int threadsEach, int millisBetweenCalls) {
        IntStream.range(0, managers).forEach(_ -> new Client());
        for (int i = 0; i < managers * threadsEach; i++) {
            clients.get(i % managers).startWorking(Duration.ofMillis(millisBetweenCalls));
        }
        clock.advance(Duration.ofMillis(100));
        for (Client client : clients) {
            client.grants.set(0);
            client.backend.requests.set(0);
        }
        waits.clear();

        clock.advance(Duration.ofMillis(400));

        LongSummaryStatistics grants =
                clients.stream().mapToLong(client -> client.grants.get()).summaryStatistics();
        assertThat(grants.getMax() - grants.getMin()).as("%s", grants).isLessThanOrEqualTo(threadsEach == 1 ? 1 : 4);
        assertThat(grants.getSum()).isGreaterThan(160);
        assertThat(Collections.max(waits)).isLessThan(Duration.ofMillis(50));
        assertThat(clients.stream()
                        .mapToLong(client -> client.backend.requests.get())
                        .sum())
                .as("requests")
                .isLessThanOrEqualTo(2 * grants.getSum() + 2);
    }

    @Test
    void aSeriesServesAllCallsThatWaitedAtItsStart() throws Exception {
        Lease held = new Client().acquire();
        Client busy = new Client();
        IntStream.range(0, 10).forEach(_ -> busy.startWorking(Duration.ZERO));
        clock.advance(Duration.ofMillis(20));
        CompletableFuture<Lease> other = new Client().startWaiting();

        run(held::release);

        Lease next = clock.join(other, MINUTE);
        assertThat(busy.grants).hasValue(10);
        run(next::release);
    }

    @Test
    void aCallRightAfterAReleaseDoesNotOvertakeTheSignalledManager() throws Exception {
        Client holder = new Client();
        Lease held = holder.acquire();
        CompletableFuture<Lease> other = new Client().startWaiting();

        run(held::release);
        CompletableFuture<Lease> again = holder.startWaiting();

        assertThat(again).isNotDone();
        run(clock.join(other, Duration.ZERO)::release);
        run(clock.join(again, Duration.ofMillis(2))::release);
    }

    @Test
    void anOvertakenManagerKeepsItsPlace() throws Exception {
        Lease held = new Client().acquire();
        CompletableFuture<Lease> first = new Client().startWaiting();
        CompletableFuture<Lease> second = new Client().startWaiting();
        run(held::release);
        Lease overtaking = new Client().acquire();
        clock.advance(Duration.ofMillis(20));

        run(overtaking::release);

        run(clock.join(first, Duration.ofMillis(2))::release);
        run(clock.join(second, Duration.ofMillis(2))::release);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aCallWithLittleTimeAsksAtOnceAfterARelease(int waitMillis) throws Exception {
        Client holder = new Client();
        Lease held = holder.acquire();
        subscribeFrozenClient();
        run(held::release);

        CompletableFuture<Lease> call = clock.fork(() -> holder.lock.acquire(Duration.ofMillis(waitMillis)));

        run(clock.join(call, DistantClient.ONE_WAY.multipliedBy(2))::release);
    }

    @Test
    void aManagerWithoutAWaitingCallPassesItsSignalOn() throws Exception {
        Lease held = new Client().acquire();
        Client idle = new Client();
        CompletableFuture<Lease> first = idle.startWaiting();
        CompletableFuture<Lease> second = new Client().startWaiting();
        run(held::release);
        run(clock.join(first, MINUTE)::release);
        Lease secondLease = clock.join(second, MINUTE);
        CompletableFuture<Lease> third = new Client().startWaiting();
        assertThat(idle.backend.subscriptions).hasValue(1);

        run(secondLease::release);

        run(clock.join(third, Duration.ofMillis(5))::release);
        assertThat(idle.backend.subscriptions).hasValue(0);
    }

    @Test
    void aLongLeaseKeepsNoSubscription() throws Exception {
        Lease held = new Client().acquire();
        Client next = new Client();
        CompletableFuture<Lease> call = next.startWaiting();
        run(held::release);
        Lease lease = clock.join(call, MINUTE);

        clock.advance(Duration.ofMillis(100));

        assertThat(next.backend.subscriptions).hasValue(0);
        run(lease::release);
    }

    @Test
    void aManagerThatIsAloneAgainNeitherPausesNorSubscribes() throws Exception {
        Lease held = new Client().acquire();
        Client alone = new Client();
        alone.startWorking(Duration.ZERO);
        clock.advance(Duration.ofMillis(20));
        run(held::release);
        clock.advance(Duration.ofMillis(5));
        waits.clear();

        clock.advance(Duration.ofMillis(50));

        assertThat(waits).containsOnly(DistantClient.ONE_WAY.multipliedBy(2));
        assertThat(alone.backend.subscriptions).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void eachFrozenManagerDelaysTheNextOneByLessThanHalfASecond(int frozen) throws Exception {
        Lease held = new Client().acquire();
        IntStream.range(0, frozen).forEach(_ -> subscribeFrozenClient());
        CompletableFuture<Lease> call = new Client().startWaiting();

        run(held::release);

        run(clock.join(call, Duration.ofMillis(500L * frozen))::release);
    }

    @Test
    void aFrozenManagerIsSkippedAlthoughTheHolderClosesAfterItsRelease() throws Exception {
        Client holder = new Client();
        Lease held = holder.acquire();
        subscribeFrozenClient();
        CompletableFuture<Lease> call = new Client().startWaiting();

        run(held::release);
        holder.close();

        run(clock.join(call, Duration.ofMillis(500))::release);
    }

    @Test
    void aFrozenManagerIsSkippedAlthoughTheNextCallOfTheHolderIsCancelled() throws Exception {
        Client first = new Client();
        Lease before = first.acquire();
        Client holder = new Client();
        CompletableFuture<Lease> turn = holder.startWaiting();
        subscribeFrozenClient();
        CompletableFuture<Lease> call = new Client().startWaiting();
        run(before::release);
        Lease held = clock.join(turn, MINUTE);
        first.close();

        run(held::release);
        CompletableFuture<Lease> next = holder.lock.acquireAsync(MINUTE);
        clock.advance(Duration.ofMillis(450));
        assertThat(next.cancel(true)).isTrue();

        run(clock.join(call, Duration.ofMillis(400))::release);
    }

    @Test
    void aFrozenManagerIsSkippedAtTheEndOfAMinimumHold() throws Exception {
        Client holder = new Client();
        Lease held = run(() -> holder.lock.withMinHold(Duration.ofSeconds(1)).acquire(MINUTE));
        subscribeFrozenClient();
        CompletableFuture<Lease> call = new Client().startWaiting();

        run(held::release);

        run(clock.join(call, Duration.ofMillis(1_500))::release);
    }

    @Test
    void onlyAReleaseThatWakesAnotherManagerCostsOneMoreRequest() throws Exception {
        Client holder = new Client();
        run(holder.acquire()::release);
        clock.advance(MINUTE);
        assertThat(holder.backend.requests).hasValue(2);

        Lease held = holder.acquire();
        CompletableFuture<Lease> call = new Client().startWaiting();
        run(held::release);
        clock.advance(Duration.ofSeconds(9));

        assertThat(holder.backend.requests).hasValue(2 + 3);
        run(clock.join(call, Duration.ZERO)::release);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "1, 5", "2, 0"})
    void aBusyManagerPausesLongOnlyOnceForAFrozenOne(int threadsOfManager, int millisBetweenCalls) {
        subscribeFrozenClient();
        Client busy = new Client();
        IntStream.range(0, threadsOfManager).forEach(_ -> busy.startWorking(Duration.ofMillis(millisBetweenCalls)));
        clock.advance(Duration.ofMillis(600));
        waits.clear();

        clock.advance(Duration.ofMillis(200));

        assertThat(waits).hasSizeGreaterThan(millisBetweenCalls == 0 ? 100 : 25);
    }

    @Test
    void managersTakeTurnsAgainSoonAfterOneHasMissedItsTurn() {
        ReleaseSignals.Subscription frozen = MemoryLockBackend.of(store)
                .feature(ReleaseSignals.class)
                .orElseThrow()
                .watch(new LockName(NAME), new RecordingSignalListener("frozen"), MINUTE);
        Client first = new Client();
        first.startWorking(Duration.ZERO);
        clock.advance(Duration.ofMillis(550));
        frozen.close();
        Client second = new Client();
        second.startWorking(Duration.ZERO);
        clock.advance(Duration.ofMillis(200));
        first.grants.set(0);
        second.grants.set(0);

        clock.advance(Duration.ofMillis(100));

        assertThat(first.grants.get() - second.grants.get()).isBetween(-1, 1);
    }
}

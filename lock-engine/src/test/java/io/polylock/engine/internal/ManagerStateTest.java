// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerState;
import io.polylock.ManagerState.Held;
import io.polylock.ManagerState.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The description of a manager. */
class ManagerStateTest {

    private static final Duration WAIT = Duration.ofMinutes(1);

    @AutoClose
    private final EngineFixture fixture = new EngineFixture();

    private final LockManager manager = fixture.manager;

    @Test
    void showsTheOldestLeaseAndTheLongestWaitFirstWithoutARequest() {
        DistributedLock bank = manager.lock("bank").withPermits(2);
        Lease oldest = fixture.acquire(manager.lock("z"));
        fixture.clock.advance(Duration.ofSeconds(2));
        List<Lease> permits = List.of(fixture.acquire(bank), fixture.acquire(bank));
        var _ = manager.lock("z").acquireAsync(WAIT);
        fixture.clock.advance(Duration.ofSeconds(1));
        var _ = List.of(manager.lock("z").acquireAsync(WAIT), bank.acquireAsync(WAIT));
        fixture.clock.advance(Duration.ofSeconds(4));
        int requests = fixture.backend.acquires.size();

        ManagerState state = manager.describe();

        assertThat(fixture.backend.acquires).hasSize(requests);
        assertThat(fixture.backend.inspections).hasValue(0);
        assertThat(state.leases())
                .extracting(Held::lockName, lease -> lease.heldFor().toSeconds())
                .containsExactly(tuple("z", 7L), tuple("bank", 5L), tuple("bank", 5L));
        assertThat(state.leases().getFirst().fencingToken()).isEqualTo(oldest.fencingToken());
        assertThat(state.leases()).extracting(Held::permit).containsExactlyInAnyOrder(1, 1, 2);
        assertThat(state.waits())
                .containsExactly(
                        new Waiting("z", 2, Duration.ofSeconds(5)), new Waiting("bank", 1, Duration.ofSeconds(4)));
        assertThat(permits).allMatch(Lease::isHeld);
    }

    @Test
    void aTimeoutOfPermitsHasTheAgeOfTheOldestOwnHolder() {
        DistributedLock bank = manager.lock("bank").withPermits(2);
        Lease oldest = fixture.acquire(bank);
        fixture.clock.advance(Duration.ofSeconds(2));
        Lease newest = fixture.acquire(bank);
        CompletableFuture<Lease> call = bank.acquireAsync(Duration.ofSeconds(1));
        fixture.clock.advance(Duration.ofSeconds(2));

        assertThat(call.exceptionNow()).isInstanceOfSatisfying(LockTimeoutException.class, timeout -> {
            assertThat(timeout.heldFor().orElseThrow().toSeconds()).isEqualTo(3);
            assertThat(timeout.holderLabel()).isPresent();
        });
        assertThat(List.of(oldest, newest)).allMatch(Lease::isHeld);
    }

    @ParameterizedTest
    @ValueSource(strings = {"platform", "virtual"})
    void eachKindOfCallRecordsItsThread(String kind) throws Exception {
        try (LockManager real = LockManager.open("memory:ManagerStateTest-" + kind)) {
            Callable<ManagerState> calls = () -> {
                try (var _ = real.lock("a").acquire(WAIT);
                        var _ = real.lock("b").tryAcquire().orElseThrow();
                        var _ = real.lock("c").acquireAsync(WAIT).get();
                        var _ = real.lock("d").withPermits(2).acquire(WAIT);
                        var _ = real.acquireAll(List.of("e", "f"), WAIT)) {
                    return real.describe();
                }
            };
            FutureTask<ManagerState> state = new FutureTask<>(calls);
            Thread thread = (kind.equals("virtual") ? Thread.ofVirtual() : Thread.ofPlatform())
                    .name("worker")
                    .start(state);

            assertThat(state.get(1, TimeUnit.MINUTES).leases())
                    .hasSize(6)
                    .extracting(Held::thread)
                    .containsOnly("#" + thread.threadId() + " \"worker\"");
            assertThat(real.describe().leases()).isEmpty();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LeaseLostException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.LogCapture;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.integration.RenewableLease;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.BatchRenewal;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What the integrations do with a lease before a commit. */
class RenewableLeaseTest {

    private static final int MAX_BATCH = EngineSettings.DEFAULTS.renewal().maxBatch();

    private final RecordingListener listener = new RecordingListener();

    @AutoClose
    private final EngineFixture engine = new EngineFixture(listener);

    private static List<RenewableLease> acquire(EngineFixture engine, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> (RenewableLease) engine.acquire(engine.manager.lock("orders/" + i)))
                .toList();
    }

    private static List<RenewableLease> renew(List<RenewableLease> leases) {
        return leases.getFirst().renewTogether(leases);
    }

    @Test
    void leasesAreRenewedInAsFewRequestsAsTheStoreAllows() {
        List<RenewableLease> leases = acquire(engine, MAX_BATCH + 2);
        engine.clock.advance(Duration.ofSeconds(1));

        assertThat(renew(leases)).isEmpty();

        assertThat(engine.backend.batches).map(List::size).containsExactly(MAX_BATCH, 2);
        assertThat(leases).map(RenewableLease::remaining).containsOnly(EngineFixture.VALIDITY);
    }

    @Test
    void aStoreWithoutBatchesGetsARequestForEachLease() {
        try (EngineFixture plain = EngineFixture.withoutFeature(BatchRenewal.class)) {
            assertThat(renew(acquire(plain, 3))).isEmpty();

            assertThat(plain.backend.renewals).hasSize(3);
        }
    }

    @Test
    void readersAndWritersShareNoRequest() {
        RenewableLease reader =
                (RenewableLease) engine.acquire(engine.manager.lock("report").withMode(LockMode.READ));
        List<RenewableLease> writers = acquire(engine, 2);

        assertThat(renew(List.of(writers.getFirst(), reader, writers.getLast())))
                .isEmpty();

        assertThat(engine.backend.batches).map(List::size).containsExactly(2);
        assertThat(engine.backend.renewals).hasSize(1);
    }

    @Test
    void onlyTheLeaseThatTheStoreHasForgottenIsLost() {
        List<RenewableLease> leases = acquire(engine, 3);
        engine.store.evict("orders/1");

        assertThat(renew(leases)).isEmpty();

        assertThat(leases).map(RenewableLease::isHeld).containsExactly(true, false, true);
        assertThat(leases.get(1).loss().lossCause()).isEqualTo(LossCause.REVOKED);
    }

    @Test
    void aSilentStoreCostsOneRequestAndNoLease() {
        List<RenewableLease> leases = acquire(engine, MAX_BATCH + 2);
        engine.store.setNetwork(MemoryStore.Network.LOSES_REQUESTS);

        assertThat(renew(leases)).isEmpty();

        engine.store.setNetwork(MemoryStore.Network.UP);
        assertThat(engine.backend.batches).hasSize(1);
        assertThat(leases).allMatch(RenewableLease::isHeld);
    }

    @Test
    void aReleasedLeaseIsNotRenewed() {
        List<RenewableLease> leases = acquire(engine, 1);
        leases.getFirst().close();

        assertThat(renew(leases)).isEmpty();

        assertThat(engine.backend.renewals).isEmpty();
    }

    @Test
    void theLeasesOfAnotherManagerAreReturned() {
        try (EngineFixture other = new EngineFixture()) {
            RenewableLease own = acquire(engine, 1).getFirst();
            RenewableLease foreign = acquire(other, 1).getFirst();

            assertThat(renew(List.of(own, foreign))).containsExactly(foreign);

            assertThat(engine.backend.renewals).hasSize(1);
            assertThat(other.backend.renewals).isEmpty();
        }
    }

    @Test
    void aFailureAfterTheGrantReachesTheListenersAndTheLog() {
        RenewableLease lease = acquire(engine, 1).getFirst();
        Duration waited = Duration.ofSeconds(3);
        try (LogCapture log = new LogCapture()) {
            lease.reportFailure(LockTimeoutException.ofUsedUpWait("orders/0", waited));
            lease.reportFailure(ScriptedBackend.noAnswer());
            lease.reportFailure(new LeaseLostException("orders/0", LossCause.TAKEN));
            engine.clock.advance(Duration.ZERO);

            assertThat(log.messages())
                    .hasSize(3)
                    .allMatch(text -> text.contains("a call that held lock 'orders/0' has failed"));
        }
        assertThat(listener.eventsOf(LockEvent.TimedOut.class))
                .containsExactly(new LockEvent.TimedOut("orders/0", waited));
        assertThat(listener.eventsOf(LockEvent.Failed.class))
                .map(LockEvent.Failed::outcome)
                .containsExactly(Outcome.UNKNOWN, Outcome.REFUSED);
        assertThat(lease.isHeld()).isTrue();
    }
}

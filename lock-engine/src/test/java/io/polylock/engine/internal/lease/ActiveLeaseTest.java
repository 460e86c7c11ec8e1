// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LossCause;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.GarbageCollection;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ActiveLeaseTest {

    private final VirtualClock clock = new VirtualClock();
    private final ScriptedBackend scriptedBackend =
            new ScriptedBackend(MemoryLockBackend.of(MemoryStore.on(clock)), clock);
    private final EngineContext engineContext = EngineFixture.newEngineContext(scriptedBackend, clock);
    private final Validity validity = Validity.startingNow(clock, EngineFixture.TTL, EngineSettings.DEFAULTS);
    private final ActiveLease lease = EngineFixture.lease(engineContext);

    @AfterEach
    void closeWorkers() {
        engineContext.workers().close();
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSED", "MAX_HOLD"})
    void aLateRenewalDoesNotReleaseALeaseThatTheManagerHasEnded(LossCause cause) {
        lease.lose(cause);
        assertThat(lease.renewed(validity)).isFalse();
        clock.advance(Duration.ofMinutes(1));
        assertThat(scriptedBackend.releases).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"CLOSED", "MAX_HOLD"})
    void aLateRenewalReleasesALeaseThatWasLostForAnotherCause(LossCause cause) {
        lease.lose(cause);
        assertThat(lease.renewed(validity)).isFalse();
        clock.advance(Duration.ofMinutes(1));
        assertThat(scriptedBackend.releases).hasSize(2);
    }

    @Test
    void aLeaseIsNotAbandonedWhileItIsReleased() {
        GarbageCollection.assertCollected(new WeakReference<>(LeaseHandle.of(lease)));
        assertThat(lease.isAbandoned()).isTrue();
        AtomicBoolean abandoned = new AtomicBoolean();
        scriptedBackend.onRelease(step -> {
            abandoned.set(lease.isAbandoned());
            return step.get();
        });

        lease.release(lease.context().blockingSender()).join();

        assertThat(scriptedBackend.releases).hasSize(1);
        assertThat(abandoned).isFalse();
    }

    @Test
    void aRenewalThatIsAnsweredAfterTheValidityLosesTheLeaseBeforeItsTimerRuns() {
        clock.advance(EngineFixture.TTL);
        assertThat(lease.renewed(Validity.startingNow(clock, EngineFixture.TTL, EngineSettings.DEFAULTS)))
                .isFalse();
        assertThat(lease.state().phase()).isEqualTo(LeaseState.Phase.LOST);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** What a call reports, its maximum hold, and its lease in a unit test. */
class LockedCallTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT = Application.start(
            Setup.class, "polylock.url=memory:LockedCallTest", "logging.level.io.polylock.spring=debug");

    private final LockManager manager = CONTEXT.getBean(LockManager.class);
    private final Jobs jobs = CONTEXT.getBean(Jobs.class);

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @Import(Jobs.class)
    static class Setup {
        @Bean
        ObservationRegistry observations() {
            return ObservationRegistry.create();
        }
    }

    static class Jobs {
        @Locked(value = "jobs", key = "#id", ifLocked = IfLocked.SKIP)
        public String run(int id) {
            return CurrentLease.get().lockName();
        }

        @Locked(value = "hanging", maxHold = "1s")
        public void hang() {
            Lease lease = CurrentLease.get();
            Eventually.until(PATIENCE, () -> !lease.isHeld());
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void eachWaitIsObservedAndASkippedCallIsLogged(CapturedOutput log) throws Exception {
        List<String> observed = new ArrayList<>();
        CONTEXT.getBean(ObservationRegistry.class).observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return "polylock.wait".equals(context.getName());
            }

            @Override
            public void onStop(Observation.Context context) {
                context.getAllKeyValues().forEach(tag -> observed.add(tag.getKey() + "=" + tag.getValue()));
            }
        });

        assertThat(jobs.run(1)).isEqualTo("jobs/1");
        manager.lock("jobs/2").run(PATIENCE, other -> assertThat(jobs.run(2)).isNull());

        assertThat(observed)
                .containsExactly(
                        "lock=jobs",
                        "lock.names=jobs/1",
                        "outcome=acquired",
                        "lock=jobs",
                        "lock.names=jobs/2",
                        "outcome=skipped");
        assertThat(log).contains("Jobs.run is skipped: lock 'jobs/2'");
    }

    @Test
    void aLeaseIsLostAfterItsMaximumHold() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(jobs::hang)
                .withMessageContaining("MAX_HOLD");
    }

    @Test
    void aUnitTestGivesAMethodItsLease() throws Exception {
        try (Lease lease = manager.lock("unit test").acquire(PATIENCE)) {
            CurrentLease.Scope scope = CurrentLease.use(lease);
            try (scope) {
                assertThat(new Jobs().run(1)).isEqualTo("unit test");
            }

            assertThatIllegalStateException().isThrownBy(CurrentLease::get);
            assertThat(lease.isHeld()).isTrue();
        }
    }
}

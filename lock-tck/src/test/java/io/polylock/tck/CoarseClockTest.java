// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.TestAbortedException;

/** The rules on a store with all features that counts in whole seconds. The suite search does the same on etcd and memcached. */
@Tag("gate")
class CoarseClockTest {

    /** Ends each lock 18 to 19 s late, as a store with a large smallest TTL does. */
    static class Late extends MemoryTckTest {
        @Override
        LockBackend defect(LockBackend correct) {
            return CoarseBackend.of(correct, ttl -> Duration.ofSeconds(ttl.toSeconds() + 19));
        }

        @Override
        protected Duration expiryLag() {
            return Duration.ofSeconds(19);
        }
    }

    /** The smallest TTL hides the mistake from every short lock. */
    static class RoundedDown extends Late {
        @Override
        LockBackend defect(LockBackend correct) {
            return CoarseBackend.of(correct, ttl -> Duration.ofSeconds(Math.max(19, ttl.toSeconds())));
        }
    }

    static class WithoutTtl extends Late {
        @Override
        LockBackend defect(LockBackend correct) {
            return CoarseBackend.of(correct, _ -> Duration.ofDays(365));
        }
    }

    @Test
    void noRuleFailsWithTheLagStated() {
        String[] rules = KitTests.all().map(KitTests::rule).toArray(String[]::new);

        assertThat(RuleRun.all(Late.class, Map.of("polylock.tck.failIfLate", "true"), rules))
                .extracting(run -> run.result().getThrowable().filter(end -> !(end instanceof TestAbortedException)))
                .filteredOn(Optional::isPresent)
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"EXP-1", "REN-1", "ACQ-4"})
    void noLagExcusesALockThatEndsEarlyOrNever(String rule) {
        assertThat(RuleRun.of(RoundedDown.class, rule).failure()).hasMessageContaining("rounded down to seconds");
        assertThat(RuleRun.of(WithoutTtl.class, rule).failure()).hasMessageContaining("still taken");
    }
}

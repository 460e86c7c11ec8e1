// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.LockBackend;
import io.polylock.tck.internal.rules.feature.ReadWriteRules;
import io.polylock.tck.internal.variant.OnEveryKindOfLease;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A backend that implements the methods for readers itself must pass all rules that have readers. */
class ModeBlindBackendTest {

    static class Harness extends MemoryTckTest {
        @Override
        LockBackend defect(LockBackend correct) {
            return new ModeBlindBackend(correct, store);
        }
    }

    static Stream<String> rulesWithReaders() {
        return KitTests.all()
                .filter(test -> test.getDeclaringClass().equals(ReadWriteRules.class)
                        || test.isAnnotationPresent(OnEveryKindOfLease.class))
                .map(KitTests::rule);
    }

    @ParameterizedTest
    @MethodSource("rulesWithReaders")
    void passes(String rule) {
        assertThat(RuleRun.of(Harness.class, rule).result().getThrowable()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"RWL-10", "RWL-11"})
    void skipsTheRulesAboutTheMode(String rule) {
        assertThat(RuleRun.of(Harness.class, rule).failure())
                .isInstanceOf(FeatureAbsentException.class)
                .hasMessage("feature absent: ReadLeases.of");
    }
}

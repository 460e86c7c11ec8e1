// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.polylock.spi.BackendUrl;
import io.polylock.tck.LockBackendTck;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** A rule that did not run counts as failed. */
@Tag("tools")
class ResultCollectorTest {

    static class Disturbed {
        @Test
        @Disabled("later")
        @DisplayName("XXX-1 MUST not be switched off")
        void disabled() {}

        @Test
        @DisplayName("XXX-2 MUST not be assumed away")
        void assumed() {
            assumeTrue(false, "not today");
        }
    }

    static class NeverReached {
        @BeforeAll
        static void fail() {
            throw new IllegalStateException("no ground to stand on");
        }

        @Test
        @DisplayName("XXX-1 MUST be reached")
        void unreached() {}
    }

    @Test
    void aRuleThatIsSwitchedOffOrAssumedAwayHasFailed() {
        assertThat(reasons(run(Disturbed.class)))
                .containsExactlyInAnyOrder(
                        "XXX-1: it was skipped: later",
                        "XXX-2: org.opentest4j.TestAbortedException: Assumption failed: not today");
    }

    @Test
    void theRulesOfAGroupThatCannotBeginHaveFailed() {
        assertThat(reasons(run(NeverReached.class)))
                .containsExactly("XXX-1: java.lang.IllegalStateException: no ground to stand on");
    }

    @Test
    void aRuleThatNeverRanHasFailed() {
        TestPlan plan = plan(LauncherFactory.create(), Disturbed.class);

        assertThat(reasons(collector(plan).results()))
                .containsExactlyInAnyOrder("XXX-1: it did not run", "XXX-2: it did not run");
    }

    static class Repeated {
        @Test
        @DisplayName("XXX-1 MUST be on time")
        void repeated(TestReporter reporter) {
            reporter.publishEntry(LockBackendTck.REPEATED, "it was late");
            reporter.publishEntry("other", "no repetition");
        }
    }

    @Test
    void theResultOfARuleHasItsRepetitions() {
        assertThat(run(Repeated.class)).flatExtracting(RuleResult::repetitions).containsExactly("it was late");
    }

    private static List<RuleResult> run(Class<?> tests) {
        Launcher launcher = LauncherFactory.create();
        TestPlan plan = plan(launcher, tests);
        ResultCollector resultCollector = collector(plan);
        launcher.execute(plan, resultCollector);
        return resultCollector.results();
    }

    private static TestPlan plan(Launcher launcher, Class<?> tests) {
        return launcher.discover(LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(tests))
                .build());
    }

    private static ResultCollector collector(TestPlan plan) {
        return new ResultCollector(
                plan, SecretFilter.of("memory:x", BackendUrl.parse("memory:x")), ProgressListener.NONE);
    }

    private static List<String> reasons(List<RuleResult> results) {
        return results.stream()
                .map(result -> result.rule().id() + ": "
                        + ((RuleOutcome.Failed) result.outcome()).reason().get(0))
                .toList();
    }
}

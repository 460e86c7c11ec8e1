// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The result of one rule on one test harness.
 *
 * @param result what JUnit reported
 * @param repetitions the reason for each repetition
 */
record RuleRun(TestExecutionResult result, List<String> repetitions) {

    static RuleRun of(Class<? extends LockBackendTck> harness, String rule) {
        return all(harness, Map.of(), rule).get(0);
    }

    /** Runs rules one after another on the calling thread. */
    static List<RuleRun> all(
            Class<? extends LockBackendTck> harness, Map<String, String> configuration, String... rules) {
        List<RuleRun> runs = new ArrayList<>();
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(Stream.of(rules)
                        .map(KitTests::test)
                        .map(test -> DiscoverySelectors.selectNestedMethod(
                                List.of(harness), KitTests.groupOf(test), test.getName(), test.getParameterTypes()))
                        .toList())
                .configurationParameter("polylock.tck.summary", "false")
                .configurationParameters(configuration)
                .build();
        LauncherFactory.create().execute(request, new TestExecutionListener() {
            private final List<String> repetitions = new ArrayList<>();

            @Override
            public void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
                Optional.ofNullable(entry.getKeyValuePairs().get(LockBackendTck.REPEATED))
                        .ifPresent(repetitions::add);
            }

            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                if (test.isTest()) {
                    runs.add(new RuleRun(result, List.copyOf(repetitions)));
                    repetitions.clear();
                }
            }
        });
        assertThat(runs).as("rules that ran").hasSameSizeAs(rules);
        return runs;
    }

    Throwable failure() {
        return result.getThrowable()
                .orElseThrow(() -> new AssertionError("the rule passed after the repetitions " + repetitions));
    }
}

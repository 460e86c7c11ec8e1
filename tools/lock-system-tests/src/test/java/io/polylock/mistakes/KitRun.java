// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.tck.internal.harness.RuleId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.platform.engine.CancellationToken;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * A run of the kit up to its first failure, one rule after the other, as in a project without settings.
 *
 * @param passed the ids of the rules that passed
 * @param failure the rule that failed, and its message
 */
record KitRun(List<String> passed, Optional<String> failure) {

    static final String ALL_RULES = ".*";

    /** @param rules a pattern for the ids of the rules */
    static KitRun of(String url, String rules) {
        return of(PlainTck.class, url, rules);
    }

    static KitRun of(Class<? extends PlainTck> harness, String url, String rules) {
        List<String> passed = new CopyOnWriteArrayList<>();
        List<String> failures = new CopyOnWriteArrayList<>();
        CancellationToken stop = CancellationToken.create();
        PostDiscoveryFilter selected = test -> FilterResult.includedIf(
                !test.isTest() || RuleId.in(test.getDisplayName()).matches(rules));
        TestExecutionListener listener = new TestExecutionListener() {
            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                if (result.getStatus() == TestExecutionResult.Status.FAILED) {
                    failures.add(RuleId.in(test.getDisplayName()) + ": "
                            + result.getThrowable().orElseThrow().getMessage());
                    stop.cancel();
                } else if (test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
                    passed.add(RuleId.in(test.getDisplayName()));
                }
            }
        };
        LauncherFactory.create()
                .execute(LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectClass(harness))
                        .filters(selected, TagFilter.excludeTags("twenty-jvms"))
                        .enableImplicitConfigurationParameters(false)
                        .configurationParameter(PlainTck.URL_PARAMETER, url)
                        .configurationParameter("polylock.tck.summary", "false")
                        .forExecution()
                        .cancellationToken(stop)
                        .listeners(listener)
                        .build());
        return new KitRun(List.copyOf(passed), failures.stream().findFirst());
    }

    boolean failedWith(String hint) {
        return failure.filter(text -> text.contains(hint)).isPresent();
    }

    @Override
    public String toString() {
        return failure.orElse(passed.size() + " rules passed");
    }
}

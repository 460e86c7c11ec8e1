// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import io.polylock.tck.LockBackendTck;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.junit.jupiter.engine.JupiterTestEngine;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the tests of the kit in this JVM. Ignores JUnit engines, listeners and settings on the class path. */
final class RuleRunner {

    /** Ends a test whose backend never returns. All rules need much less. */
    private static final Duration LONGEST_RULE = Duration.ofMinutes(3);

    /** The number of expiries for which one rule may wait. */
    private static final int MOST_EXPIRIES = 30;

    /** Few, because others may be using the store. */
    private static final String RULES_AT_A_TIME = "4";

    private static final LauncherConfig CONFIG = LauncherConfig.builder()
            .enableLauncherSessionListenerAutoRegistration(false)
            .enableLauncherDiscoveryListenerAutoRegistration(false)
            .enableTestExecutionListenerAutoRegistration(false)
            .enablePostDiscoveryFilterAutoRegistration(false)
            .enableTestEngineAutoRegistration(false)
            .addTestEngines(new JupiterTestEngine())
            .build();

    private final Class<? extends LockBackendTck> harness;
    private final Optional<CommandTck.Subject> store;
    private final double slowness;

    /**
     * Creates a runner for one test harness.
     *
     * @param store the store for a {@link CommandTck}; empty for a harness that has its own
     * @param slowness the factor for the time that a rule may take
     */
    RuleRunner(Class<? extends LockBackendTck> harness, Optional<CommandTck.Subject> store, double slowness) {
        this.harness = harness;
        this.store = store;
        this.slowness = slowness;
    }

    /** A result for each rule, in any order, and the guarantees that the backend lacks by the statements about its store. */
    record Run(List<RuleResult> results, List<String> lacks) {}

    /**
     * Runs the selected rules.
     *
     * @throws IllegalArgumentException if a selected rule does not exist
     */
    Run run(RuleSelection selection, ProgressListener progress) {
        try (LauncherSession session = LauncherFactory.openSession(CONFIG)) {
            store.ifPresent(given -> StoreParameterResolver.put(session, given));
            TestPlan everything = session.getLauncher().discover(request(RuleSelection.ALL));
            requireKnown(selection, rules(everything));
            TestPlan plan = session.getLauncher().discover(request(selection));
            progress.begin(rules(plan).size());
            SecretFilter secrets =
                    store.map(subject -> subject.store().secrets()).orElse(SecretFilter.WITHOUT_URL);
            ResultCollector resultCollector = new ResultCollector(plan, secrets, progress);
            runOnOwnThread(() -> session.getLauncher().execute(plan, resultCollector));
            progress.end();
            return new Run(resultCollector.results(), resultCollector.lacks());
        }
    }

    /** Uses a new thread, because JUnit refuses a parallel run inside a thread of another JUnit run. */
    private static void runOnOwnThread(Runnable rules) {
        FutureTask<Void> run = new FutureTask<>(rules, null);
        new Thread(run, "tck-run").start();
        try {
            run.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("JUnit could not run the rules", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the rules ran", e);
        }
    }

    private LauncherDiscoveryRequest request(RuleSelection selection) {
        DiscoverySelector kit = DiscoverySelectors.selectClass(harness);
        PostDiscoveryFilter chosen = test ->
                FilterResult.includedIf(!test.isTest() || selection.includes(Rule.of(test.getDisplayName(), "")));
        // The lag of a test class is unknown here, so it counts as the longest.
        Duration lag = store.map(subject -> subject.statements().expiryLag).orElse(Statements.LONGEST_LAG);
        String longest = Math.round(LONGEST_RULE.toSeconds() * slowness) + MOST_EXPIRIES * lag.toSeconds() + " s";
        return LauncherDiscoveryRequestBuilder.request()
                .selectors(kit)
                .filters(chosen)
                .enableImplicitConfigurationParameters(false)
                .configurationParameter("polylock.tck.summary", "false") // the report has one
                .configurationParameter("junit.jupiter.execution.timeout.default", longest)
                .configurationParameter("junit.jupiter.execution.timeout.thread.mode.default", "separate_thread")
                .configurationParameter("junit.jupiter.execution.parallel.enabled", "true")
                .configurationParameter(
                        "junit.jupiter.execution.parallel.config.executor-service", "worker_thread_pool")
                .configurationParameter("junit.jupiter.execution.parallel.config.strategy", "fixed")
                .configurationParameter("junit.jupiter.execution.parallel.config.fixed.parallelism", RULES_AT_A_TIME)
                .build();
    }

    /** The rules of a plan. */
    private static List<Rule> rules(TestPlan plan) {
        return tests(plan).stream().map(test -> rule(plan, test)).toList();
    }

    static List<TestIdentifier> tests(TestPlan plan) {
        return plan.getRoots().stream()
                .flatMap(root -> plan.getDescendants(root).stream())
                .filter(TestIdentifier::isTest)
                .toList();
    }

    static Rule rule(TestPlan plan, TestIdentifier test) {
        Optional<TestIdentifier> group = plan.getParent(test);
        return Rule.of(
                test.getDisplayName(), group.map(TestIdentifier::getDisplayName).orElse(""));
    }

    private static void requireKnown(RuleSelection selection, List<Rule> rules) {
        List<String> unknown = selection.unknownParts(rules);
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException("there is no rule " + String.join(", ", unknown) + "; groups: "
                    + rules.stream()
                            .map(rule -> rule.id().replaceFirst("-[0-9]+$", ""))
                            .collect(Collectors.toCollection(TreeSet::new))
                            .stream()
                            .collect(Collectors.joining(", ")));
        }
    }
}

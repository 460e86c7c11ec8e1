// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import io.polylock.tck.FeatureAbsentException;
import io.polylock.tck.LockBackendTck;
import io.polylock.tck.NotVerifiedException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestExecutionResult.Status;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Collects the results of the tests of a plan. A rule that did not run to its end counts as failed, unless the test kit
 * itself skipped it.
 */
final class ResultCollector implements TestExecutionListener {

    private final TestPlan plan;
    private final SecretFilter secrets;
    private final ProgressListener progress;
    private final Map<String, Long> startedNanos = new ConcurrentHashMap<>();
    private final Map<String, List<String>> repetitions = new ConcurrentHashMap<>();
    private final List<String> lacks = new CopyOnWriteArrayList<>();
    private final Map<String, RuleResult> results = new ConcurrentHashMap<>();

    ResultCollector(TestPlan plan, SecretFilter secrets, ProgressListener progress) {
        this.plan = plan;
        this.secrets = secrets;
        this.progress = progress;
    }

    /** One result for each rule of the plan. */
    List<RuleResult> results() {
        return RuleRunner.tests(plan).stream()
                .map(test -> results.getOrDefault(test.getUniqueId(), result(test, failed("it did not run"))))
                .toList();
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        startedNanos.put(test.getUniqueId(), System.nanoTime());
        if (test.isTest()) {
            progress.started(RuleRunner.rule(plan, test));
        }
    }

    @Override
    public void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
        Optional.ofNullable(entry.getKeyValuePairs().get(LockBackendTck.REPEATED))
                .ifPresent(repetitions(test)::add);
        Optional.ofNullable(entry.getKeyValuePairs().get(LockBackendTck.LACKS)).ifPresent(lacks::add);
    }

    List<String> lacks() {
        return List.copyOf(lacks);
    }

    private List<String> repetitions(TestIdentifier test) {
        return repetitions.computeIfAbsent(test.getUniqueId(), id -> new CopyOnWriteArrayList<>());
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        addAll(test, failed("it was skipped: " + reason));
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult execution) {
        if (test.isTest() || execution.getStatus() != Status.SUCCESSFUL) {
            addAll(test, outcome(execution));
        }
    }

    private RuleOutcome outcome(TestExecutionResult execution) {
        if (execution.getStatus() == Status.SUCCESSFUL) {
            return new RuleOutcome.Passed();
        }
        Optional<Throwable> thrown = execution.getThrowable();
        if (execution.getStatus() == Status.ABORTED) {
            if (thrown.orElse(null) instanceof NotVerifiedException missing) {
                return new RuleOutcome.NotVerified(missing.hook());
            }
            if (thrown.orElse(null) instanceof FeatureAbsentException absent) {
                return new RuleOutcome.FeatureAbsent(absent.feature());
            }
        }
        return thrown.map(failure -> FailureFormatter.failed(failure, secrets))
                .orElseGet(() -> failed("it failed without an exception"));
    }

    /** Adds the outcome of a test, or of all tests of a group if the group could not start. */
    private void addAll(TestIdentifier identifier, RuleOutcome outcome) {
        if (identifier.isTest()) {
            add(identifier, outcome);
        } else {
            plan.getDescendants(identifier).stream()
                    .filter(TestIdentifier::isTest)
                    .forEach(test -> add(test, outcome));
        }
    }

    private void add(TestIdentifier test, RuleOutcome outcome) {
        RuleResult result = result(test, outcome);
        results.put(test.getUniqueId(), result);
        progress.finished(result);
    }

    private RuleResult result(TestIdentifier test, RuleOutcome outcome) {
        long now = System.nanoTime();
        long started = startedNanos.getOrDefault(test.getUniqueId(), now);
        return new RuleResult(RuleRunner.rule(plan, test), outcome, repetitions(test), Duration.ofNanos(now - started));
    }

    private static RuleOutcome.Failed failed(String reason) {
        return new RuleOutcome.Failed(List.of(reason), List.of());
    }
}

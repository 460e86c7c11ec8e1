// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.tck.FeatureAbsentException;
import io.polylock.tck.NotVerifiedException;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;

/**
 * Prints the results of one test harness after its last rule, because JUnit counts absent features and rules that were not verified
 * alike as skipped. It does not use the log, which many builds turn off. Thread-safe.
 */
public final class RunSummary implements BeforeAllCallback, TestWatcher, AfterAllCallback {

    /** The configuration parameter that turns the summary off if it is {@code false}. */
    private static final String ENABLED = "polylock.tck.summary";

    /** The id of the test harness. JUnit calls this extension for each of its groups of rules too. */
    @GuardedBy("this")
    private Optional<String> harness = Optional.empty();

    @GuardedBy("this")
    private int passed;

    @GuardedBy("this")
    private final Set<String> failed = new TreeSet<>(RuleId.ORDER);

    @GuardedBy("this")
    private final Map<String, Set<String>> byAbsentFeature = new TreeMap<>();

    @GuardedBy("this")
    private final Map<String, Set<String>> unverifiedByNeed = new TreeMap<>();

    @Override
    public synchronized void beforeAll(ExtensionContext context) {
        harness = harness.or(() -> Optional.of(context.getUniqueId()));
    }

    @Override
    public synchronized void testSuccessful(ExtensionContext test) {
        if (ruleOf(test).isPresent()) {
            passed++;
        }
    }

    @Override
    public synchronized void testFailed(ExtensionContext test, @Nullable Throwable cause) {
        ruleOf(test).ifPresent(failed::add);
    }

    @Override
    public synchronized void testAborted(ExtensionContext test, @Nullable Throwable cause) {
        if (cause instanceof FeatureAbsentException absent) {
            add(byAbsentFeature, absent.feature(), test);
        } else if (cause instanceof NotVerifiedException unverified) {
            String hook = HarnessCapability.hookFor(unverified)
                    .map(method -> " [" + method + "]")
                    .orElse("");
            add(unverifiedByNeed, unverified.hook() + hook, test);
        } else {
            add(unverifiedByNeed, "what the message of each skipped test names", test);
        }
    }

    private static void add(Map<String, Set<String>> groups, String group, ExtensionContext test) {
        ruleOf(test)
                .ifPresent(rule -> groups.computeIfAbsent(group, _ -> new TreeSet<>(RuleId.ORDER))
                        .add(rule));
    }

    /** Empty for a further test of the harness. */
    private static Optional<String> ruleOf(ExtensionContext test) {
        return Optional.of(RuleId.in(test.getDisplayName())).filter(id -> id.matches("[A-Z]{3}-[0-9]+"));
    }

    @Override
    public synchronized void afterAll(ExtensionContext context) {
        if (harness.equals(Optional.of(context.getUniqueId()))
                && context.getConfigurationParameter(ENABLED, Boolean::parseBoolean)
                        .orElse(true)) {
            System.out.print(text(context.getDisplayName())
                    + StoreLimits.recordedFor(context)
                            .flatMap(StoreLimits::lackingGuarantees)
                            .map(guarantee -> "  lacks " + guarantee + "\n")
                            .collect(Collectors.joining()));
        }
    }

    private synchronized String text(String name) {
        StringBuilder text = new StringBuilder("Polylock test kit on " + name + ": " + passed + " passed, "
                + failed.size() + " failed, " + count(unverifiedByNeed) + " not verified, " + count(byAbsentFeature)
                + " about absent features\n");
        if (!failed.isEmpty()) {
            text.append("  failed: " + String.join(", ", failed) + "\n");
        }
        if (!byAbsentFeature.isEmpty()) {
            text.append("  absent features: " + String.join(", ", byAbsentFeature.keySet()) + "\n");
        }
        unverifiedByNeed.forEach((need, rules) ->
                text.append("  not verified: " + String.join(", ", rules) + "\n    missing: " + need + "\n"));
        return text.toString();
    }

    private static int count(Map<String, Set<String>> groups) {
        return groups.values().stream().mapToInt(Collection::size).sum();
    }
}

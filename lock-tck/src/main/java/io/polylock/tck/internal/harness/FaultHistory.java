// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The faults that rules have injected into the store of one test harness. A failure names them, because a store that was not healed
 * completely makes a correct backend fail a later rule. Thread-safe.
 */
public final class FaultHistory {

    /** The rules that injected each fault, with the latest fault last. */
    @GuardedBy("this")
    private final Map<String, Set<String>> rulesByFault = new LinkedHashMap<>();

    /** Returns the history that a rule shares with all other rules of its test harness. */
    public static FaultHistory of(ExtensionContext rule) {
        ExtensionContext.Store store = harnessOf(rule).getStore(ExtensionContext.Namespace.create(FaultHistory.class));
        return store.computeIfAbsent(FaultHistory.class, _ -> new FaultHistory(), FaultHistory.class);
    }

    /** Returns the context of the test class, whose store lasts for the whole run. */
    public static ExtensionContext harnessOf(ExtensionContext rule) {
        return rule.getParent().flatMap(ExtensionContext::getParent).orElseThrow();
    }

    public synchronized void add(String fault, String rule) {
        Set<String> rules = Objects.requireNonNullElseGet(rulesByFault.remove(fault), LinkedHashSet::new);
        rules.add(rule);
        rulesByFault.put(fault, rules);
    }

    /** Returns one line for each fault; empty if there was none. */
    public synchronized Optional<String> describe() {
        StringBuilder text = new StringBuilder("faults that were injected before this failure, the latest last:");
        rulesByFault.forEach((fault, rules) -> text.append("\n  " + fault + " by " + String.join(", ", rules)));
        return rulesByFault.isEmpty() ? Optional.empty() : Optional.of(text.toString());
    }
}

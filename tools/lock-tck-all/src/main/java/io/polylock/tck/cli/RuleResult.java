// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.time.Duration;
import java.util.List;

/**
 * The result of one rule.
 *
 * @param rule the rule
 * @param outcome the outcome
 * @param repetitions the reason for each repetition, without secrets
 * @param took the duration of its test
 */
record RuleResult(Rule rule, RuleOutcome outcome, List<String> repetitions, Duration took) {

    RuleResult {
        repetitions = List.copyOf(repetitions);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.util.List;
import java.util.stream.Stream;

/** The outcome of a rule. */
sealed interface RuleOutcome {

    /** The kinds of outcomes, in the order of the report. */
    enum Kind {
        PASSED("passed"),
        FAILED("failed"),
        NOT_VERIFIED("not verified"),
        FEATURE_ABSENT("feature absent");

        private final String words;

        Kind(String words) {
            this.words = words;
        }

        @Override
        public String toString() {
            return words;
        }
    }

    Kind kind();

    /** Names what was missing for a rule that neither passed nor failed. Empty for the others. */
    default String missing() {
        return "";
    }

    /** The backend follows the rule. */
    record Passed() implements RuleOutcome {
        @Override
        public Kind kind() {
            return Kind.PASSED;
        }
    }

    /**
     * The backend breaks the rule.
     *
     * @param reason the lines of the message, without secrets
     * @param trace the relevant lines of the stack trace
     */
    record Failed(List<String> reason, List<String> trace) implements RuleOutcome {

        public Failed {
            reason = List.copyOf(reason);
            trace = List.copyOf(trace);
        }

        @Override
        public Kind kind() {
            return Kind.FAILED;
        }

        /** The reason and the trace, as shown in the report. */
        List<String> lines() {
            return Stream.concat(reason.stream(), trace.stream().map(frame -> "    at " + frame))
                    .toList();
        }
    }

    /**
     * The rule needs a fault that cannot be caused through a URL, or its observations came too late.
     *
     * @param hook what the rule needs
     */
    record NotVerified(String hook) implements RuleOutcome {
        @Override
        public Kind kind() {
            return Kind.NOT_VERIFIED;
        }

        @Override
        public String missing() {
            return "needs " + hook;
        }
    }

    /**
     * The rule is about a feature that the backend does not have.
     *
     * @param feature the name of the feature
     */
    record FeatureAbsent(String feature) implements RuleOutcome {
        @Override
        public Kind kind() {
            return Kind.FEATURE_ABSENT;
        }

        @Override
        public String missing() {
            return feature;
        }
    }
}

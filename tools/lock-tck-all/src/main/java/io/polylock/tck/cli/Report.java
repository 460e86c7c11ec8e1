// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The results of a run. Immutable.
 *
 * @param subject the tested backend and store
 * @param results the results, in the order of the report
 * @param lacks the guarantees that the backend lacks by the statements about its store
 * @param took the duration of the run
 */
record Report(Subject subject, List<RuleResult> results, List<String> lacks, Duration took) {

    /** The heading of every report. */
    static final String TITLE = "Conformance to the Polylock specification";

    private static final Map<RuleOutcome.Kind, String> MEANINGS = Map.of(
            RuleOutcome.Kind.NOT_VERIFIED,
            "it is unknown whether the backend follows the rule. A test"
                    + " class of your own can cause more faults than a URL, and --slow helps if answers came too late.",
            RuleOutcome.Kind.FEATURE_ABSENT,
            "the rule is about a feature that the backend does not declare.");

    /** The rules about mutual exclusion, expiry and the owner check. */
    private static final Pattern BASIC = Pattern.compile("ACQ-(1|12)|EXC-.*|EXP-[123]|REL-(2|9|10)|REN-[1238]");

    /** The rules that check the same while messages are late or lost. */
    private static final Pattern WITH_FAULTS = Pattern.compile("WAY-(1|5|6|15|16|17|18)");

    private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss 'UTC'", Locale.ROOT);

    Report {
        results = List.copyOf(results);
        lacks = List.copyOf(lacks);
    }

    /**
     * The tested backend and store.
     *
     * @param url the URL without secrets, or the test harness
     * @param scheme its scheme; empty if unknown
     * @param backend the class of the backend; empty if unknown
     * @param specification the version of the specification
     * @param rules the selected rules
     * @param started the start of the run
     */
    record Subject(
            String url,
            String scheme,
            String backend,
            String specification,
            RuleSelection rules,
            OffsetDateTime started) {

        /** The facts for the head of the report, by name, in order. */
        Map<String, String> facts() {
            Map<String, String> facts = new LinkedHashMap<>();
            facts.put("Store", url);
            facts.put("Scheme", scheme);
            facts.put("Backend", backend);
            facts.put("Spec", "version " + specification);
            facts.put("Rules", rules.toString());
            facts.put("Date", DATE.format(started));
            facts.put("Polylock", TckCommand.Version.text());
            facts.put("JVM", System.getProperty("java.vm.name") + " " + Runtime.version());
            facts.values().removeIf(String::isEmpty);
            return facts;
        }
    }

    /** The number of rules with this outcome. */
    int count(RuleOutcome.Kind kind) {
        return (int) results.stream()
                .filter(result -> result.outcome().kind() == kind)
                .count();
    }

    /** Returns true if no rule failed, at least one passed, and no basic rule is open. A URL may be unable to verify the others. */
    boolean passes() {
        return count(RuleOutcome.Kind.FAILED) == 0
                && count(RuleOutcome.Kind.PASSED) > 0
                && unverified(BASIC).isEmpty();
    }

    boolean conforms() {
        return passes() && unverified(WITH_FAULTS).isEmpty();
    }

    private List<String> unverified(Pattern rules) {
        return results.stream()
                .filter(result -> result.outcome().kind() == RuleOutcome.Kind.NOT_VERIFIED)
                .map(result -> result.rule().id())
                .filter(rules.asMatchPredicate())
                .toList();
    }

    /** The conclusion in one sentence, with the number of rules that were not verified. */
    String verdict() {
        String scope = subject.rules().isAll() ? "" : " in the rules that ran";
        int failed = count(RuleOutcome.Kind.FAILED);
        int passed = count(RuleOutcome.Kind.PASSED);
        int open = count(RuleOutcome.Kind.NOT_VERIFIED);
        String notVerified = open == 0 ? "" : ", and " + open + (open == 1 ? " was" : " were") + " not verified";
        if (failed > 0) {
            return "Does not conform" + scope + ": " + rules(failed) + " failed" + notVerified + ".";
        }
        if (passed == 0) {
            return "Does not conform: no rule was verified.";
        }
        if (!conforms()) {
            return "No rule failed, but the run could not verify mutual exclusion, expiry and the owner check"
                    + (passes() ? " while connections fail: " : " in full: ")
                    + String.join(", ", unverified(passes() ? WITH_FAULTS : BASIC)) + ".";
        }
        return "Conforms" + scope + (lacks.isEmpty() ? "" : " within the stated limits")
                + (open == 0
                        ? "."
                        : ", as far as it was verified: " + passed + " of " + rules(results.size()) + " passed"
                                + notVerified + ".");
    }

    private static String rules(int number) {
        return number + (number == 1 ? " rule" : " rules");
    }

    /** The counts for the report, by name, in order. */
    Map<String, String> summary() {
        Map<String, String> summary = new LinkedHashMap<>();
        summary.put("rules", Integer.toString(results.size()));
        for (RuleOutcome.Kind kind : RuleOutcome.Kind.values()) {
            summary.put(kind.toString(), Integer.toString(count(kind)));
        }
        summary.put("time", seconds(took));
        return summary;
    }

    /** The rules that were not verified by what they need, explanations of the outcomes, and the reasons for all repetitions. */
    Map<String, String> notes() {
        Map<String, String> notes = new LinkedHashMap<>();
        for (String guarantee : lacks) {
            String[] parts = guarantee.split(": ", 2);
            notes.put("lacks " + parts[0], parts[1] + ".");
        }
        for (RuleResult result : results) {
            if (result.outcome() instanceof RuleOutcome.NotVerified open) {
                notes.merge(open.missing(), result.rule().id(), (earlier, id) -> earlier + ", " + id);
            }
        }
        for (RuleOutcome.Kind kind : RuleOutcome.Kind.values()) {
            if (MEANINGS.containsKey(kind) && count(kind) > 0) {
                notes.put(kind.toString(), MEANINGS.get(kind));
            }
        }
        for (RuleResult result : results) {
            int times = result.repetitions().size();
            if (times > 0) {
                notes.put(
                        "repeated " + result.rule().id(),
                        (times == 1 ? "once" : times + " times") + ", because "
                                + result.repetitions().stream().distinct().collect(Collectors.joining("; ")) + ".");
            }
        }
        return notes;
    }

    /** The failed rules, in the order of the report. */
    Map<Rule, RuleOutcome.Failed> failures() {
        Map<Rule, RuleOutcome.Failed> failures = new LinkedHashMap<>();
        for (RuleResult result : results) {
            if (result.outcome() instanceof RuleOutcome.Failed failed) {
                failures.put(result.rule(), failed);
            }
        }
        return failures;
    }

    /** The results by the heading of their group. */
    Map<String, List<RuleResult>> groups() {
        return results.stream()
                .collect(Collectors.groupingBy(
                        result -> result.rule().group(), LinkedHashMap::new, Collectors.toList()));
    }

    static String seconds(Duration duration) {
        return String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1e3);
    }
}

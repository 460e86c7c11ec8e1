// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Help;

/** Texts of the backend appear in a report without any effect of their markup. */
@Tag("tools")
class ReportsTest {

    private static final String NASTY = "<b>|`*_[x](y)</b>&amp;";

    private final Specification specification = Specification.bundled();

    @Test
    void markdownShowsEveryMarkAsItIs() {
        String report = new MarkdownReport(specification).of(report(NASTY, List.of("a ```` b", "</pre>")));

        assertThat(report.lines())
                .contains("| ACQ-1 | failed | \\<b\\>\\|\\`\\*\\_\\[x\\](y)\\</b\\>\\&amp; |")
                .containsSequence("`````text", "a ```` b", "</pre>", "`````");
    }

    @Test
    void htmlShowsEveryMarkAsItIsAndNeedsNothingElse() {
        String report = new HtmlReport(specification).of(report(NASTY, List.of("</pre><script>x</script>")));

        assertThat(report)
                .startsWith("<!DOCTYPE html>")
                .contains("&lt;b&gt;|`*_[x](y)&lt;/b&gt;&amp;amp;", "&lt;/pre&gt;&lt;script&gt;x&lt;/script&gt;")
                .contains("prefers-color-scheme: dark")
                .doesNotContain("<script", "<link", "<img", "src=", "href=", "url(", "@import");
    }

    @Test
    void theFailedRulesComeFirstWithTheirIntent() {
        String intent = "Otherwise two owners hold the lock at the same time.";

        assertThat(new MarkdownReport(specification).of(report("x", List.of("y"))))
                .containsSubsequence("Does not conform: 1 rule failed.", "## Failed", intent, "## All rules");
        assertThat(new HtmlReport(specification).of(report("x", List.of("y"))))
                .containsSubsequence("Does not conform: 1 rule failed.", ">Failed<", intent, ">All rules<");
    }

    @Test
    void everyReportSaysWhatAnOutcomeMeansThatIsNeitherPassedNorFailed() {
        String meaning = "the rule is about a feature that the backend does not declare.";
        Report absent = report("x", new RuleOutcome.FeatureAbsent("Fencing"));
        Report failed = report("x", List.of("y"));

        assertThat(text(absent, 80)).contains("\nfeature absent: " + meaning);
        assertThat(new MarkdownReport(specification).of(absent)).contains("**feature absent**: " + meaning);
        assertThat(new HtmlReport(specification).of(absent)).contains("<b>feature absent</b>: " + meaning);
        assertThat(text(failed, 80)).doesNotContain("feature absent: the", "not verified: it");
    }

    @Test
    void aSentenceThatIsTooLongForTheScreenGoesOnBelowItsBeginning() {
        Report report =
                report("MUST " + "say more ".repeat(10) + "than fits", new RuleOutcome.FeatureAbsent("Fencing"));

        assertThat(text(report, 70).lines())
                .filteredOn(line -> line.contains("say more") || line.contains("[Fencing]"))
                .hasSizeGreaterThan(1)
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(70))
                .satisfies(lines -> assertThat(lines.get(1)).startsWith(" ".repeat(26)));
        assertThat(text(report, 1_000)).contains("say more than fits [Fencing]\n");
    }

    private String text(Report report, int width) {
        StringWriter out = new StringWriter();
        new TextReport(specification, Help.defaultColorScheme(Help.Ansi.OFF), width)
                .print(report, new PrintWriter(out));
        return out.toString();
    }

    @Test
    void everyReportSaysHowManyRulesWereNotVerifiedAndOfWhichVersion() {
        Report open = new Report(
                report("x", new RuleOutcome.Passed()).subject(),
                List.of(
                        result(new RuleOutcome.Passed()),
                        result(new RuleOutcome.Passed()),
                        result(new RuleOutcome.NotVerified("a pause")),
                        result(new RuleOutcome.NotVerified("a pause")),
                        result(new RuleOutcome.FeatureAbsent("Fencing"))),
                List.of(),
                Duration.ofSeconds(1));
        String verdict = "Conforms, as far as it was verified: 2 of 5 rules passed, and 2 were not verified.";

        assertThat(text(open, 80)).endsWith("\n" + verdict + "\n").contains("  Spec      version 1\n");
        assertThat(new MarkdownReport(specification).of(open)).contains("**" + verdict + "**", "| Spec | version 1 |");
        assertThat(new HtmlReport(specification).of(open)).contains(">" + verdict + "<", "<dd>version 1</dd>");
    }

    @Test
    void aRunThatCouldNotVerifyTheEssentialsDoesNotConform() {
        for (String rule : List.of("EXC-2", "EXP-1", "REL-2", "WAY-15")) {
            Report open = new Report(
                    report("x", new RuleOutcome.Passed()).subject(),
                    List.of(result(new RuleOutcome.Passed()), result(rule, new RuleOutcome.NotVerified("a proxy"))),
                    List.of(),
                    Duration.ofSeconds(1));

            assertThat(open.verdict())
                    .startsWith("No rule failed, but the run could not verify")
                    .endsWith(rule + ".");
            assertThat(open.passes()).as(rule).isEqualTo(rule.startsWith("WAY"));
        }
    }

    @Test
    void everyReportSaysWhichRulesWereRepeatedAndWhy() {
        RuleResult twice = new RuleResult(
                new Rule("HON-3", "x", "Validity"),
                new RuleOutcome.Passed(),
                List.of("a was late", "b was late"),
                Duration.ofMillis(1));
        Report report = new Report(
                report("x", new RuleOutcome.Passed()).subject(),
                List.of(result(new RuleOutcome.Passed()), twice),
                List.of(),
                Duration.ofSeconds(1));
        String why = ": 2 times, because a was late; b was late.";

        assertThat(text(report, 80)).contains("\nrepeated HON-3" + why).doesNotContain("repeated ACQ-1");
        assertThat(new MarkdownReport(specification).of(report)).contains("**repeated HON-3**" + why);
        assertThat(new HtmlReport(specification).of(report)).contains("<b>repeated HON-3</b>" + why);
    }

    private static RuleResult result(RuleOutcome outcome) {
        return result("STO-4", outcome);
    }

    private static RuleResult result(String rule, RuleOutcome outcome) {
        return new RuleResult(new Rule(rule, "x", "Acquiring"), outcome, List.of(), Duration.ofMillis(1));
    }

    private static Report report(String sentence, List<String> reason) {
        return report(sentence, new RuleOutcome.Failed(reason, List.of()));
    }

    private static Report report(String sentence, RuleOutcome outcome) {
        return new Report(
                new Report.Subject(
                        "memory:x",
                        "memory",
                        "x.Y",
                        "1",
                        RuleSelection.ALL,
                        OffsetDateTime.parse("2026-01-02T03:04:05Z")),
                List.of(new RuleResult(
                        new Rule("ACQ-1", sentence, "Acquiring"), outcome, List.of(), Duration.ofMillis(1))),
                List.of(),
                Duration.ofSeconds(1));
    }
}

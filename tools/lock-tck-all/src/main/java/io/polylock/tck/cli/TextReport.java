// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Help.Ansi.IStyle;
import picocli.CommandLine.Help.Ansi.Style;
import picocli.CommandLine.Help.Ansi.Text;
import picocli.CommandLine.Help.ColorScheme;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.Column.Overflow;
import picocli.CommandLine.Help.TextTable;

/** Prints the report on a terminal. The conclusion comes last, because the end of the output is visible. */
final class TextReport {

    /** The widths of the first columns, with the blanks after them. */
    private static final int OUTCOME = 18;

    private static final int ID = 8;
    private static final int NARROWEST = 60;

    private final Specification specification;
    private final ColorScheme colours;
    private final int width;

    /**
     * Creates a report.
     *
     * @param width the width of a line; a longer text continues on the next line, indented
     */
    TextReport(Specification specification, ColorScheme colours, int width) {
        this.specification = specification;
        this.colours = colours;
        this.width = Math.max(width, NARROWEST);
    }

    void print(Report report, PrintWriter out) {
        out.println(styled(Report.TITLE, Style.bold));
        out.println();
        report.subject().facts().forEach((name, value) -> out.printf("  %-9s %s%n", name, value));
        report.groups().forEach((group, results) -> {
            out.println();
            out.println(styled(group, Style.bold));
            out.print(table(results));
        });
        report.failures().forEach((rule, failed) -> print(rule, failed, out));
        out.println();
        report.notes().forEach((name, meaning) -> out.println(name + ": " + meaning));
        out.println(summary(report));
        out.println(styled(
                report.verdict(),
                Style.bold,
                report.conforms() ? Style.fg_green : report.passes() ? Style.fg_yellow : Style.fg_red));
        out.flush();
    }

    private TextTable table(List<RuleResult> results) {
        TextTable table = TextTable.forColumns(
                colours,
                new Column(OUTCOME, 2, Overflow.TRUNCATE),
                new Column(ID, 0, Overflow.TRUNCATE),
                new Column(width - OUTCOME - ID, 0, Overflow.WRAP));
        for (RuleResult result : results) {
            String missing = result.outcome().missing();
            table.addRowValues(
                    text(result.outcome().kind().toString(), colour(result.outcome())),
                    text(result.rule().id()),
                    text(result.rule().sentence() + (missing.isEmpty() ? "" : " [" + missing + "]")));
        }
        return table;
    }

    private void print(Rule rule, RuleOutcome.Failed failed, PrintWriter out) {
        out.println();
        out.println(styled("failed: " + rule.id(), Style.bold, Style.fg_red) + " " + rule.sentence());
        specification.intent(rule).ifPresent(intent -> out.println("  Why: " + intent));
        failed.lines().forEach(line -> out.println("  " + line));
    }

    private static String summary(Report report) {
        return report.summary().entrySet().stream()
                .map(entry -> entry.getKey() + ": " + entry.getValue())
                .collect(Collectors.joining(", "));
    }

    private static Style colour(RuleOutcome outcome) {
        return switch (outcome.kind()) {
            case PASSED -> Style.fg_green;
            case FAILED -> Style.fg_red;
            case NOT_VERIFIED -> Style.fg_yellow;
            case FEATURE_ABSENT -> Style.faint;
        };
    }

    private String styled(String text, IStyle... styles) {
        return text(text, styles).toString();
    }

    private Text text(String text, IStyle... styles) {
        return colours.apply(text, List.of(styles));
    }
}

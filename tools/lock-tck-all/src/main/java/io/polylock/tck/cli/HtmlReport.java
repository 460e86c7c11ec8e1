// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static j2html.TagCreator.b;
import static j2html.TagCreator.body;
import static j2html.TagCreator.caption;
import static j2html.TagCreator.dd;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.document;
import static j2html.TagCreator.dt;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h1;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.h3;
import static j2html.TagCreator.head;
import static j2html.TagCreator.html;
import static j2html.TagCreator.iff;
import static j2html.TagCreator.main;
import static j2html.TagCreator.meta;
import static j2html.TagCreator.p;
import static j2html.TagCreator.pre;
import static j2html.TagCreator.rawHtml;
import static j2html.TagCreator.section;
import static j2html.TagCreator.span;
import static j2html.TagCreator.style;
import static j2html.TagCreator.table;
import static j2html.TagCreator.tbody;
import static j2html.TagCreator.td;
import static j2html.TagCreator.text;
import static j2html.TagCreator.th;
import static j2html.TagCreator.title;
import static j2html.TagCreator.tr;
import static java.nio.charset.StandardCharsets.UTF_8;

import j2html.tags.DomContent;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Writes the report as one HTML file without scripts, images or links to other files. */
final class HtmlReport {

    private static final String NOTHING_ELSE = "default-src 'none'; style-src 'unsafe-inline'";

    private final Specification specification;

    HtmlReport(Specification specification) {
        this.specification = specification;
    }

    String of(Report report) {
        return document(html(
                        head(
                                meta().withCharset("utf-8"),
                                meta().withName("viewport").withContent("width=device-width, initial-scale=1"),
                                meta().withName("color-scheme").withContent("light dark"),
                                meta().attr("http-equiv", "Content-Security-Policy")
                                        .withContent(NOTHING_ELSE),
                                title(Report.TITLE + ": " + report.subject().url()),
                                style(rawHtml(css()))),
                        body(main(
                                h1(Report.TITLE),
                                p(report.verdict()).withClass("verdict " + (report.conforms() ? "passed" : "failed")),
                                facts(report.subject().facts()),
                                summary(report.summary()),
                                notes(report.notes()),
                                iff(!report.failures().isEmpty(), failures(report)),
                                h2("All rules"),
                                each(report.groups().entrySet(), group -> group(group.getKey(), group.getValue())))))
                .withLang("en"));
    }

    private static DomContent facts(Map<String, String> facts) {
        return dl(each(facts.entrySet(), fact -> div(dt(fact.getKey()), dd(fact.getValue()))))
                .withClass("facts");
    }

    private static DomContent summary(Map<String, String> summary) {
        return dl(each(
                        summary.entrySet(),
                        count -> div(dt(count.getKey()), dd(count.getValue()))
                                .withClass(count.getValue().equals("0") ? "none" : cssClass(count.getKey()))))
                .withClass("summary");
    }

    private static DomContent notes(Map<String, String> notes) {
        return each(
                notes.entrySet(),
                note -> p(b(note.getKey()), text(": " + note.getValue())).withClass("note"));
    }

    private DomContent failures(Report report) {
        return section(
                h2("Failed"),
                each(report.failures().entrySet(), failure -> failure(failure.getKey(), failure.getValue())));
    }

    private DomContent failure(Rule rule, RuleOutcome.Failed failed) {
        return section(
                        h3(rule.id()),
                        p(rule.sentence()),
                        each(
                                specification.intent(rule).stream().toList(),
                                intent -> p("Why: " + intent).withClass("intent")),
                        pre(String.join("\n", failed.reason())),
                        iff(!failed.trace().isEmpty(), trace(failed.trace())))
                .withClass("failure");
    }

    /** Long lines scroll. With the tab index, the keyboard can scroll them too. */
    private static DomContent trace(List<String> frames) {
        return pre("at " + String.join("\nat ", frames)).withClass("trace").attr("tabindex", "0");
    }

    private static DomContent group(String name, List<RuleResult> results) {
        return table(caption(name), tbody(each(results, HtmlReport::row)));
    }

    private static DomContent row(RuleResult result) {
        String missing = result.outcome().missing();
        return tr(
                th(result.rule().id()).attr("scope", "row"),
                td(span(result.outcome().kind().toString())
                                .withClass("outcome "
                                        + cssClass(result.outcome().kind().toString())))
                        .withClass("end"),
                td(
                        p(result.rule().sentence()),
                        iff(!missing.isEmpty(), p(missing).withClass("missing"))));
    }

    private static String cssClass(String words) {
        return words.toLowerCase(Locale.ROOT).replace(' ', '-');
    }

    private static String css() {
        try (InputStream in = Objects.requireNonNull(HtmlReport.class.getResourceAsStream("report.css"))) {
            return new String(in.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.cli.DemoHistory.Kill;
import io.polylock.cli.DemoHistory.Pause;
import io.polylock.cli.WorkerEvent.Kind;
import java.io.StringReader;
import java.util.Locale;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.xml.sax.InputSource;

/** The histories last 6.4 s, so that 10 ms are one pixel. The axis begins at x = 90. */
@Isolated("changes the default locale")
@Tag("tools")
class DemoPictureTest {

    private final DemoHistory history = new DemoHistory();

    @Test
    void leasesAndFaultsAreInTheRowOfTheirWorkerAtTheirTime() throws Exception {
        addBothFaults();

        String svg = DemoPicture.of(history);

        assertThat(svg.lines().filter(line -> line.startsWith("<rect class") || line.startsWith("<use")))
                .containsExactly(
                        "<rect class=\"lease\" x=\"90.0\" y=\"63\" width=\"100.0\" height=\"14\"/>",
                        "<rect class=\"lease\" x=\"200.0\" y=\"115\" width=\"100.0\" height=\"14\"/>",
                        "<rect class=\"lease\" x=\"310.0\" y=\"167\" width=\"30.5\" height=\"14\"/>",
                        "<rect class=\"lease\" x=\"690.0\" y=\"167\" width=\"40.0\" height=\"14\"/>",
                        "<use href=\"#kill\" x=\"100.0\" y=\"70\"/>",
                        "<rect class=\"pause\" x=\"210.0\" y=\"112\" width=\"170.0\" height=\"20\"/>",
                        "<use href=\"#refused\" x=\"385.0\" y=\"122\"/>");
        assertThat(svg)
                .contains("<title>3 worker processes compete for one lock: no two leases overlap</title>")
                .doesNotContain("overlap (two holders)")
                .contains(">token 32<", ">token 33<", ">token 34<", ">killed<", ">paused<", ">write refused<")
                .contains("<text x=\"690.0\" y=\"221\" text-anchor=\"middle\">6 s</text>")
                .doesNotContain("token 35", ">7 s<");
        assertThat(DocumentBuilderFactory.newInstance()
                        .newDocumentBuilder()
                        .parse(new InputSource(new StringReader(svg)))
                        .getDocumentElement()
                        .getTagName())
                .isEqualTo("svg");
    }

    @Test
    void anOverlapIsMarkedInBothRows() {
        hold(1, 7, 0, 2_000);
        hold(2, 8, 1_500, 6_400);

        assertThat(DemoPicture.of(history))
                .contains(
                        "lock: leases overlap</title>",
                        "overlap (two holders)",
                        "<rect class=\"band\" x=\"240.0\" y=\"63\" width=\"50.0\" height=\"66\"/>",
                        "<rect class=\"overlap\" x=\"240.0\" y=\"63\" width=\"50.0\" height=\"14\"/>",
                        "<rect class=\"overlap\" x=\"240.0\" y=\"115\" width=\"50.0\" height=\"14\"/>");
    }

    @Test
    void aLeaseWithoutAFencingTokenHasNoLabel() {
        add(1, Kind.ACQUIRED, 0, 0, 0);
        add(1, Kind.VALID, 0, 0, nanos(6_400));
        history.ended(1);

        assertThat(DemoPicture.of(history)).contains("width=\"640.0\"").doesNotContain(">token");
    }

    @Test
    void theLocaleDoesNotChangeThePicture() {
        addBothFaults();
        String expected = DemoPicture.of(history);
        Locale before = Locale.getDefault(Locale.Category.FORMAT);
        Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG")); // other digits and separators
        try {
            assertThat(DemoPicture.of(history)).isEqualTo(expected);
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, before);
        }
    }

    private void addBothFaults() {
        add(1, Kind.ACQUIRED, 0, 32, 0);
        add(1, Kind.VALID, 0, 32, nanos(1_000));
        history.add(new Kill(1, nanos(100)));
        history.ended(1);
        add(2, Kind.ACQUIRED, 1_100, 33, 0);
        add(2, Kind.VALID, 1_100, 33, nanos(2_100));
        hold(3, 34, 2_200, 2_505);
        history.add(new Pause(2, nanos(1_200), nanos(2_900)));
        add(2, Kind.COUNTER_SKIPPED, 2_940, 33, 0);
        add(2, Kind.LEDGER_REJECTED, 2_950, 33, 34);
        hold(3, 35, 6_000, 6_400);
    }

    private void hold(int worker, long token, long fromMillis, long untilMillis) {
        add(worker, Kind.ACQUIRED, fromMillis, token, 0);
        add(worker, Kind.RELEASING, untilMillis, token, 0);
    }

    private void add(int worker, Kind kind, long millis, long token, long number) {
        history.add(worker, new WorkerEvent(kind, nanos(millis), token, number, ""));
    }

    /** The monotonic clock has any origin. */
    private static long nanos(long millis) {
        return (millis - 50_000) * 1_000_000;
    }
}

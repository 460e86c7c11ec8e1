// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import io.polylock.cli.DemoHistory.Kill;
import io.polylock.cli.DemoHistory.Pause;
import io.polylock.cli.DemoHistory.RejectedWrite;
import io.polylock.tck.history.Hold;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;

/**
 * Draws the history of a demo as a timeline in SVG, with one row for each worker. The picture has its own background,
 * so that it is legible on light and dark pages, and each kind of mark has its own shape or pattern. Used by one thread.
 */
final class DemoPicture {

    private static final int LEFT = 90;
    private static final int RIGHT = 730;
    private static final int TOP = 44;
    private static final int ROW = 52;
    private static final int MOST_TICKS = 12;

    /** The widest digit of common fonts, in pixels. */
    private static final double CHARACTER = 7.7;

    private static final String HEAD = """
            <svg xmlns="http://www.w3.org/2000/svg" width="760" height="%1$d" viewBox="0 0 760 %1$d" role="img"
                 font-family="sans-serif" font-size="12" fill="#1f2328">
            <title>%2$s</title>
            <desc>A run of polylock demo as a timeline, with the leases of each worker in one row. \
            It marks the killed worker, the paused worker, and each write that was refused for its old fencing token.</desc>
            <defs>
              <pattern id="stripes" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
                <rect width="6" height="6" fill="#e69f00"/><rect width="2" height="6"/>
              </pattern>
              <path id="kill" d="M-7-11L7 11M7-11L-7 11" stroke="#1f2328" stroke-width="3.5"/>
              <path id="refused" d="M0-10L9 0L0 10L-9 0Z" fill="#d55e00" stroke="#1f2328"/>
            </defs>
            <style>
              .lease { fill: #3d9bd9; stroke: #fff; stroke-width: 0.5 }
              .pause { fill: none; stroke: #1f2328; stroke-dasharray: 4 3 }
              .overlap { fill: url(#stripes) }
              .band { fill: #fcebc5 }
              .grid { stroke: #d0d7de }
            </style>
            <rect x="0.5" y="0.5" width="759" height="%3$d" rx="8" fill="#fff" stroke="#d0d7de"/>
            <text x="20" y="28" font-size="15" font-weight="bold">%2$s</text>\
            """;

    private static final String LEGEND = """
            <g transform="translate(20 %d)">
              <rect class="lease" y="-7" width="24" height="14"/><text x="31" y="4">valid lease</text>
              <use href="#kill" x="127"/><text x="142" y="4">SIGKILL</text>
              <rect class="pause" x="214" y="-10" width="24" height="20"/><text x="245" y="4">SIGSTOP</text>
              <use href="#refused" x="330"/><text x="346" y="4">write with an old token</text>
            %s</g>
            </svg>\
            """;

    private static final String LEGEND_OF_OVERLAPS = """
              <rect class="overlap" x="512" y="-7" width="24" height="14"/><text x="543" y="4">overlap (two holders)</text>
            """;

    private final DemoHistory history;
    private final List<Hold> holds;
    private final long startNanos;
    private final long lengthNanos;
    private final int bottom;
    private final StringBuilder svg = new StringBuilder();

    private DemoPicture(DemoHistory history) {
        this.history = history;
        this.holds = history.holds().stream()
                .sorted(Comparator.comparingLong(Hold::returnedNanos))
                .toList();
        this.startNanos = holds.getFirst().returnedNanos();
        this.lengthNanos = LongStream.concat(
                        holds.stream().mapToLong(Hold::untilNanos),
                        history.rejectedWrites().stream().mapToLong(RejectedWrite::nanos))
                .map(nanos -> nanos - startNanos)
                .reduce(1, Math::max);
        this.bottom = TOP + ROW * history.summaries().size();
    }

    /** Returns the picture of a history with at least one hold. */
    static String of(DemoHistory history) {
        return new DemoPicture(history).draw();
    }

    private String draw() {
        int height = bottom + 76;
        add(HEAD, height, title(), height - 1);
        holds.forEach(this::drawBands);
        drawAxis();
        history.summaries().keySet().forEach(this::drawRow);
        drawFaults();
        add(LEGEND, height - 22, isExclusive() ? "" : LEGEND_OF_OVERLAPS);
        return svg.toString();
    }

    private boolean isExclusive() {
        return holds.stream().allMatch(hold -> history.overlapping(hold).isEmpty());
    }

    private String title() {
        return history.summaries().size() + " worker processes compete for one lock: "
                + (isExclusive() ? "no two leases overlap" : "leases overlap");
    }

    /** Connects the rows of two holds while they overlap. */
    private void drawBands(Hold hold) {
        for (Hold other : history.overlapping(hold)) {
            if (other.worker() > hold.worker()) {
                drawOverlap("band", hold, other, y(other.worker()) - y(hold.worker()));
            }
        }
    }

    private void drawAxis() {
        long seconds = lengthNanos / 1_000_000_000;
        long step = LongStream.of(1, 2, 5, 10, 20, 50)
                .filter(candidate -> seconds / candidate <= MOST_TICKS)
                .findFirst()
                .orElse(100);
        for (long second = 0; second <= seconds; second += step) {
            double x = x(startNanos + second * 1_000_000_000);
            add("<path class=\"grid\" d=\"M%.1f %dV%d\" stroke-opacity=\"0.5\"/>", x, TOP, bottom + 6);
            add("<text x=\"%.1f\" y=\"%d\" text-anchor=\"middle\">%d s</text>", x, bottom + 21, second);
        }
        add("<text x=\"20\" y=\"%d\">time</text>", bottom + 21);
    }

    private void drawRow(int worker) {
        int y = y(worker);
        add("<text x=\"20\" y=\"%d\">%s</text>", y + 4, DemoOutput.name(worker));
        add("<path class=\"grid\" d=\"M%d %dH%d\"/>", LEFT, y, RIGHT);
        List<Hold> own = holds.stream().filter(hold -> hold.worker() == worker).toList();
        for (Hold hold : own) {
            drawBox("lease", hold.returnedNanos(), hold.untilNanos(), y - 7, 14);
            history.overlapping(hold).forEach(other -> drawOverlap("overlap", hold, other, 0));
        }
        // A token has 16 digits, so a row shows only one.
        own.stream().filter(this::showsToken).findFirst().ifPresent(hold -> {
            drawLabel(x(hold.returnedNanos()), y - 14, "token " + hold.token().orElseThrow());
        });
    }

    /** True if a lease expired, or if its token caused the refusal of another one. */
    private boolean showsToken(Hold hold) {
        return hold.token().stream()
                .anyMatch(token -> hold.untilNanos() < hold.endedNanos().orElse(Long.MAX_VALUE)
                        || history.rejectedWrites().stream().anyMatch(write -> write.newerToken() == token));
    }

    /** Only the first pause and the first refused write have words, because those of later ones could cover them. */
    private void drawFaults() {
        for (Kill kill : history.kills()) {
            drawSymbol("kill", kill.worker(), kill.nanos());
            drawLabel(x(kill.nanos()) - 16, y(kill.worker()) + 23, "killed");
        }
        for (Pause pause : history.pauses()) {
            drawBox("pause", pause.fromNanos(), pause.untilNanos(), y(pause.worker()) - 10, 20);
        }
        history.rejectedWrites().forEach(write -> drawSymbol("refused", write.worker(), write.nanos()));
        history.pauses().stream()
                .findFirst()
                .ifPresent(pause -> drawLabel(x(pause.untilNanos()) - 64, y(pause.worker()) + 23, "paused"));
        history.rejectedWrites().stream()
                .findFirst()
                .ifPresent(write -> drawLabel(x(write.nanos()) - 4, y(write.worker()) + 23, "write refused"));
    }

    private void drawOverlap(String style, Hold hold, Hold other, int extraHeight) {
        long from = Math.max(hold.returnedNanos(), other.returnedNanos());
        drawBox(style, from, from + hold.sharedNanos(other), y(hold.worker()) - 7, 14 + extraHeight);
    }

    /** A box is at least one pixel wide, so that a short overlap is visible in a long run. */
    private void drawBox(String style, long fromNanos, long untilNanos, int y, int height) {
        double x = x(fromNanos);
        double width = Math.max(1, x(untilNanos) - x);
        add("<rect class=\"%s\" x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\"/>", style, x, y, width, height);
    }

    private void drawSymbol(String id, int worker, long nanos) {
        add("<use href=\"#%s\" x=\"%.1f\" y=\"%d\"/>", id, x(nanos), y(worker));
    }

    /** Moves a label to the left if it would leave the picture. */
    private void drawLabel(double x, int y, String text) {
        add("<text x=\"%.1f\" y=\"%d\">%s</text>", Math.min(x, 755 - CHARACTER * text.length()), y, text);
    }

    private double x(long nanos) {
        return LEFT + (RIGHT - LEFT) * (double) (nanos - startNanos) / lengthNanos;
    }

    private static int y(int worker) {
        return TOP + ROW * worker - ROW / 2;
    }

    @SuppressWarnings("AnnotateFormatMethod") // the module does not depend on the annotations of Error Prone
    private void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.awt.BasicStroke;
import java.awt.Color;
import java.awt.Dimension;
import java.awt.Font;
import java.awt.Paint;
import java.awt.Rectangle;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.NumberFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.apache.batik.dom.GenericDOMImplementation;
import org.apache.batik.svggen.SVGGraphics2D;
import org.jfree.chart.ChartFactory;
import org.jfree.chart.JFreeChart;
import org.jfree.chart.axis.CategoryAxis;
import org.jfree.chart.labels.ItemLabelAnchor;
import org.jfree.chart.labels.ItemLabelPosition;
import org.jfree.chart.labels.StandardCategoryItemLabelGenerator;
import org.jfree.chart.plot.CategoryPlot;
import org.jfree.chart.plot.PlotOrientation;
import org.jfree.chart.renderer.category.BarRenderer;
import org.jfree.chart.renderer.category.LineAndShapeRenderer;
import org.jfree.chart.renderer.category.StandardBarPainter;
import org.jfree.chart.title.TextTitle;
import org.jfree.chart.ui.HorizontalAlignment;
import org.jfree.chart.ui.RectangleInsets;
import org.jfree.chart.ui.TextAnchor;
import org.jfree.data.category.DefaultCategoryDataset;

/** Draws the throughput of the busy service and of the rush as SVG files. */
record ChartWriter(Results results, Path directory) {

    private static final Color POLYLOCK_COLOUR = new Color(0x1F6FEB);
    private static final Color LIBRARY_COLOUR = new Color(0x9AA4B2);
    private static final Color INK = new Color(0x24292F);
    private static final List<Color> LINE_COLOURS =
            List.of(POLYLOCK_COLOUR, new Color(0x2DA44E), new Color(0x8250DF), new Color(0xD1242F), INK);
    private static final Font TEXT = new Font(Font.SANS_SERIF, Font.PLAIN, 13);
    private static final Font TITLE = new Font(Font.SANS_SERIF, Font.BOLD, 16);
    private static final int WIDTH = 760;
    private static final int ROW = 34;
    private static final int AROUND = 70;

    void draw(StoreType storeType) throws IOException {
        drawBusyService(storeType);
        drawRush(storeType);
    }

    /** Draws the calls served against the calls offered, if there are several candidates to compare. */
    private void drawRush(StoreType storeType) throws IOException {
        DefaultCategoryDataset data = new DefaultCategoryDataset();
        for (Candidate candidate : Candidate.on(storeType)) {
            Rush.OFFERED.forEach((metric, offered) -> results.median(Workload.RUSH, candidate, metric)
                    .ifPresent(served -> data.addValue(served, candidate.title(), offered)));
        }
        if (data.getRowCount() > 1) {
            JFreeChart chart = ChartFactory.createLineChart(
                    "A rush on one lock, " + storeType.title() + " 2 ms away",
                    "calls offered per second",
                    "calls served per second",
                    data);
            LineAndShapeRenderer lines = new LineAndShapeRenderer();
            for (int row = 0; row < LINE_COLOURS.size(); row++) {
                lines.setSeriesPaint(row, LINE_COLOURS.get(row));
                lines.setSeriesStroke(row, new BasicStroke(2));
            }
            chart.getCategoryPlot().setRenderer(lines);
            chart.getCategoryPlot().setRangeGridlinePaint(LIBRARY_COLOUR);
            write("rush-" + storeType + ".svg", chart, WIDTH / 2);
        }
    }

    /** Draws a bar for each candidate, the best at the top. */
    private void drawBusyService(StoreType storeType) throws IOException {
        String title = "200 threads, " + storeType.title() + " 2 ms away: locks per second";
        DefaultCategoryDataset data = new DefaultCategoryDataset();
        Comparator<Candidate> byValue = Comparator.comparingDouble(this::value);
        List<Candidate> shown = Candidate.on(storeType).stream()
                .filter(each ->
                        results.median(Workload.BUSY, each, Metric.LOCKS).isPresent())
                .sorted(byValue.reversed())
                .toList();
        shown.forEach(each -> data.addValue(value(each), "", each.title()));
        if (shown.isEmpty()) {
            return;
        }
        JFreeChart chart =
                ChartFactory.createBarChart(title, null, null, data, PlotOrientation.HORIZONTAL, false, false, false);
        CategoryPlot plot = chart.getCategoryPlot();
        plot.setRenderer(new RoleRenderer(shown));
        plot.setRangeGridlinesVisible(false);
        plot.getRangeAxis().setVisible(false);
        plot.getRangeAxis().setUpperMargin(0.12);
        CategoryAxis names = plot.getDomainAxis();
        names.setTickLabelFont(TEXT);
        names.setTickLabelPaint(INK);
        names.setAxisLineVisible(false);
        names.setTickMarksVisible(false);
        names.setCategoryMargin(0.28);
        names.setLowerMargin(0.01);
        names.setUpperMargin(0.01);
        names.setMaximumCategoryLabelWidthRatio(0.5f);
        write("busy-" + storeType + ".svg", chart, AROUND + ROW * shown.size());
    }

    private void write(String file, JFreeChart chart, int height) throws IOException {
        chart.setBackgroundPaint(Color.WHITE);
        chart.setPadding(new RectangleInsets(10, 10, 10, 10));
        chart.getPlot().setBackgroundPaint(Color.WHITE);
        chart.getPlot().setOutlineVisible(false);
        TextTitle title = chart.getTitle();
        title.setFont(TITLE);
        title.setPaint(INK);
        title.setHorizontalAlignment(HorizontalAlignment.LEFT);
        title.setMargin(0, 4, 8, 0);
        SVGGraphics2D drawing = new SVGGraphics2D(GenericDOMImplementation.getDOMImplementation()
                .createDocument("http://www.w3.org/2000/svg", "svg", null));
        drawing.setSVGCanvasSize(new Dimension(WIDTH, height));
        chart.draw(drawing, new Rectangle(WIDTH, height));
        try (Writer out = Files.newBufferedWriter(directory.resolve(file))) {
            drawing.stream(out, true);
        }
    }

    private double value(Candidate candidate) {
        return results.median(Workload.BUSY, candidate, Metric.LOCKS).orElseThrow();
    }

    /** Draws each bar in the colour of its role, with its value beside it. */
    private static final class RoleRenderer extends BarRenderer {

        private final List<Candidate> shown;

        RoleRenderer(List<Candidate> shown) {
            this.shown = shown;
            NumberFormat format = NumberFormat.getIntegerInstance(Locale.ROOT);
            setBarPainter(new StandardBarPainter());
            setShadowVisible(false);
            setDefaultItemLabelGenerator(new StandardCategoryItemLabelGenerator("{2}", format));
            setDefaultItemLabelsVisible(true);
            setDefaultItemLabelFont(TEXT);
            setDefaultItemLabelPaint(INK);
            setDefaultPositiveItemLabelPosition(
                    new ItemLabelPosition(ItemLabelAnchor.OUTSIDE3, TextAnchor.CENTER_LEFT));
        }

        @Override
        public Paint getItemPaint(int row, int column) {
            return shown.get(column).role() == Candidate.Role.POLYLOCK ? POLYLOCK_COLOUR : LIBRARY_COLOUR;
        }
    }
}

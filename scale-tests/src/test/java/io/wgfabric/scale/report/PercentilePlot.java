package io.wgfabric.scale.report;

import static io.wgfabric.scale.report.HtmlBuilder.formatCoordinate;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/**
 * Plots latency by percentile. As in HdrHistogram, 90%, 99%, 99.9% and so on are evenly spaced. The axis ends at the
 * highest percentile that the sample count can resolve, which is the maximum.
 */
final class PercentilePlot {
    private static final double WIDTH = 520;
    private static final double HEIGHT = 250;
    private static final PlotArea PLOT_AREA = new PlotArea(56, 24, 504, 206);
    private static final double[] PERCENTILES = {50, 90, 99, 99.9, 99.99, 99.999};
    private static final int MAX_Y_TICKS = 5;
    private static final int TICKS_PER_HALF_DISTANCE = 20;
    private static final double MAX_PERCENTILE = 100;
    private static final double LABEL_WIDTH = 84;
    private static final double LABEL_OFFSET = 9;

    private PercentilePlot() {}

    static String render(String name, Histogram histogram) {
        double maxNanos = (double) histogram.getMaxValue();
        NumberFormats.DisplayTimeUnit unit = NumberFormats.DisplayTimeUnit.of(maxNanos);
        PlotAxis axis = PlotAxis.covering(maxNanos / unit.nanos(), MAX_Y_TICKS);
        double maxNines = Math.max(1, Math.log10(Math.max(1.0, (double) histogram.getTotalCount())));
        HtmlBuilder out = PlotArea.openSvg(WIDTH, HEIGHT, "latency of " + name + " by percentile");
        PLOT_AREA.drawYAxis(out, axis);
        out.textElement(
                "text", unit.symbol(), "class", "tick end", "x", PLOT_AREA.left() - 8, "y", PLOT_AREA.top() - 10);
        PLOT_AREA.drawXTick(out, 0, "0");
        for (double percentile : PERCENTILES) {
            double position = nines(percentile);
            if (position < maxNines * 0.94) {
                PLOT_AREA.drawXTick(out, position / maxNines, formatPercentile(percentile) + " %");
            }
        }
        PLOT_AREA.drawXTick(out, 1, "max");
        out.textElement("text", "percentile", "class", "tick middle", "x", PLOT_AREA.x(0.5), "y", HEIGHT - 6);
        if (histogram.getTotalCount() > 0) {
            drawCurve(out, histogram, axis, unit, maxNines);
            drawPoints(out, histogram, axis, unit, maxNines);
        }
        return out.close().toString();
    }

    private static double nines(double percentile) {
        return -Math.log10(1 - percentile / MAX_PERCENTILE);
    }

    private static String formatPercentile(double percentile) {
        return percentile == Math.rint(percentile)
                ? String.format(Locale.ROOT, "%.0f", percentile)
                : String.valueOf(percentile);
    }

    private static void drawCurve(
            HtmlBuilder out, Histogram histogram, PlotAxis axis, NumberFormats.DisplayTimeUnit unit, double maxNines) {
        StringBuilder path = new StringBuilder();
        double position = 0;
        for (HistogramIterationValue value : histogram.percentiles(TICKS_PER_HALF_DISTANCE)) {
            double percentile = value.getPercentileLevelIteratedTo();
            position = percentile >= MAX_PERCENTILE ? maxNines : Math.min(maxNines, nines(percentile));
            double x = PLOT_AREA.x(position / maxNines);
            double y = PLOT_AREA.y(axis.fractionOf((double) value.getValueIteratedTo() / unit.nanos()));
            path.append(path.isEmpty() ? "M" : "L").append(formatCoordinate(x) + " " + formatCoordinate(y));
        }
        String right = formatCoordinate(PLOT_AREA.x(position / maxNines));
        String bottom = formatCoordinate(PLOT_AREA.bottom());
        String left = formatCoordinate(PLOT_AREA.left());
        out.emptyElement(
                "path", "class", "wash", "d", path + "L" + right + " " + bottom + "L" + left + " " + bottom + "Z");
        out.emptyElement("path", "class", "line c0", "d", path);
    }

    /** Draws labeled points for selected percentiles. Skips a point if its label would overlap another. */
    private static void drawPoints(
            HtmlBuilder out, Histogram histogram, PlotAxis axis, NumberFormats.DisplayTimeUnit unit, double maxNines) {
        List<Double> usedPositions = new ArrayList<>();
        double[] labeledPercentiles = {MAX_PERCENTILE, 50, 99, 90, 99.9};
        for (double percentile : labeledPercentiles) {
            double fraction = percentile == MAX_PERCENTILE ? 1 : nines(percentile) / maxNines;
            double x = PLOT_AREA.x(fraction);
            if (fraction > 1 || usedPositions.stream().anyMatch(other -> Math.abs(other - x) < LABEL_WIDTH)) {
                continue;
            }
            usedPositions.add(x);
            double nanos = (double) histogram.getValueAtPercentile(percentile);
            double y = PLOT_AREA.y(axis.fractionOf(nanos / unit.nanos()));
            out.emptyElement("circle", "class", "dot", "cx", x, "cy", y, "r", 4.0);
            double labelX = percentile == MAX_PERCENTILE ? x : x + LABEL_OFFSET;
            String label = NumberFormats.formatNanos(nanos);
            out.textElement("text", label, "class", "value end", "x", labelX, "y", y - LABEL_OFFSET);
        }
    }
}

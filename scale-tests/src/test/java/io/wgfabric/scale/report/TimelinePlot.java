package io.wgfabric.scale.report;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Plots over time how many nodes had reached each startup milestone, such as joining. Markers show events such as kills
 * and key rotations.
 */
final class TimelinePlot {
    private static final double WIDTH = 1080;
    private static final double LEFT = 56;
    private static final double RIGHT = 1060;
    private static final double PLOT_HEIGHT = 240;
    private static final double BOTTOM_MARGIN = 44;
    private static final double MARKER_ROW_HEIGHT = 16;
    private static final double TOP_MARGIN = 14;
    private static final int MAX_MARKER_ROWS = 6;
    private static final double CHAR_WIDTH = 6.4;
    private static final int MAX_Y_TICKS = 5;
    private static final int MAX_X_TICKS = 10;

    /** The position of an event's label above the plot. Row -1 means that the label does not fit and is hidden. */
    private record MarkerLabel(NodeTimelineEvent marker, double x, int row, boolean leftOfMarker) {}

    private final LoadTestResults report;
    private final PlotAxis timeAxis;
    private final List<MarkerLabel> labels;
    private final PlotArea plotArea;

    private TimelinePlot(LoadTestResults report) {
        this.report = report;
        List<NodeTimelineEvent> events = report.events();
        timeAxis = PlotAxis.covering(
                events.isEmpty() ? 0 : events.get(events.size() - 1).seconds(), MAX_X_TICKS);
        labels = layOutLabels();
        int rows = labels.stream().mapToInt(label -> label.row() + 1).max().orElse(0);
        double top = TOP_MARGIN + rows * MARKER_ROW_HEIGHT;
        plotArea = new PlotArea(LEFT, top, RIGHT, top + PLOT_HEIGHT);
    }

    static String render(LoadTestResults report) {
        return new TimelinePlot(report).draw();
    }

    /** Arranges the event labels in rows to avoid overlaps. Each label takes the first row with room. */
    private List<MarkerLabel> layOutLabels() {
        double[] rowEnds = new double[MAX_MARKER_ROWS];
        List<MarkerLabel> placed = new ArrayList<>();
        for (NodeTimelineEvent marker : report.markers()) {
            double x = LEFT + timeAxis.fractionOf(marker.seconds()) * (RIGHT - LEFT);
            double width = labelText(marker).length() * CHAR_WIDTH;
            boolean leftOfMarker = x + width > RIGHT;
            double start = leftOfMarker ? x - width : x;
            int row = 0;
            while (row < MAX_MARKER_ROWS && rowEnds[row] > start) {
                row++;
            }
            boolean fits = row < MAX_MARKER_ROWS;
            if (fits) {
                rowEnds[row] = start + width + CHAR_WIDTH;
            }
            placed.add(new MarkerLabel(marker, x, fits ? row : -1, leftOfMarker));
        }
        return placed;
    }

    private static String labelText(NodeTimelineEvent marker) {
        return marker.node() + " " + marker.type().label();
    }

    private String draw() {
        int maxCount = 0;
        List<NodeTimelineEvent.EventType> types = milestoneTypes(report);
        for (NodeTimelineEvent.EventType type : types) {
            maxCount = Math.max(maxCount, report.milestones(type).size());
        }
        PlotAxis countAxis = PlotAxis.covering(maxCount, MAX_Y_TICKS);
        HtmlBuilder out = PlotArea.openSvg(WIDTH, plotArea.bottom() + BOTTOM_MARGIN, "nodes over time");
        plotArea.drawYAxis(out, countAxis);
        timeAxis.ticks().forEach(tick -> plotArea.drawXTick(out, timeAxis.fractionOf(tick), timeAxis.label(tick)));
        double captionY = plotArea.bottom() + BOTTOM_MARGIN - 6;
        out.textElement("text", "seconds", "class", "tick middle", "x", plotArea.x(0.5), "y", captionY);
        for (MarkerLabel label : labels) {
            drawMarker(out, label);
        }
        for (int i = 0; i < types.size(); i++) {
            out.emptyElement("path", "class", "line c" + i, "d", stepPath(report.milestones(types.get(i)), countAxis));
        }
        return out.close().toString();
    }

    /** Returns the event types to plot as curves. Omits types that never occurred. The order sets the colors. */
    static List<NodeTimelineEvent.EventType> milestoneTypes(LoadTestResults report) {
        return Stream.of(NodeTimelineEvent.EventType.values())
                .filter(type -> type.isMilestone() && !report.milestones(type).isEmpty())
                .toList();
    }

    /** Returns an SVG path that steps up by one at each event. Events within half a pixel of each other are merged. */
    private String stepPath(List<NodeTimelineEvent> events, PlotAxis countAxis) {
        StringBuilder path = new StringBuilder("M" + HtmlBuilder.formatCoordinate(plotArea.left()) + " "
                + HtmlBuilder.formatCoordinate(plotArea.bottom()));
        for (int i = 0; i < events.size(); i++) {
            double x = plotArea.x(timeAxis.fractionOf(events.get(i).seconds()));
            boolean last = i == events.size() - 1;
            if (!last && plotArea.x(timeAxis.fractionOf(events.get(i + 1).seconds())) - x < 0.5) {
                continue;
            }
            path.append("H").append(HtmlBuilder.formatCoordinate(x));
            path.append("V").append(HtmlBuilder.formatCoordinate(plotArea.y(countAxis.fractionOf(i + 1.0))));
        }
        return path.append("H")
                .append(HtmlBuilder.formatCoordinate(plotArea.right()))
                .toString();
    }

    private void drawMarker(HtmlBuilder out, MarkerLabel label) {
        double x = label.x();
        double top = label.row() < 0 ? plotArea.top() : TOP_MARGIN + label.row() * MARKER_ROW_HEIGHT;
        out.open("g");
        String text = labelText(label.marker());
        String seconds = NumberFormats.format(label.marker().seconds());
        out.textElement("title", text + " at " + seconds + " s");
        String cssClass = label.marker().type() == NodeTimelineEvent.EventType.KILLED ? "mark bad" : "mark";
        out.emptyElement("line", "class", cssClass, "x1", x, "x2", x, "y1", top - 10, "y2", plotArea.bottom());
        if (label.row() >= 0) {
            boolean left = label.leftOfMarker();
            out.textElement("text", text, "class", left ? "label end" : "label", "x", left ? x - 4 : x + 4, "y", top);
        }
        out.close();
    }
}

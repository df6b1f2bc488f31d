package io.wgfabric.scale.report;

import static io.wgfabric.scale.report.HtmlBuilder.formatCoordinate;

/** The drawing area of a plot, in pixels of its SVG image. */
record PlotArea(double left, double top, double right, double bottom) {
    private static final double LABEL_GAP = 8;
    private static final double BASELINE = 4;

    /** The width below which a wide image scrolls instead of shrinking. */
    private static final double MIN_READABLE_WIDTH = 640;

    double x(double fraction) {
        return left + fraction * (right - left);
    }

    double y(double fraction) {
        return bottom - fraction * (bottom - top);
    }

    void drawYAxis(HtmlBuilder out, PlotAxis axis) {
        for (double tick : axis.ticks()) {
            double y = y(axis.fractionOf(tick));
            out.emptyElement("line", "class", tick == 0 ? "base" : "grid", "x1", left, "x2", right, "y1", y, "y2", y);
            out.textElement("text", axis.label(tick), "class", "tick end", "x", left - LABEL_GAP, "y", y + BASELINE);
        }
    }

    void drawXTick(HtmlBuilder out, double fraction, String label) {
        double x = x(fraction);
        out.emptyElement("line", "class", "base", "x1", x, "x2", x, "y1", bottom, "y2", bottom + BASELINE);
        out.textElement("text", label, "class", "tick middle", "x", x, "y", bottom + 2 * LABEL_GAP + BASELINE);
    }

    static HtmlBuilder openSvg(double width, double height, String name) {
        String xmlns = "http://www.w3.org/2000/svg";
        String viewBox = "0 0 " + formatCoordinate(width) + " " + formatCoordinate(height);
        double minWidth = width > MIN_READABLE_WIDTH ? MIN_READABLE_WIDTH : 0;
        String style = "max-width:" + formatCoordinate(width) + "px;min-width:" + formatCoordinate(minWidth) + "px";
        return new HtmlBuilder()
                .open("svg", "xmlns", xmlns, "viewBox", viewBox, "style", style, "role", "img", "aria-label", name);
    }
}

package io.wgfabric.scale.report;

/**
 * Draws a reachability matrix as a grid with sources as rows and destinations as columns. Unreachable pairs are
 * highlighted and have a tooltip.
 */
final class ReachabilityPlot {
    private static final double MAX_CELL_SIZE = 30;
    private static final double MIN_CELL_SIZE = 2;
    private static final double GRID_SIZE = 660;
    private static final double CHAR_WIDTH = 6.4;
    private static final double LABEL_HEIGHT = 12;
    private static final int MAX_LABEL_LENGTH = 18;
    private static final double MIN_CELL_SIZE_FOR_GAP = 4;

    private final ReachabilityMatrix matrix;
    private final String id;
    private final int nodeCount;
    private final double cellSize;
    private final double gap;
    private final double margin;

    private ReachabilityPlot(ReachabilityMatrix matrix, String id) {
        this.matrix = matrix;
        this.id = id;
        nodeCount = matrix.names().size();
        cellSize = Math.max(MIN_CELL_SIZE, Math.min(MAX_CELL_SIZE, GRID_SIZE / Math.max(1, nodeCount)));
        gap = cellSize >= MIN_CELL_SIZE_FOR_GAP ? 1 : 0;
        int maxLabelLength = matrix.names().stream()
                .mapToInt(name -> truncate(name).length())
                .max()
                .orElse(0);
        margin = maxLabelLength * CHAR_WIDTH + 12;
    }

    /** Renders a reachability matrix as SVG. {@code id} must be unique within the page. */
    static String render(ReachabilityMatrix matrix, String id) {
        return new ReachabilityPlot(matrix, id).draw();
    }

    private static String truncate(String name) {
        return name.length() <= MAX_LABEL_LENGTH ? name : name.substring(0, MAX_LABEL_LENGTH - 1) + "…";
    }

    private String draw() {
        double side = margin + nodeCount * cellSize + 8;
        HtmlBuilder out = PlotArea.openSvg(
                side, side, matrix.failureCount() + " of " + matrix.pairCount() + " pairs are unreachable");
        out.open("defs");
        definePattern(out, "good");
        definePattern(out, "bad");
        definePattern(out, "self");
        out.close();
        double size = nodeCount * cellSize;
        String fill = "url(#good" + id + ")";
        out.emptyElement("rect", "x", margin, "y", margin, "width", size, "height", size, "fill", fill);
        for (int i = 0; i < nodeCount; i++) {
            fillCells(out, i, i, i + 1, "self");
        }
        drawFailures(out);
        drawLabels(out);
        return out.close().toString();
    }

    private void definePattern(HtmlBuilder out, String cssClass) {
        String name = cssClass + id;
        String size = String.valueOf(cellSize);
        String units = "userSpaceOnUse";
        out.open("pattern", "id", name, "patternUnits", units, "x", margin, "y", margin, "width", size, "height", size);
        String side = String.valueOf(cellSize - gap);
        out.emptyElement("rect", "class", "cell " + cssClass, "width", side, "height", side);
        if (cssClass.equals("bad") && cellSize >= LABEL_HEIGHT) {
            double near = cellSize * 0.3;
            double far = cellSize * 0.7 - gap;
            out.emptyElement(
                    "path", "class", "cross", "d", linePath(near, near, far, far) + linePath(near, far, far, near));
        }
        out.close();
    }

    private static String linePath(double x1, double y1, double x2, double y2) {
        return "M" + HtmlBuilder.formatCoordinate(x1) + " " + HtmlBuilder.formatCoordinate(y1) + "L"
                + HtmlBuilder.formatCoordinate(x2) + " " + HtmlBuilder.formatCoordinate(y2);
    }

    /** Draws the matrix cells of node pairs that cannot reach each other. Adjacent cells of a row share a rectangle. */
    private void drawFailures(HtmlBuilder out) {
        for (int row = 0; row < nodeCount; row++) {
            int from = matrix.unreachable().get(row).nextSetBit(0);
            while (from >= 0) {
                int to = matrix.unreachable().get(row).nextClearBit(from);
                out.open("g");
                String title = matrix.names().get(row) + " → " + matrix.names().get(from);
                String titleEnd = to - from == 1 ? "" : " … " + matrix.names().get(to - 1);
                out.textElement("title", title + titleEnd);
                fillCells(out, row, from, to, "bad");
                out.close();
                from = matrix.unreachable().get(row).nextSetBit(to);
            }
        }
    }

    private void fillCells(HtmlBuilder out, int row, int from, int to, String cssClass) {
        String x = String.valueOf(margin + from * cellSize);
        String y = String.valueOf(margin + row * cellSize);
        String width = String.valueOf((to - from) * cellSize);
        String fill = "url(#" + cssClass + id + ")";
        out.emptyElement("rect", "x", x, "y", y, "width", width, "height", String.valueOf(cellSize), "fill", fill);
    }

    private void drawLabels(HtmlBuilder out) {
        int stride = (int) Math.ceil(LABEL_HEIGHT / cellSize);
        for (int i = 0; i < nodeCount; i += stride) {
            double middle = margin + (i + 0.5) * cellSize + 4;
            String name = truncate(matrix.names().get(i));
            out.textElement("text", name, "class", "tick end", "x", margin - 6, "y", middle);
            String transform = "translate(" + HtmlBuilder.formatCoordinate(middle) + " "
                    + HtmlBuilder.formatCoordinate(margin - 6) + ") rotate(-90)";
            out.textElement("text", name, "class", "tick", "transform", transform);
        }
    }
}

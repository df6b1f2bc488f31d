package io.wgfabric.scale.report;

import static io.wgfabric.scale.report.NumberFormats.format;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** Renders a report as a single self-contained HTML page that has no scripts and is also well-formed XML. */
final class HtmlReportRenderer {
    private static final int MAX_MARKERS = 100;
    private static final int MAX_FAILED_ROWS = 12;
    private static final int MAX_FAILED_NAMES = 10;
    private static final double[] PERCENTILES = {50, 90, 99, 99.9, 100};

    /** The markup rendered so far, already escaped. */
    private final StringBuilder body = new StringBuilder();

    private final LoadTestResults report;

    private HtmlReportRenderer(LoadTestResults report) {
        this.report = report;
    }

    static String render(LoadTestResults report) {
        HtmlReportRenderer renderer = new HtmlReportRenderer(report);
        renderer.appendHeader();
        renderer.appendTimeline();
        renderer.appendLatencies();
        renderer.appendReachability();
        renderer.appendDetails();
        return document(report.title(), renderer.body.toString());
    }

    /** Wraps already escaped markup in a complete HTML document. */
    static String document(String name, String body) {
        String title = new HtmlBuilder().textElement("title", name).toString();
        return "<!DOCTYPE html>\n<html xmlns=\"http://www.w3.org/1999/xhtml\" lang=\"en\">\n<head>\n"
                + "<meta charset=\"utf-8\"/>\n<meta name=\"viewport\" content=\"width=device-width\"/>\n" + title
                + "<style>\n" + ReportStylesheet.CSS + "</style>\n</head>\n<body>\n" + body + "</body>\n</html>\n";
    }

    private void append(HtmlBuilder markup) {
        body.append(markup);
    }

    private void appendCard(String content) {
        body.append("<div class=\"card\">\n").append(content).append("</div>\n");
    }

    private void appendHeader() {
        HtmlBuilder out = new HtmlBuilder();
        out.textElement("h1", report.title());
        out.textElement(
                "p",
                report.startTime() + " · duration " + format(report.duration().toNanos() / 1e9) + " s");
        out.open("div", "class", "tiles");
        for (ReportEntry entry : report.headlines()) {
            out.open("div", "class", "tile").open("b").text(entry.text());
            if (!entry.unit().isEmpty()) {
                out.textElement("small", " " + entry.unit());
            }
            out.close().textElement("span", entry.name()).close();
        }
        append(out.close());
    }

    private void appendTimeline() {
        if (report.events().isEmpty()) {
            return;
        }
        append(new HtmlBuilder().textElement("h2", "Timeline"));
        HtmlBuilder legend = new HtmlBuilder().open("div", "class", "legend");
        List<NodeTimelineEvent.EventType> kinds = TimelinePlot.milestoneTypes(report);
        for (int i = 0; i < kinds.size(); i++) {
            List<NodeTimelineEvent> steps = report.milestones(kinds.get(i));
            String lastSeconds = format(steps.get(steps.size() - 1).seconds());
            String text = kinds.get(i).label() + ": " + format(steps.size()) + ", last at " + lastSeconds + " s";
            legend.open("span")
                    .textElement("i", "", "class", "c" + i)
                    .text(text)
                    .close();
        }
        appendCard(legend.close() + TimelinePlot.render(report));
        List<NodeTimelineEvent> markers = report.markers();
        if (!markers.isEmpty()) {
            HtmlTableBuilder table = new HtmlTableBuilder("time", "node", "event");
            for (NodeTimelineEvent marker : markers.subList(0, Math.min(MAX_MARKERS, markers.size()))) {
                String event = marker.type().label();
                table.addRow(format(marker.seconds()) + " s", marker.node(), event);
            }
            appendCard(table.build());
            appendOmittedCount(markers.size() - MAX_MARKERS);
        }
    }

    private void appendOmittedCount(int count) {
        if (count > 0) {
            append(new HtmlBuilder().textElement("p", "and " + format(count) + " more"));
        }
    }

    private void appendLatencies() {
        if (report.series().isEmpty()) {
            return;
        }
        append(new HtmlBuilder().textElement("h2", "Latencies"));
        body.append("<div class=\"plots\">\n");
        report.series().forEach((name, histogram) -> {
            String samples = format((double) histogram.getTotalCount()) + " samples";
            HtmlBuilder title = new HtmlBuilder().textElement("h3", name).textElement("p", samples);
            appendCard(title + PercentilePlot.render(name, histogram));
        });
        body.append("</div>\n");
        HtmlTableBuilder table = new HtmlTableBuilder("latency", "count", "p50", "p90", "p99", "p99.9", "max");
        report.series().forEach((name, histogram) -> table.addRow(cells(name, histogram)));
        appendCard(table.build());
    }

    private static String[] cells(String name, Histogram histogram) {
        List<String> cells = new ArrayList<>(List.of(name, format((double) histogram.getTotalCount())));
        for (double percentile : PERCENTILES) {
            double micros = (double) histogram.getValueAtPercentile(percentile);
            cells.add(histogram.getTotalCount() == 0 ? "–" : NumberFormats.formatMicros(micros));
        }
        return cells.toArray(String[]::new);
    }

    private void appendReachability() {
        int plotId = 0;
        for (Map.Entry<String, ReachabilityMatrix> entry : report.reachability().entrySet()) {
            ReachabilityMatrix matrix = entry.getValue();
            append(new HtmlBuilder().textElement("h2", "Reachability " + entry.getKey()));
            HtmlBuilder summary = new HtmlBuilder();
            boolean allReachable = matrix.failureCount() == 0;
            String text = (allReachable ? "✓ " : "✗ ") + format(matrix.pairCount() - matrix.failureCount()) + " of "
                    + format(matrix.pairCount()) + " source-destination pairs are reachable among "
                    + matrix.names().size() + " nodes";
            summary.textElement("p", text, "class", allReachable ? "passed" : "failed");
            summary.open("div", "class", "legend");
            appendLegendItem(summary, "good", "reachable");
            appendLegendItem(summary, "bad", "unreachable");
            appendLegendItem(summary, "self", "same node");
            summary.textElement("span", "rows are sources, columns are destinations");
            summary.close();
            plotId++;
            appendCard(summary
                    + (matrix.names().isEmpty() ? "" : ReachabilityPlot.render(matrix, String.valueOf(plotId)))
                    + renderFailures(matrix));
        }
    }

    private static void appendLegendItem(HtmlBuilder out, String cssClass, String text) {
        out.open("span")
                .textElement("i", "", "class", "box " + cssClass)
                .text(text)
                .close();
    }

    private static String renderFailures(ReachabilityMatrix matrix) {
        HtmlBuilder out = new HtmlBuilder();
        List<Integer> rows = new ArrayList<>();
        for (int row = 0; row < matrix.names().size(); row++) {
            if (!matrix.unreachable().get(row).isEmpty()) {
                rows.add(row);
            }
        }
        for (int row : rows.subList(0, Math.min(MAX_FAILED_ROWS, rows.size()))) {
            List<String> names = matrix.unreachable().get(row).stream()
                    .mapToObj(matrix.names()::get)
                    .toList();
            String shown = String.join(", ", names.subList(0, Math.min(MAX_FAILED_NAMES, names.size())));
            int hidden = names.size() - MAX_FAILED_NAMES;
            String suffix = hidden > 0 ? " and " + hidden + " more" : "";
            out.textElement("p", matrix.names().get(row) + " cannot reach " + shown + suffix);
        }
        if (rows.size() > MAX_FAILED_ROWS) {
            out.textElement(
                    "p", "and " + (rows.size() - MAX_FAILED_ROWS) + " more nodes with unreachable destinations");
        }
        return out.toString();
    }

    private void appendDetails() {
        Map<String, List<ReportEntry>> groups = new LinkedHashMap<>();
        report.entries()
                .forEach(entry -> groups.computeIfAbsent(entry.group(), name -> new ArrayList<>())
                        .add(entry));
        if (groups.isEmpty()) {
            return;
        }
        append(new HtmlBuilder().textElement("h2", "Details"));
        body.append("<div class=\"facts\">\n");
        groups.forEach((name, entries) -> {
            HtmlTableBuilder table = new HtmlTableBuilder();
            entries.forEach(entry -> table.addRow(entry.name(), (entry.text() + " " + entry.unit()).strip()));
            appendCard(new HtmlBuilder().textElement("h3", name) + table.build());
        });
        body.append("</div>\n");
    }
}

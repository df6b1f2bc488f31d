package io.wgfabric.scale.report;

import static io.wgfabric.scale.report.NumberFormats.format;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** Renders a report as a single self-contained HTML page that has no scripts and is also well-formed XML. */
final class HtmlReportRenderer {
    private static final int MAX_MARKERS = 100;
    private static final int MAX_FAILED_ROWS = 12;
    private static final int MAX_FAILED_NAMES = 10;

    /** The markup rendered so far, already escaped. */
    private final StringBuilder body = new StringBuilder();

    private final LoadTestResults report;

    private HtmlReportRenderer(LoadTestResults report) {
        this.report = report;
    }

    static String render(LoadTestResults report) {
        HtmlReportRenderer renderer = new HtmlReportRenderer(report);
        renderer.appendHeader();
        renderer.appendReachability();
        renderer.appendLatencies();
        renderer.appendTimeline();
        renderer.appendDistributions();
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
        Stream<String> run = Stream.of(
                report.startTime().toString(),
                "duration " + format(report.duration().toNanos() / 1e9) + " s");
        Stream<String> machine = report.entries().stream()
                .filter(entry -> entry.group().equals(SystemInfo.GROUP))
                .map(entry -> entry.name() + ": " + withUnit(entry));
        out.textElement("p", Stream.concat(run, machine).collect(Collectors.joining(" · ")));
        out.open("div", "class", "tiles");
        for (ReportEntry entry : report.headlines()) {
            out.open("div", "class", "tile")
                    .textElement("h3", entry.name())
                    .open("b")
                    .text(entry.text());
            if (!entry.unit().isEmpty()) {
                out.textElement("small", " " + entry.unit());
            }
            out.close().textElement("span", entry.note()).close();
        }
        append(out.close());
    }

    private static String withUnit(ReportEntry entry) {
        return (entry.text() + " " + entry.unit()).strip();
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
        HtmlTableBuilder table = new HtmlTableBuilder(row("interval", "samples", Percentile::label));
        report.series()
                .forEach((name, histogram) -> table.addRow(row(
                        name, format((double) histogram.getTotalCount()), percentile -> percentile.format(histogram))));
        appendCard(table.build());
        append(new HtmlBuilder().textElement("p", "A dash means that there are too few samples for the percentile."));
    }

    private static String[] row(String name, String samples, Function<Percentile, String> cell) {
        return Stream.concat(
                        Stream.of(name, samples),
                        Arrays.stream(Percentile.values()).map(cell))
                .toArray(String[]::new);
    }

    /** Plots the series that have enough samples for a curve. */
    private void appendDistributions() {
        Map<String, Histogram> plotted = new LinkedHashMap<>(report.series());
        plotted.values().removeIf(histogram -> !Percentile.P99.isMeaningful(histogram));
        if (plotted.isEmpty()) {
            return;
        }
        append(new HtmlBuilder().textElement("h2", "Latency distributions"));
        body.append("<div class=\"plots\">\n");
        plotted.forEach((name, histogram) -> {
            String samples = format((double) histogram.getTotalCount()) + " samples";
            HtmlBuilder title = new HtmlBuilder().textElement("h3", name).textElement("p", samples);
            appendCard(title + PercentilePlot.render(name, histogram));
        });
        body.append("</div>\n");
    }

    /** Shows one line per phase, and the matrix only where it has unreachable pairs to locate. */
    private void appendReachability() {
        if (report.reachability().isEmpty()) {
            return;
        }
        append(new HtmlBuilder().textElement("h2", "Reachability"));
        StringBuilder card = new StringBuilder();
        int plotId = 0;
        for (Map.Entry<String, ReachabilityMatrix> entry : report.reachability().entrySet()) {
            ReachabilityMatrix matrix = entry.getValue();
            boolean allReachable = matrix.failureCount() == 0;
            String text = (allReachable ? "✓ " : "✗ ") + format(matrix.pairCount() - matrix.failureCount()) + " of "
                    + format(matrix.pairCount()) + " source-destination pairs among "
                    + matrix.names().size()
                    + " nodes were reachable " + entry.getKey();
            card.append(new HtmlBuilder().textElement("p", text, "class", allReachable ? "passed" : "failed"));
            if (!allReachable) {
                plotId++;
                card.append(renderLegend())
                        .append(ReachabilityPlot.render(matrix, String.valueOf(plotId)))
                        .append(renderFailures(matrix));
            }
        }
        appendCard(card.toString());
    }

    private static String renderLegend() {
        HtmlBuilder legend = new HtmlBuilder().open("div", "class", "legend");
        appendLegendItem(legend, "good", "reachable");
        appendLegendItem(legend, "bad", "unreachable");
        appendLegendItem(legend, "self", "same node");
        return legend.textElement("span", "rows are sources, columns are destinations")
                .close()
                .toString();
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
        groups.remove(SystemInfo.GROUP);
        if (groups.isEmpty()) {
            return;
        }
        append(new HtmlBuilder().textElement("h2", "Details"));
        body.append("<div class=\"facts\">\n");
        groups.forEach((name, entries) -> {
            HtmlTableBuilder table = new HtmlTableBuilder();
            entries.forEach(entry -> table.addRow(entry.name(), withUnit(entry)));
            appendCard(new HtmlBuilder().textElement("h3", name) + table.build());
        });
        body.append("</div>\n");
    }
}

package io.wgfabric.scale.report;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.report.NumberFormats.DisplayTimeUnit;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramLogWriter;

/**
 * Collects the measurements of a load test and writes them to a directory. The run's clock starts at construction.
 * Thread-safe; the report can be written repeatedly while recording continues.
 */
public final class LoadTestReport {
    public static final String HTML_FILE = "report.html";

    public static final String SUMMARY_FILE = "summary.json";

    static final String PERCENTILE_TABLE_EXTENSION = ".hgrm";
    static final String INTERVAL_LOG_EXTENSION = ".hlog";

    private static final int TICKS_PER_HALF_DISTANCE = 5;
    private static final double NANOS_PER_MILLI = 1e6;

    private final String title;
    private final Instant startTime;
    private final long startNanos = System.nanoTime();
    private final Map<String, LatencySeries> series = new LinkedHashMap<>();
    private final List<NodeTimelineEvent> events = new ArrayList<>();
    private final Map<String, ReachabilityMatrix> reachability = new LinkedHashMap<>();
    private final List<ReportEntry> headlines = new ArrayList<>();
    private final List<ReportEntry> entries = new ArrayList<>();

    public LoadTestReport(String title) {
        this(title, Instant.now());
    }

    LoadTestReport(String title, Instant startTime) {
        this.title = title;
        this.startTime = startTime.truncatedTo(ChronoUnit.SECONDS);
    }

    public Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /** Returns the latency histogram with the given name, creating it on first use. */
    public synchronized LatencySeries series(String name) {
        return series.computeIfAbsent(name, key -> new LatencySeries(key, this::elapsed));
    }

    public void recordEvent(NodeTimelineEvent.EventType type, String node) {
        recordEvent(elapsed(), type, node);
    }

    /** Records a node event at the given time since the start of the run. */
    public synchronized void recordEvent(Duration elapsed, NodeTimelineEvent.EventType type, String node) {
        events.add(new NodeTimelineEvent(elapsed, type, node));
    }

    /** Sets the reachability matrix of a test phase, such as {@code after the join}. */
    public synchronized void addReachability(String phase, ReachabilityMatrix matrix) {
        reachability.put(phase, matrix);
    }

    public void addHeadline(String name, double value, String unit) {
        addHeadline(name, value, unit, "");
    }

    /** Adds a metric to the top of the HTML report, with a note that qualifies it. About six fit there. */
    public synchronized void addHeadline(String name, double value, String unit, String note) {
        headlines.add(ReportEntry.headline(name, value, unit, note));
    }

    /** Adds the median of a series as a headline. The note continues with the other percentiles. */
    public void addHeadline(String name, LatencySeries latencies, String note) {
        Histogram histogram = latencies.histogram();
        double median = (double) Percentile.P50.nanos(histogram);
        DisplayTimeUnit unit = DisplayTimeUnit.of(median);
        String others = Arrays.stream(Percentile.values())
                .filter(percentile -> percentile != Percentile.P50 && percentile.isMeaningful(histogram))
                .map(percentile -> percentile.label() + " " + percentile.format(histogram))
                .collect(Collectors.joining(", "));
        addHeadline(
                name,
                median / unit.nanos(),
                unit.symbol(),
                note + "; median of " + histogram.getTotalCount() + ", " + others);
    }

    /** Adds a number to the report under a heading such as a manager's name. */
    public synchronized void addEntry(String group, String name, double value, String unit) {
        entries.add(ReportEntry.of(group, name, value, unit));
    }

    public synchronized void addEntry(String group, String name, String text) {
        entries.add(ReportEntry.of(group, name, text));
    }

    /** Adds the hardware and software of this machine. The HTML report shows them above the headlines. */
    public synchronized void addSystemInfo() {
        entries.addAll(SystemInfo.entries());
    }

    /**
     * Writes the report files to a directory. These are {@value #SUMMARY_FILE}, {@value #HTML_FILE}, and two files
     * per series in HdrHistogram's formats: a percentile table in milliseconds, and an interval log in nanoseconds.
     *
     * @return the path of the HTML report
     * @throws IOException if the directory cannot be created or written
     */
    public Path write(Path directory) throws IOException {
        LoadTestResults snapshot = snapshot();
        Files.createDirectories(directory);
        for (Map.Entry<String, String> file : snapshot.fileNames().entrySet()) {
            Histogram histogram = Objects.requireNonNull(snapshot.series().get(file.getKey()));
            writePercentileTable(directory.resolve(file.getValue() + PERCENTILE_TABLE_EXTENSION), histogram);
            writeIntervalLog(directory.resolve(file.getValue() + INTERVAL_LOG_EXTENSION), series(file.getKey()));
        }
        Files.writeString(
                directory.resolve(SUMMARY_FILE),
                Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(ReportSummary.of(snapshot)) + "\n");
        return Files.writeString(directory.resolve(HTML_FILE), HtmlReportRenderer.render(snapshot));
    }

    private static void writePercentileTable(Path file, Histogram histogram) throws IOException {
        try (PrintStream out = new PrintStream(file.toFile(), StandardCharsets.UTF_8)) {
            histogram.outputPercentileDistribution(out, TICKS_PER_HALF_DISTANCE, NANOS_PER_MILLI);
        }
    }

    /** Writes no tags, which HistogramLogProcessor cannot read by default, and a base time, which other readers need. */
    private void writeIntervalLog(Path file, LatencySeries latencies) throws IOException {
        try (PrintStream out = new PrintStream(file.toFile(), StandardCharsets.UTF_8)) {
            var writer = new HistogramLogWriter(out);
            writer.outputLogFormatVersion();
            writer.outputStartTime(startTime.toEpochMilli());
            writer.outputBaseTime(startTime.toEpochMilli());
            writer.outputLegend();
            latencies
                    .intervals()
                    .forEach((start, histogram) -> writer.outputIntervalHistogram(
                            (double) start.toSeconds(),
                            (double) start.plus(LatencySeries.INTERVAL).toSeconds(),
                            histogram));
        }
    }

    private synchronized LoadTestResults snapshot() {
        Map<String, Histogram> histograms = new LinkedHashMap<>();
        series.forEach((name, latencies) -> histograms.put(name, latencies.histogram()));
        return new LoadTestResults(title, startTime, elapsed(), histograms, events, reachability, headlines, entries);
    }
}

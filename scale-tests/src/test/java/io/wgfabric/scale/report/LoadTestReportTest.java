package io.wgfabric.scale.report;

import static io.wgfabric.scale.report.LoadTestReport.HTML_FILE;
import static io.wgfabric.scale.report.LoadTestReport.SUMMARY_FILE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramLogReader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;
import tools.jackson.databind.JsonNode;

class LoadTestReportTest {
    private static final String MALICIOUS_TEXT = "</td><script>alert('1')</script>\"&\u0000";

    @TempDir
    private Path directory;

    private Document renderPage(LoadTestReport report) throws IOException {
        String text = Files.readString(report.write(directory));
        try {
            return DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(new InputSource(new StringReader(text)));
        } catch (SAXException | ParserConfigurationException e) {
            throw new IOException("report page is not well-formed XML", e);
        }
    }

    private JsonNode readSummary() throws IOException {
        return Json.mapper().readTree(Files.readString(directory.resolve(SUMMARY_FILE)));
    }

    private static List<Element> elements(Document page, String tag) {
        NodeList nodes = page.getElementsByTagName(tag);
        return IntStream.range(0, nodes.getLength())
                .mapToObj(i -> (Element) nodes.item(i))
                .toList();
    }

    private static long countWithClass(Document page, String tag, String cssClass) {
        return elements(page, tag).stream()
                .filter(element ->
                        List.of(element.getAttribute("class").split(" ", -1)).contains(cssClass))
                .count();
    }

    @Test
    void writesPercentilesToAllFiles() throws IOException {
        LoadTestReport report = new LoadTestReport("known");
        for (int millis = 1; millis <= 1_000; millis++) {
            report.series("join latency").record(Duration.ofMillis(millis));
        }

        Document page = renderPage(report);

        List<String> cells =
                elements(page, "td").stream().map(Element::getTextContent).toList();
        assertEquals(
                List.of("join latency", "1,000", "500 ms", "900 ms", "990 ms", "999 ms", "1 s"),
                normalizeRounding(cells));
        JsonNode latency = readSummary().path("latencies").path(0);
        assertEquals(1_000, latency.path("count").asLong());
        assertEquals(500, latency.path("p50Millis").asDouble(), 0.5);
        assertEquals(900, latency.path("p90Millis").asDouble(), 1);
        assertEquals(990, latency.path("p99Millis").asDouble(), 1);
        assertEquals(999, latency.path("p999Millis").asDouble(), 1);
        assertEquals(1_000, latency.path("maxMillis").asDouble(), 1);
        String histogram = Files.readString(
                directory.resolve(latency.path("percentileTable").asString("")));
        assertTrue(histogram.contains("Total count    =         1000"), histogram);
    }

    @Test
    void intervalLogsOfTwoRunsCanBeMerged() throws IOException {
        Instant start = Instant.parse("2026-01-02T03:04:05Z");
        var merged = new Histogram(3);
        for (int millis : List.of(20, 3_000)) {
            var report = new LoadTestReport("run", start);
            report.series("join").record(Duration.ofMillis(millis));
            report.write(directory);

            String file =
                    readSummary().path("latencies").path(0).path("intervalLog").asString();
            try (var reader = new HistogramLogReader(directory.resolve(file).toFile())) {
                var interval = (Histogram) reader.nextIntervalHistogram();
                assertEquals(
                        0, (interval.getStartTimeStamp() - start.toEpochMilli()) % LatencySeries.INTERVAL.toMillis());
                assertEquals((double) start.getEpochSecond(), reader.getStartTimeSec());
                merged.add(interval);
                assertNull(reader.nextIntervalHistogram());
            }
        }

        assertEquals(2, merged.getTotalCount());
        assertEquals(20e6, (double) merged.getMinValue(), 20e3);
        assertEquals(3e9, (double) merged.getMaxValue(), 3e6);
    }

    @Test
    void recordsEachLatencyInTheIntervalInWhichItEnds() {
        var seconds = new ArrayDeque<>(List.of(0, 9, 35));
        var series = new LatencySeries("join", () -> Duration.ofSeconds(seconds.remove()));
        IntStream.range(0, 3).forEach(i -> series.record(Duration.ofMillis(1)));

        assertEquals(
                List.of("0 s: 2", "30 s: 1"),
                series.intervals().entrySet().stream()
                        .map(entry -> entry.getKey().toSeconds() + " s: "
                                + entry.getValue().getTotalCount())
                        .toList());
    }

    /** Replaces "1.00 s" with "1 s". The histogram's third significant digit may be off by one. */
    private static List<String> normalizeRounding(List<String> cells) {
        return cells.stream().map(cell -> cell.equals("1.00 s") ? "1 s" : cell).toList();
    }

    @Test
    void fewSamplesGetNeitherAChartNorHighPercentiles() throws IOException {
        LoadTestReport report = new LoadTestReport("few");
        List.of(100, 200, 300).forEach(millis -> report.series("failover").record(Duration.ofMillis(millis)));
        report.addHeadline("Failover", report.series("failover"), "until the next write");

        Document page = renderPage(report);

        assertEquals(List.of(), elements(page, "svg"));
        assertEquals(
                List.of("failover", "3", "200 ms", "–", "–", "–", "300 ms"),
                elements(page, "td").stream().map(Element::getTextContent).toList());
        assertEquals(
                "until the next write; median of 3, max 300 ms",
                elements(page, "span").get(0).getTextContent());
    }

    @Test
    void showsTheHardwareAboveTheFigures() throws IOException {
        String subtitle =
                elements(renderPage(SampleReports.large()), "p").get(0).getTextContent();

        assertTrue(subtitle.contains("CPUs: " + Runtime.getRuntime().availableProcessors()), subtitle);
    }

    @Test
    void escapesMarkupInNames() throws IOException {
        LoadTestReport report = new LoadTestReport(MALICIOUS_TEXT);
        report.recordEvent(NodeTimelineEvent.EventType.JOINED, MALICIOUS_TEXT);
        report.recordEvent(NodeTimelineEvent.EventType.KILLED, MALICIOUS_TEXT);
        report.series(MALICIOUS_TEXT).record(Duration.ofMillis(3));
        report.addReachability(
                MALICIOUS_TEXT,
                ReachabilityMatrix.builder(List.of(MALICIOUS_TEXT, "b"))
                        .addUnreachable(MALICIOUS_TEXT, "b")
                        .build());
        report.addHeadline(MALICIOUS_TEXT, 1, MALICIOUS_TEXT);
        report.addEntry(MALICIOUS_TEXT, MALICIOUS_TEXT, MALICIOUS_TEXT);

        Document page = renderPage(report);

        assertEquals(List.of(), elements(page, "script"));
        String sanitized = MALICIOUS_TEXT.replace('\u0000', '\uFFFD');
        assertEquals(sanitized, elements(page, "h1").get(0).getTextContent());
        assertTrue(elements(page, "td").stream()
                .anyMatch(cell -> cell.getTextContent().equals(sanitized)));
    }

    @Test
    void givesEachSeriesUniqueSafeFileName() throws IOException {
        LoadTestReport report = new LoadTestReport("files");
        List.of("a/b", "a b", "../../a", "…")
                .forEach(name -> report.series(name).record(Duration.ZERO));

        report.write(directory);

        try (Stream<Path> files = Files.walk(directory)) {
            Set<String> names = files.filter(Files::isRegularFile)
                    .map(file -> directory.relativize(file).toString())
                    .collect(Collectors.toCollection(TreeSet::new));
            Set<String> expected = new TreeSet<>(Set.of(HTML_FILE, SUMMARY_FILE));
            List.of("a-b", "a-b-2", "a", "series")
                    .forEach(name -> expected.addAll(Set.of(name + ".hgrm", name + ".hlog")));
            assertEquals(expected, names);
        }
    }

    @Test
    void rendersEmptyReport() throws IOException {
        assertEquals(
                1, elements(renderPage(new LoadTestReport("nothing")), "h1").size());

        LoadTestReport empty = new LoadTestReport("empty series and matrix");
        empty.series("never");
        empty.addReachability("no nodes", ReachabilityMatrix.builder(List.of()).build());
        empty.addReachability(
                "one node", ReachabilityMatrix.builder(List.of("m1")).build());

        Document page = renderPage(empty);

        assertEquals("–", elements(page, "td").get(2).getTextContent());
        assertEquals(2, countWithClass(page, "p", "passed"));
        assertEquals(0, readSummary().path("latencies").path(0).path("count").asLong(-1));
    }

    @Test
    void countsAndHighlightsFailedPairs() throws IOException {
        LoadTestReport report = new LoadTestReport("reach");
        report.addReachability(
                "then",
                ReachabilityMatrix.builder(List.of("a", "b", "c", "d"))
                        .addUnreachable("a", "c")
                        .addUnreachable("a", "d")
                        .addUnreachable("c", "a")
                        .build());

        Document page = renderPage(report);

        assertEquals(
                "✗ 9 of 12 source-destination pairs among 4 nodes were reachable then",
                elements(page, "p").get(1).getTextContent());
        List<String> titles =
                elements(page, "title").stream().map(Element::getTextContent).toList();
        assertEquals(List.of("reach", "a → c … d", "c → a"), titles);
        assertEquals(
                2,
                elements(page, "rect").stream()
                        .filter(rect -> rect.getAttribute("fill").equals("url(#bad1)"))
                        .count());
        assertEquals(
                3, readSummary().path("reachability").path(0).path("failed").asInt());
    }

    @Test
    void timelineHasCurvePerStepAndLinePerMark() throws IOException {
        LoadTestReport report = new LoadTestReport("time");
        report.recordEvent(Duration.ofSeconds(4), NodeTimelineEvent.EventType.JOINED, "b");
        report.recordEvent(Duration.ofSeconds(2), NodeTimelineEvent.EventType.JOINED, "a");
        report.recordEvent(Duration.ofSeconds(1), NodeTimelineEvent.EventType.STARTED, "a");
        report.recordEvent(Duration.ofSeconds(3), NodeTimelineEvent.EventType.KILLED, "m1");

        Document page = renderPage(report);

        assertEquals(2, countWithClass(page, "path", "line"));
        assertEquals(1, countWithClass(page, "line", "mark"));
        JsonNode joined = readSummary().path("steps").path(1);
        assertEquals("joined", joined.path("kind").asString(""));
        assertEquals(2, joined.path("firstSeconds").asDouble());
        assertEquals(4, joined.path("lastSeconds").asDouble());
        assertEquals("m1", readSummary().path("marks").path(0).path("node").asString(""));
    }

    @Test
    void pageIsSelfContained() throws IOException {
        Document page = renderPage(SampleReports.large());

        for (Element element : elements(page, "*")) {
            assertFalse(element.hasAttribute("href") || element.hasAttribute("src"), element.getTagName());
        }
        assertFalse(ReportStylesheet.CSS.contains("url("));
        assertEquals(5 + 1 + 1, elements(page, "svg").size());
    }

    @Test
    void rejectsInvalidInput() {
        LoadTestReport report = new LoadTestReport("refused");
        LatencySeries series = report.series("s");
        assertThrows(IllegalArgumentException.class, () -> series.record(Duration.ofNanos(-1)));
        assertThrows(IllegalArgumentException.class, () -> series.record(LatencySeries.MAX_LATENCY.plusNanos(1)));
        assertThrows(IllegalArgumentException.class, () -> ReachabilityMatrix.builder(List.of("a", "a")));
        ReachabilityMatrix.Builder matrix = ReachabilityMatrix.builder(List.of("a"));
        assertThrows(IllegalArgumentException.class, () -> matrix.addUnreachable("a", "b"));
        assertThrows(IllegalArgumentException.class, () -> matrix.addUnreachable("a", "a"));
    }
}

package io.wgfabric.scale.report;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.HdrHistogram.Histogram;

/** The contents of a load test report at one point in time, with events in chronological order. */
record LoadTestResults(
        String title,
        Instant startTime,
        Duration duration,
        Map<String, Histogram> series,
        List<NodeTimelineEvent> events,
        Map<String, ReachabilityMatrix> reachability,
        List<ReportEntry> headlines,
        List<ReportEntry> entries) {
    LoadTestResults {
        series = new LinkedHashMap<>(series);
        reachability = new LinkedHashMap<>(reachability);
        events = events.stream()
                .sorted(Comparator.comparing(NodeTimelineEvent::elapsed))
                .toList();
        headlines = List.copyOf(headlines);
        entries = List.copyOf(entries);
    }

    /** Returns a unique, safe file name for each latency series, without an extension. */
    Map<String, String> fileNames() {
        Map<String, String> names = new LinkedHashMap<>();
        Set<String> usedNames = new HashSet<>();
        for (String name : series.keySet()) {
            String sanitized = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
            String stem = sanitized.replaceAll("^-|-$", "");
            String base = stem.isEmpty() ? "series" : stem;
            String file = base;
            for (int suffix = 2; !usedNames.add(file); suffix++) {
                file = base + "-" + suffix;
            }
            names.put(name, file);
        }
        return names;
    }

    /** Returns the one-off events, such as kills and key rotations, that the timeline shows as markers. */
    List<NodeTimelineEvent> markers() {
        return events.stream().filter(event -> !event.type().isMilestone()).toList();
    }

    List<NodeTimelineEvent> milestones(NodeTimelineEvent.EventType type) {
        return events.stream().filter(event -> event.type() == type).toList();
    }
}

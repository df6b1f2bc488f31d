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

/**
 * A report as it was at one moment.
 *
 * @param events all events, in the order of time
 */
record ReportData(
        String title,
        Instant started,
        Duration took,
        Map<String, Histogram> series,
        List<NodeEvent> events,
        Map<String, ReachMatrix> reach,
        List<Fact> headlines,
        List<Fact> facts) {
    ReportData {
        series = new LinkedHashMap<>(series);
        reach = new LinkedHashMap<>(reach);
        events = events.stream().sorted(Comparator.comparing(NodeEvent::at)).toList();
        headlines = List.copyOf(headlines);
        facts = List.copyOf(facts);
    }

    /**
     * Returns the names of files by the names of the series. A series' name is for people and may hold anything, so a
     * file's name is made of its harmless characters.
     */
    Map<String, String> fileNames() {
        Map<String, String> names = new LinkedHashMap<>();
        Set<String> taken = new HashSet<>();
        for (String name : series.keySet()) {
            String plain = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
            String stem = plain.replaceAll("^-|-$", "");
            String base = stem.isEmpty() ? "series" : stem;
            String file = base + ".hgrm";
            for (int number = 2; !taken.add(file); number++) {
                file = base + "-" + number + ".hgrm";
            }
            names.put(name, file);
        }
        return names;
    }

    /** Returns the events that are no steps of every node. */
    List<NodeEvent> marks() {
        return events.stream().filter(event -> !event.kind().isStep()).toList();
    }

    List<NodeEvent> steps(NodeEvent.Kind kind) {
        return events.stream().filter(event -> event.kind() == kind).toList();
    }
}

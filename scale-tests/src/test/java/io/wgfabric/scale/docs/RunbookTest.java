package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.scale.docs.MarkdownCommandParser.Entry;
import io.wgfabric.scale.docs.ShellTranscriptRunner.StepResult;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.TestClusterException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the example commands in the documentation on a real cluster. Each command's output must match the document.
 * With {@code -Drunbook.write=true}, the document is updated with the actual output.
 */
final class RunbookTest {
    private static final boolean UPDATE_DOCUMENT = Boolean.getBoolean("runbook.write");

    private static final Map<String, List<String>> HOSTS_TO_CRASH = Map.ofEntries(
            Map.entry("Replace a dead manager", List.of("m3")),
            Map.entry("Lose the majority", List.of("m1", "m2")),
            Map.entry("Restore when no manager is left", List.of("m1", "m3")),
            Map.entry("The first disk", List.of("m1")),
            Map.entry("The second disk", List.of("m2")),
            Map.entry("The third disk", List.of("m3")),
            Map.entry("All disks", List.of("m1", "m2", "m3")));

    /** The hosts whose IP address changes, keyed by runbook heading. It changes before that section runs. */
    private static final Map<String, List<String>> HOSTS_TO_RENUMBER =
            Map.of("Move the managers", List.of("m1", "m2", "m3"));

    private final Map<Entry, Entry> updatedEntries = new HashMap<>();
    private final Map<String, List<Duration>> sectionTimes = new LinkedHashMap<>();

    @Tag("runbook")
    @ParameterizedTest
    @ValueSource(strings = {"RUNBOOK.md", "COMPARISON.md"})
    void commandOutputMatchesDocument(String name) throws IOException {
        runDocument(name);
    }

    @Tag("drills")
    @Test
    void recoversFromLossOfEachDiskAndOfAllDisks() throws IOException {
        runDocument("DRILL.md");
        sectionTimes.forEach((section, durations) -> System.out.println(section + ": " + durations.size()
                + " commands in " + Durations.format(durations.stream().reduce(Duration.ZERO, Duration::plus))));
    }

    private void runDocument(String name) throws IOException {
        MarkdownCommandParser document = MarkdownCommandParser.read(Path.of("..", "docs", name));
        assertEquals(List.of(), document.orphanedLines(), "code blocks that are not part of any command");
        List<String> failures = new ArrayList<>();
        try (ShellTranscriptRunner runner = new ShellTranscriptRunner(document.hosts())) {
            String section = "";
            for (Entry entry : document.entries()) {
                if (!entry.section().equals(section)) {
                    section = entry.section();
                    HOSTS_TO_CRASH.getOrDefault(section, List.of()).forEach(runner::crash);
                    HOSTS_TO_RENUMBER.getOrDefault(section, List.of()).forEach(runner::changeAddress);
                }
                long startNanos = System.nanoTime();
                String failure = runEntry(runner, entry);
                sectionTimes.computeIfAbsent(section, key -> new ArrayList<>()).add(Durations.since(startNanos));
                if (!failure.isEmpty()) {
                    failures.add(name + ":" + (entry.line() + 1) + ": " + entry.host() + "$ " + entry.command() + "\n"
                            + failure);
                }
            }
        }
        document.rewrite(updatedEntries);
        assertEquals("", String.join("\n\n", failures));
    }

    /** Checks the output of one documented command. Returns a description of the mismatch, or "" if none. */
    private String runEntry(ShellTranscriptRunner runner, Entry entry) {
        StepResult result;
        try {
            result = runner.run(entry);
        } catch (TestClusterException e) {
            return String.valueOf(e.getMessage());
        }
        String output = String.join("\n", result.lines());
        if (entry.output().isEmpty()) {
            if (UPDATE_DOCUMENT) {
                updatedEntries.put(entry, entry.with(result.command(), List.of()));
            }
            return result.status() == 0 ? "" : "exit status " + result.status() + ":\n" + output;
        }
        boolean matches = CommandOutputMatcher.matches(entry.output(), result.lines());
        if (UPDATE_DOCUMENT && !(matches && CommandOutputMatcher.isPartial(entry.output()))) {
            updatedEntries.put(entry, entry.with(result.command(), result.lines()));
            return "";
        }
        return matches ? "" : "actual output:\n" + output;
    }
}

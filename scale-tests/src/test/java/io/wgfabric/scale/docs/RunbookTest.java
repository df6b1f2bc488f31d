package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.scale.docs.Transcript.Entry;
import io.wgfabric.scale.docs.Walk.Done;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.LabException;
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
 * Does what a document says, from its first command to its last, with real managers and peers, and compares what they
 * print with what it shows. With {@code -Drunbook.write=true} the document gets what was printed.
 */
final class RunbookTest {
    private static final boolean WRITE = Boolean.getBoolean("runbook.write");

    /** Machines that lose their power where a section begins, since it is about that. */
    private static final Map<String, List<String>> LOST = Map.of(
            "Replace a dead manager",
            List.of("m3"),
            "Lose the majority",
            List.of("m1", "m2"),
            "Restore when no manager is left",
            List.of("m1", "m3"),
            "The first disk",
            List.of("m1"),
            "The second disk",
            List.of("m2"),
            "The third disk",
            List.of("m3"),
            "All disks",
            List.of("m1", "m2", "m3"));

    /** Machines that have another address from where a section begins. */
    private static final Map<String, List<String>> MOVED = Map.of("Move the managers", List.of("m1", "m2", "m3"));

    private final Map<Entry, Entry> printed = new HashMap<>();
    private final Map<String, List<Duration>> times = new LinkedHashMap<>();

    @Tag("runbook")
    @ParameterizedTest
    @ValueSource(strings = {"RUNBOOK.md", "COMPARISON.md"})
    void everyCommandDoesWhatTheDocumentSays(String name) throws IOException {
        walk(name);
    }

    @Tag("drills")
    @Test
    void everyDiskIsLostInTurn_andThenAll() throws IOException {
        walk("DRILL.md");
        times.forEach((section, all) -> System.out.println(section + ": " + all.size() + " commands in "
                + Durations.format(all.stream().reduce(Duration.ZERO, Duration::plus))));
    }

    private void walk(String name) throws IOException {
        Transcript document = Transcript.read(Path.of("..", "docs", name));
        assertEquals(List.of(), document.strays(), "code that belongs to no command");
        List<String> wrong = new ArrayList<>();
        try (Walk walk = new Walk(document.machines())) {
            String section = "";
            for (Entry entry : document.entries()) {
                if (!entry.section().equals(section)) {
                    section = entry.section();
                    LOST.getOrDefault(section, List.of()).forEach(walk::crash);
                    MOVED.getOrDefault(section, List.of()).forEach(walk::move);
                }
                long began = System.nanoTime();
                String what = wrong(walk, entry);
                times.computeIfAbsent(section, key -> new ArrayList<>()).add(Durations.since(began));
                if (!what.isEmpty()) {
                    wrong.add(name + ":" + (entry.line() + 1) + ": " + entry.machine() + "$ " + entry.command() + "\n"
                            + what);
                }
            }
        }
        document.rewrite(printed);
        assertEquals("", String.join("\n\n", wrong));
    }

    /**
     * Returns what is wrong with an entry; empty if all is as the document says. The entries after it are done in any
     * case.
     */
    private String wrong(Walk walk, Entry entry) {
        Done done;
        try {
            done = walk.type(entry);
        } catch (LabException e) {
            return String.valueOf(e.getMessage());
        }
        String said = String.join("\n", done.lines());
        if (entry.output().isEmpty()) {
            if (WRITE) {
                printed.put(entry, entry.with(done.command(), List.of()));
            }
            return done.status() == 0 ? "" : "exit status " + done.status() + ":\n" + said;
        }
        boolean alike = Likeness.of(entry.output(), done.lines());
        if (WRITE && !(alike && Likeness.isPartial(entry.output()))) {
            printed.put(entry, entry.with(done.command(), done.lines()));
            return "";
        }
        return alike ? "" : "printed:\n" + said;
    }
}

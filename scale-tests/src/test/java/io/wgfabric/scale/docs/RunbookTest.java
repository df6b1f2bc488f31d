package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.scale.docs.MarkdownCommandParser.Crash;
import io.wgfabric.scale.docs.MarkdownCommandParser.Entry;
import io.wgfabric.scale.docs.MarkdownCommandParser.Renumber;
import io.wgfabric.scale.docs.MarkdownCommandParser.Setup;
import io.wgfabric.scale.docs.MarkdownCommandParser.Step;
import io.wgfabric.scale.docs.ShellTranscriptRunner.StepResult;
import io.wgfabric.simulation.TestClusterException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs every documentation page that has a transcript on its own new hosts. Each command's output must match the page.
 * {@link MarkdownCommandParser} describes the syntax. {@code -Drunbook.page=dns} selects one page, and
 * {@code -Drunbook.write=true} updates the pages with the actual output.
 */
final class RunbookTest {
    private static final boolean UPDATE_DOCUMENT = Boolean.getBoolean("runbook.write");
    private static final String SELECTED_PAGE = System.getProperty("runbook.page", "");

    private final Map<Entry, Entry> updatedEntries = new HashMap<>();

    static List<Path> pages() throws IOException {
        return transcripts(Stream.concat(
                Stream.of(Path.of("..", "README.md")), RepositoryFiles.list(Path.of("..", "docs")).stream()));
    }

    static List<Path> drills() throws IOException {
        return transcripts(RepositoryFiles.list(Path.of("src", "test", "resources")).stream());
    }

    private static List<Path> transcripts(Stream<Path> files) throws IOException {
        List<Path> pages = new ArrayList<>();
        for (Path file : files.filter(path -> path.toString().endsWith(".md")).toList()) {
            if (!MarkdownCommandParser.read(file).entries().isEmpty()) {
                pages.add(file);
            }
        }
        return pages;
    }

    @Tag("runbook")
    @TestFactory
    Stream<DynamicTest> commandOutputMatchesPage() throws IOException {
        return selected(pages());
    }

    @Tag("drills")
    @TestFactory
    Stream<DynamicTest> commandOutputMatchesDrill() throws IOException {
        return selected(drills());
    }

    private Stream<DynamicTest> selected(List<Path> pages) {
        return pages.stream()
                .filter(page -> SELECTED_PAGE.isEmpty() || page.endsWith(SELECTED_PAGE + ".md"))
                .map(page -> DynamicTest.dynamicTest(page.toString(), () -> runPage(page)));
    }

    private void runPage(Path page) throws IOException {
        updatedEntries.clear();
        MarkdownCommandParser document = MarkdownCommandParser.read(page);
        assertEquals(List.of(), document.orphanedLines(), "indented lines that are not part of any command");
        List<String> failures = new ArrayList<>();
        try (ShellTranscriptRunner runner = new ShellTranscriptRunner(document.hosts())) {
            for (Step step : document.steps()) {
                if (step instanceof Setup setup) {
                    runner.run(setup);
                } else if (step instanceof Crash) {
                    runner.crash(step.host());
                } else if (step instanceof Renumber) {
                    runner.changeAddress(step.host());
                } else if (step instanceof Entry entry) {
                    String failure = runEntry(runner, entry);
                    if (!failure.isEmpty()) {
                        failures.add(page + ":" + (entry.line() + 1) + ": " + entry.host() + "$ " + entry.command()
                                + "\n" + failure);
                    }
                }
            }
        } catch (TestClusterException e) {
            failures.add(page + ": " + e.getMessage());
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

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
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs every documentation page that has a transcript on its own new hosts. Each command's output must match the page.
 * A page runs in the stage of the feature that it describes.
 * {@link MarkdownCommandParser} describes the syntax. {@code -Drunbook.page=dns} selects one page, and
 * {@code -Drunbook.write=true} updates the pages with the actual output.
 */
final class RunbookTest {
    private static final boolean UPDATE_DOCUMENT = Boolean.getBoolean("runbook.write");
    private static final String SELECTED_PAGE = System.getProperty("runbook.page", "");

    private final Map<Entry, Entry> updatedEntries = new HashMap<>();

    /** Returns the pages that have a transcript. Drills are such pages that are not part of the documentation. */
    static List<Path> pages() throws IOException {
        List<Path> files = new ArrayList<>(List.of(Path.of("..", "README.md")));
        files.addAll(RepositoryFiles.list(Path.of("..", "docs")));
        files.addAll(RepositoryFiles.list(Path.of("src", "test", "resources")));
        List<Path> pages = new ArrayList<>();
        for (Path file : files) {
            if (file.toString().endsWith(".md")
                    && !MarkdownCommandParser.read(file).entries().isEmpty()) {
                pages.add(file);
            }
        }
        return pages;
    }

    private static String name(Path page) {
        return RepositoryFiles.name(page).replace(".md", "");
    }

    @Test
    void everyPageIsInOneStage() throws IOException {
        List<String> listed = Stream.of(RunbookTest.class.getDeclaredMethods())
                .map(method -> method.getAnnotation(ValueSource.class))
                .filter(Objects::nonNull)
                .flatMap(names -> Stream.of(names.strings()))
                .sorted()
                .toList();

        assertEquals(pages().stream().map(RunbookTest::name).sorted().toList(), listed);
    }

    @Tag("managers")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "high-availability",
                "upgrade",
                "backup-and-recovery",
                "manager-recovery",
                "disk-loss-drill",
                "restore-drill"
            })
    void managers(String page) throws IOException {
        run(page);
    }

    @Tag("nodes")
    @ParameterizedTest
    @ValueSource(
            strings = {"README", "quick-start", "install", "tokens-and-nodes", "troubleshooting", "prose-commands-drill"
            })
    void nodes(String page) throws IOException {
        run(page);
    }

    @Tag("keys")
    @ParameterizedTest
    @ValueSource(strings = "key-rotation")
    void keys(String page) throws IOException {
        run(page);
    }

    @Tag("policy")
    @ParameterizedTest
    @ValueSource(strings = "access-policy")
    void policy(String page) throws IOException {
        run(page);
    }

    @Tag("dns")
    @ParameterizedTest
    @ValueSource(strings = "dns")
    void dns(String page) throws IOException {
        run(page);
    }

    @Tag("routes")
    @ParameterizedTest
    @ValueSource(strings = "subnet-routers-and-exit-nodes")
    void routes(String page) throws IOException {
        run(page);
    }

    @Tag("devices")
    @ParameterizedTest
    @ValueSource(strings = "devices")
    void devices(String page) throws IOException {
        run(page);
    }

    @Tag("migration")
    @ParameterizedTest
    @ValueSource(strings = "migrate-wireguard-server")
    void migration(String page) throws IOException {
        run(page);
    }

    @Tag("services")
    @ParameterizedTest
    @ValueSource(strings = "services")
    void services(String page) throws IOException {
        run(page);
    }

    @Tag("identity")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "operators",
                "single-sign-on",
                "employee-devices",
                "off-boarding",
                "help-desk",
                "change-identity-provider",
                "restore-with-employees",
                "workload-identity"
            })
    void identity(String page) throws IOException {
        run(page);
    }

    @Tag("monitoring")
    @ParameterizedTest
    @ValueSource(strings = {"monitoring", "flow-logs", "audit-log"})
    void monitoring(String page) throws IOException {
        run(page);
    }

    @Tag("userspace")
    @ParameterizedTest
    @ValueSource(strings = "userspace")
    void userspace(String page) throws IOException {
        run(page);
    }

    @Tag("api")
    @ParameterizedTest
    @ValueSource(strings = {"tls", "declarative-configuration"})
    void api(String page) throws IOException {
        run(page);
    }

    private void run(String name) throws IOException {
        if (SELECTED_PAGE.isEmpty() || SELECTED_PAGE.equals(name)) {
            runPage(pages().stream()
                    .filter(page -> name(page).equals(name))
                    .findFirst()
                    .orElseThrow());
        }
    }

    private void runPage(Path page) throws IOException {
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

package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows on small source trees that each documentation check finds its faults and accepts correct pages. */
final class DocumentationCheckerTest {
    /** A constant, so that the check of this repository does not take the test data for references to its pages. */
    private static final String DOCS = "docs/";

    private final Path root;

    DocumentationCheckerTest(@TempDir Path root) {
        this.root = root;
    }

    private void write(String path, String... lines) throws IOException {
        Files.createDirectories(root.resolve(path).resolveSibling("."));
        Files.write(root.resolve(path), List.of(lines));
    }

    private static List<String> locations(List<String> problems) {
        return problems.stream().map(problem -> problem.split(": ", 2)[0]).toList();
    }

    @Test
    void findsMissingFilesAndAnchors() throws IOException {
        write(DOCS + "a.md", "# Use `--dry_run`, *twice*?", "## Check", "## Check", "```text", "# Comment", "```");
        write(
                "README.md",
                "[ok](" + DOCS + "a.md#use---dry_run-twice) [ok](/" + DOCS + "a.md#check-1) [ok](docs) [ok](#top)",
                "[ok](https://example.net/x) `[code](gone.md)` <a id=\"top\"></a>",
                "[bad](" + DOCS + "a.md#check-2)",
                "[bad](" + DOCS + "a.md#comment)",
                "![bad](gone.png)",
                "and <img src=\"gone.png\">",
                "",
                "| table |",
                "|---|",
                "| [bad](..) |");

        assertEquals(
                List.of("README.md:3", "README.md:4", "README.md:5", "README.md:6", "README.md:10"),
                locations(new DocumentationChecker(root).brokenLinks()));
    }

    @Test
    void findsStaleMentionsInSources() throws IOException {
        write(DOCS + "a.md", "# Title");
        write(".ci/run", "see " + DOCS + "a.md#title.", DOCS + "a.md#other", "read(\"../" + DOCS + "gone.md\")");
        write("target/old", DOCS + "gone.md");

        assertEquals(List.of(".ci/run:2", ".ci/run:3"), locations(new DocumentationChecker(root).brokenMentions()));
    }

    @Test
    void findsPagesThatTheIndexDoesNotLeadTo() throws IOException {
        write(DOCS + "README.md", "[cli](cli/) [project](../README.md)");
        write(DOCS + "cli/README.md", "[node](node.md#list)");
        write(DOCS + "cli/node.md", "[index](../README.md)");
        write(DOCS + "orphan.md", "[index](README.md)");
        write("README.md", "[orphan](" + DOCS + "orphan.md)");

        assertEquals(List.of(DOCS + "orphan.md:1"), locations(new DocumentationChecker(root).unreachablePages()));
    }

    @Test
    void findsCommandsThatTheNamedScriptDoesNotRun() throws IOException {
        write(
                "check",
                "# apt purge a, as in comment.md",
                "quiet apt -y \\",
                "  install a_$version.deb",
                "follow read.md");
        String start = "<!-- tested by: check -->\n```sh";
        write("good.md", start, "apt install a_1.0.deb  # as root", "```");
        write("read.md", start, "make", "```");
        write("comment.md", start, "apt install a && apt purge a", "```");
        write("option.md", start, "apt install --reinstall a", "```");

        assertEquals(
                List.of(
                        "comment.md:1: check does not run: apt purge a",
                        "option.md:1: check does not run: apt install --reinstall a"),
                new DocumentationChecker(root).untestedCodeBlocks());
    }

    @Test
    void findsCodeBlocksThatNoTestExecutes() throws IOException {
        write("src/InstallTest.java");
        write(DOCS + "good.md", "    m1$ id", "", "<!-- tested by: InstallTest -->", "```sh", "```");
        write(DOCS + "indented.md", "    fabric status");
        write(DOCS + "language.md", "```", "```");
        write(DOCS + "missing.md", "<!-- tested by: GoneTest -->", "```sh", "```");
        write("README.md", "```sh", "```");

        assertEquals(
                List.of("README.md:1", DOCS + "indented.md:1", DOCS + "language.md:1", DOCS + "missing.md:1"),
                locations(new DocumentationChecker(root).untestedCodeBlocks()));
    }
}

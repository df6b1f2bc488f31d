package io.wgfabric.javalin.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompletionTest {
    /**
     * A script that sets the variables which bash sets when somebody presses Tab after these arguments, and prints the
     * offered words.
     */
    private static final String PRESS_TAB = """
            # Bash has it only while a key is pressed.
            compopt() { :; }
            source "$0"
            function=$(complete -p fabric | sed -n 's/.* -F \\([^ ]*\\) .*/\\1/p')
            COMP_WORDS=("$@")
            COMP_CWORD=$(($# - 1))
            COMP_LINE="$*"
            COMP_POINT=${#COMP_LINE}
            COMP_TYPE=9
            "$function"
            printf '%s\\n' "${COMPREPLY[@]}"
            """;

    /**
     * A script that runs an interactive zsh on a terminal of its own: it types the words and Tab, and waits for the
     * offered words.
     */
    private static final String PRESS_TAB_IN_ZSH = """
            zmodload zsh/zpty
            zpty -b shell 'TERM=dumb zsh -f -i'
            zpty -w shell "source $1; print load''ed"
            zpty -r -m shell shown '*loaded*'
            zpty -w -n shell "$2"$'\t'
            zpty -r -m shell shown "$3"
            zpty -d shell
            """;

    private static final Path ZSH = Path.of("/bin/zsh");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    @SuppressWarnings("NullAway.Init")
    private Path script;

    @BeforeEach
    void write() throws IOException {
        Run run = Run.of("completion", "bash");
        assertEquals(0, run.exit(), run.err());
        script = Files.writeString(folder.resolve("fabric"), run.out());
    }

    private static String bash(String... arguments) throws Exception {
        String[] command = new String[arguments.length + 2];
        command[0] = "bash";
        command[1] = "--norc";
        System.arraycopy(arguments, 0, command, 2, arguments.length);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(process.waitFor(60, TimeUnit.SECONDS));
        assertEquals(0, process.exitValue(), Arrays.toString(arguments) + ": " + said);
        return said;
    }

    private List<String> completed(String... words) throws Exception {
        String[] arguments = new String[words.length + 3];
        arguments[0] = "-c";
        arguments[1] = PRESS_TAB;
        arguments[2] = script.toString();
        System.arraycopy(words, 0, arguments, 3, words.length);
        return bash(arguments)
                .lines()
                .map(String::strip)
                .filter(word -> !word.isEmpty())
                .toList();
    }

    @Test
    void scriptIsWhatBashReads() throws Exception {
        assertEquals("", bash("-n", script.toString()));
    }

    @Test
    void commandsAreCompleted() throws Exception {
        assertEquals(List.of("node"), completed("fabric", "no"));
        assertEquals(
                List.of("rotate", "routes"),
                completed("fabric", "node", "ro").stream().sorted().toList());
        assertEquals(List.of("doctor"), completed("fabric", "doc"));
    }

    @Test
    void namesOfNodesAreAskedFor() throws Exception {
        Path fabric = Files.writeString(
                Files.createDirectory(folder.resolve("bin")).resolve("fabric"),
                "#!/bin/sh\n[ \"$*\" = 'node list -q' ] && printf 'db-1\\nweb-1\\nweb-2\\n'\n");
        assertTrue(fabric.toFile().setExecutable(true));
        Files.writeString(script, "PATH=" + fabric.getParent() + ":$PATH\n" + Files.readString(script));

        assertEquals(List.of("web-1", "web-2"), completed("fabric", "node", "show", "w"));
    }

    @Test
    void optionsAndTheirValuesAreCompleted() throws Exception {
        assertEquals(List.of("--watch"), completed("fabric", "status", "--wa"));
        assertEquals(
                List.of("json", "text"),
                completed("fabric", "peer", "run", "--log-format", "").stream()
                        .sorted()
                        .toList());
        assertEquals(
                List.of("json", "table", "wide", "yaml"),
                completed("fabric", "status", "-o", "").stream().sorted().toList());
    }

    @Test
    @Tag("host")
    void zshCompletesCommandsOptionsAndTheirValues() throws Exception {
        Run run = Run.of("completion", "zsh");
        assertEquals(0, run.exit(), run.err());
        Files.writeString(script, run.out());
        assertTrue(Files.isExecutable(ZSH), "there is no " + ZSH + ": install the package zsh");

        zshShows("fabric doc", "*fabric doctor*");
        zshShows("fabric node ro", "*rotate*routes*");
        zshShows("fabric status --wa", "*--watch*");
        zshShows("fabric status -o ", "*json*table*wide*yaml*");
    }

    private void zshShows(String typed, String pattern) throws Exception {
        List<String> command = List.of(
                "timeout",
                "60",
                ZSH.toString(),
                "-f",
                "-c",
                PRESS_TAB_IN_ZSH,
                "zsh",
                script.toString(),
                typed,
                pattern);
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD);
        // The folder where zsh keeps what it found; otherwise that is the home of the user who runs the tests.
        builder.environment().put("ZDOTDIR", folder.toString());
        Process process = builder.start();
        assertEquals(0, process.waitFor(), () -> "'" + typed + "' and the tabulator key never showed " + pattern);
    }

    @Test
    void otherShellsAreRefused() {
        assertEquals(2, Run.of("completion", "fish").exit());
    }
}

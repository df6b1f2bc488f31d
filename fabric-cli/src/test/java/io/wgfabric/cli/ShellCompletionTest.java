package io.wgfabric.cli;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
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

class ShellCompletionTest {
    /** A bash script that simulates pressing Tab after its arguments and prints the completions. */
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

    /** A script that types some input and Tab into an interactive zsh and waits for the expected completions. */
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
    private Path tempDir;

    private Path script;

    @BeforeEach
    void writeScript() throws IOException {
        CapturedCliResult result = CapturedCliResult.execute("completion", "bash");
        assertExitCode(0, result);
        script = Files.writeString(tempDir.resolve("fabric"), result.out());
    }

    private static String bash(String... arguments) throws Exception {
        String[] command = CapturedCliResult.concat(new String[] {"bash", "--norc"}, arguments);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(process.waitFor(60, TimeUnit.SECONDS));
        assertEquals(0, process.exitValue(), Arrays.toString(arguments) + ": " + output);
        return output;
    }

    private List<String> complete(String... words) throws Exception {
        String[] arguments = CapturedCliResult.concat(new String[] {"-c", PRESS_TAB, script.toString()}, words);
        return bash(arguments)
                .lines()
                .map(String::strip)
                .filter(word -> !word.isEmpty())
                .toList();
    }

    @Test
    void scriptIsValidBash() throws Exception {
        assertEquals("", bash("-n", script.toString()));
    }

    @Test
    void completesCommands() throws Exception {
        assertEquals(List.of("node"), complete("fabric", "no"));
        assertEquals(
                List.of("rotate", "routes"),
                complete("fabric", "node", "ro").stream().sorted().toList());
        assertEquals(List.of("doctor"), complete("fabric", "doc"));
    }

    @Test
    void completesNodeNames() throws Exception {
        Path fabric = Files.writeString(
                Files.createDirectory(tempDir.resolve("bin")).resolve("fabric"),
                "#!/bin/sh\n[ \"$*\" = 'node list -q' ] && printf 'db-1\\nweb-1\\nweb-2\\n'\n");
        assertTrue(fabric.toFile().setExecutable(true));
        Files.writeString(script, "PATH=" + fabric.getParent() + ":$PATH\n" + Files.readString(script));

        assertEquals(List.of("web-1", "web-2"), complete("fabric", "node", "show", "w"));
    }

    @Test
    void completesOptionsAndValues() throws Exception {
        assertEquals(List.of("--watch"), complete("fabric", "status", "--wa"));
        assertEquals(
                List.of("json", "text"),
                complete("fabric", "peer", "run", "--log-format", "").stream()
                        .sorted()
                        .toList());
        assertEquals(
                List.of("json", "table", "wide", "yaml"),
                complete("fabric", "status", "-o", "").stream().sorted().toList());
    }

    @Test
    @Tag("host")
    void zshCompletesCommandsOptionsAndValues() throws Exception {
        CapturedCliResult result = CapturedCliResult.execute("completion", "zsh");
        assertExitCode(0, result);
        Files.writeString(script, result.out());
        assertTrue(Files.isExecutable(ZSH), ZSH + " not found: install the package zsh");

        assertZshCompletes("fabric doc", "*fabric doctor*");
        assertZshCompletes("fabric node ro", "*rotate*routes*");
        assertZshCompletes("fabric status --wa", "*--watch*");
        assertZshCompletes("fabric status -o ", "*json*table*wide*yaml*");
    }

    private void assertZshCompletes(String input, String pattern) throws Exception {
        String zsh = ZSH.toString();
        List<String> command =
                List.of("timeout", "60", zsh, "-f", "-c", PRESS_TAB_IN_ZSH, "zsh", script.toString(), input, pattern);
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD);
        // Keep zsh's completion cache out of the user's home directory.
        builder.environment().put("ZDOTDIR", tempDir.toString());
        Process process = builder.start();
        assertEquals(0, process.waitFor(), () -> "pressing Tab after '" + input + "' did not show " + pattern);
    }

    @Test
    void rejectsUnsupportedShell() {
        assertExitCode(2, CapturedCliResult.execute("completion", "fish"));
    }
}

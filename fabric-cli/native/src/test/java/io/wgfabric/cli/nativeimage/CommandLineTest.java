package io.wgfabric.cli.nativeimage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.RootCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** Checks that the executable has every command and option. The stage 'native' tests their effects in a cluster. */
@Tag("native")
class CommandLineTest {
    private static Stream<CommandLine> withDescendants(CommandLine command) {
        return Stream.concat(
                Stream.of(command),
                command.getSubcommands().values().stream().distinct().flatMap(CommandLineTest::withDescendants));
    }

    @Test
    void everyCommandHasTheSameHelpAsOnTheJvm() throws Exception {
        for (CommandLine command : withDescendants(RootCommand.commandLine()).toList()) {
            List<String> words = List.of((command.getCommandSpec().qualifiedName() + " --help").split(" ", -1));
            String[] arguments = words.subList(1, words.size()).toArray(String[]::new);
            if (!RootCommand.isServerCommand(arguments)) {
                assertEquals(command.getUsageMessage(Ansi.OFF), NativeExecutable.run("", arguments));
            }
        }
    }

    @Test
    void printsCompletionScript() throws Exception {
        assertTrue(NativeExecutable.run("", "completion", "bash").contains("--id-token-file"));
    }

    @Test
    void parsesYaml(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("policy.yaml"), "rules: [{from: [tag:web]}]");
        List<String> command = List.of(NativeExecutable.FILE.toString(), "policy", "set", file.toString());

        String error = NativeExecutable.run(command, "", 2);

        assertTrue(error.startsWith("fabric: ") && error.contains("is required"), error);
    }

    @Test
    void leavesJvmStyleArgumentsToTheCommand() throws Exception {
        String error = NativeExecutable.run(List.of(NativeExecutable.FILE.toString(), "-Xmx1m"), "", 2);

        assertTrue(error.startsWith("fabric: ") && error.contains("-Xmx1m"), error);
    }

    @Test
    void namesTheMissingInstructionsOfAnOldCpu() throws Exception {
        List<String> command = List.of("qemu-x86_64", "-cpu", "Nehalem", NativeExecutable.FILE.toString(), "--version");

        String error = NativeExecutable.run(command, "", 1);

        assertTrue(error.contains("CPU features") && error.contains("AVX2"), error);
    }

    @Test
    void separatesTheTokenOfAJoin() {
        var expected = Optional.of(new TokenArgument("secret", List.of("peer", "join", "--name", "web")));

        assertEquals(expected, TokenArgument.extract(List.of("peer", "join", "--token", "secret", "--name", "web")));
        assertEquals(expected, TokenArgument.extract(List.of("peer", "join", "--name", "web", "--token=secret")));
        assertEquals(Optional.empty(), TokenArgument.extract(List.of("peer", "join", "--token")));
        assertEquals(Optional.empty(), TokenArgument.extract(List.of("node", "list", "--token", "t-0123456789abc")));
        assertFalse(expected.toString().contains("secret"));
    }
}

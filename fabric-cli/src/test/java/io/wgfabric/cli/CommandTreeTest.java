package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests that loading subcommands lazily does not change the CLI's behavior. */
class CommandTreeTest {

    private static void collect(CommandLine command, List<String> path, List<List<String>> paths) {
        paths.add(path);
        command.getSubcommands().forEach((name, child) -> collect(child, append(path, name), paths));
    }

    private static List<String> append(List<String> path, String word) {
        List<String> extended = new ArrayList<>(path);
        extended.add(word);
        return extended;
    }

    @Test
    @Tag("slow")
    void partialTreeGivesSameHelpAndSuggestions() {
        CommandLine fullTree = RootCommand.commandLine();
        List<List<String>> paths = new ArrayList<>();
        collect(fullTree, List.of(), paths);
        List<List<String>> invocations = new ArrayList<>(List.of(
                List.of("tokn"),
                List.of("node", "lst"),
                List.of("--verbose", "node", "list", "--help"),
                List.of("--help", "node")));
        paths.forEach(path -> invocations.add(append(path, "--help")));

        for (List<String> invocation : invocations) {
            String[] args = invocation.toArray(String[]::new);
            CapturedCliResult partial = CapturedCliResult.execute(RootCommand.commandLine(args), args);
            assertEquals(CapturedCliResult.execute(fullTree, args), partial, invocation.toString());
        }
    }

    @Test
    void loadsOnlyInvokedSubcommand() {
        CommandLine root = RootCommand.commandLine("peer", "run", "--data", "status");

        assertEquals(Set.of("peer"), root.getSubcommands().keySet());
        root.getSubcommands()
                .values()
                .forEach(peer ->
                        assertEquals(Set.of("run"), peer.getSubcommands().keySet()));
    }

    /** Picocli applies a list's arity repeatedly, so a list with a bounded arity accepts surplus arguments. */
    @Test
    void noCommandAcceptsSurplusArguments() {
        assertEquals(
                List.of(), commandsWithBoundedLists(RootCommand.commandLine()).toList());
    }

    private static Stream<String> commandsWithBoundedLists(CommandLine command) {
        return Stream.concat(
                command.getCommandSpec().positionalParameters().stream()
                        .filter(parameter ->
                                parameter.isMultiValue() && !parameter.arity().isVariable())
                        .map(parameter -> command.getCommandSpec().qualifiedName()),
                command.getSubcommands().values().stream().flatMap(CommandTreeTest::commandsWithBoundedLists));
    }
}

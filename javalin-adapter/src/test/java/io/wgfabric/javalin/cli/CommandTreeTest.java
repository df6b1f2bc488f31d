package io.wgfabric.javalin.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The part of the tree that is built for a command line does what the whole tree does. */
class CommandTreeTest {

    private static void collect(CommandLine command, List<String> path, List<List<String>> paths) {
        paths.add(path);
        command.getSubcommands().forEach((name, child) -> collect(child, with(path, name), paths));
    }

    private static List<String> with(List<String> path, String word) {
        List<String> longer = new ArrayList<>(path);
        longer.add(word);
        return longer;
    }

    private static Run run(CommandLine line, String... words) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = line.setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(words);
        return new Run(exit, out.toString(), err.toString());
    }

    @Test
    void helpAndSuggestionsAreThoseOfTheWholeTree() {
        CommandLine whole = FabricCommand.commandLine();
        List<List<String>> paths = new ArrayList<>();
        collect(whole, List.of(), paths);
        List<List<String>> typed = new ArrayList<>(List.of(
                List.of("tokn"),
                List.of("node", "lst"),
                List.of("--verbose", "node", "list", "--help"),
                List.of("--help", "node")));
        paths.forEach(path -> typed.add(with(path, "--help")));

        for (List<String> line : typed) {
            String[] words = line.toArray(String[]::new);
            assertEquals(run(whole, words), run(FabricCommand.commandLine(words), words), line.toString());
        }
    }

    @Test
    void anAgentKeepsNoOtherCommand() {
        CommandLine root = FabricCommand.commandLine("peer", "run", "--data", "status");

        assertEquals(Set.of("peer"), root.getSubcommands().keySet());
        root.getSubcommands()
                .values()
                .forEach(peer ->
                        assertEquals(Set.of("run"), peer.getSubcommands().keySet()));
    }
}

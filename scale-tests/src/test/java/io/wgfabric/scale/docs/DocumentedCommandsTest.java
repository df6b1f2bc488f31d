package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.cli.RootCommand;
import io.wgfabric.cli.output.CliRemedyWording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Checks that every {@code fabric} command in the documentation, deployment files and help text still parses. This
 * catches renamed commands and removed options. It also checks that {@link RunbookTest} runs the commands that
 * hand-written pages mention in prose.
 */
final class DocumentedCommandsTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final CommandLine PARSER = lenientParser();

    /** The commands that a transcript cannot run. */
    private static final List<String> RUN_BY_OTHER_TESTS = List.of(
            "fabric lab --keep", // KeptLabTest
            "fabric peer join --manager HOST --pin PIN --login", // UserNodesScenario
            "fabric peer login", // UserNodesScenario
            "fabric restore FILE --backup-key KEY --data DIR --advertise HOST --no-tunnel", // EmbeddedRestoreTest
            "fabric operator login --manager HOST --pin PIN"); // AbstractProviderSignInTest

    private static List<CommandLine> withSubcommands(CommandLine command) {
        List<CommandLine> commands = new ArrayList<>(List.of(command));
        command.getSubcommands().values().stream().distinct().forEach(child -> commands.addAll(withSubcommands(child)));
        return commands;
    }

    private static CommandLine lenientParser() {
        CommandLine root = RootCommand.commandLine();
        withSubcommands(root)
                .forEach(commandLine -> commandLine.getCommandSpec().parser().collectErrors(true));
        return root;
    }

    private static List<String> parseErrors(CliExampleFromDocs mention) {
        return PARSER.parseArgs(mention.arguments().toArray(String[]::new)).asCommandLineList().stream()
                .flatMap(commandLine -> commandLine.getParseResult().errors().stream())
                .filter(error -> isRelevant(error, mention))
                .map(error -> mention.location() + ": fabric " + String.join(" ", mention.arguments()) + ": "
                        + error.getMessage())
                .toList();
    }

    private static boolean isRelevant(Exception error, CliExampleFromDocs mention) {
        if (error instanceof UnmatchedArgumentException unmatched) {
            // A placeholder stays unmatched if it cannot be converted, for example to an address.
            return !unmatched.getUnmatched().stream().allMatch(CliExampleFromDocs::isPlaceholder);
        }
        return mention.complete() && (error instanceof MissingParameterException || !mention.hasPlaceholder());
    }

    private static void assertAllParse(List<CliExampleFromDocs> mentions, int minCount) {
        assertTrue(mentions.size() >= minCount, "found only " + mentions.size() + " commands");
        Stream<String> errors = mentions.stream().flatMap(mention -> parseErrors(mention).stream());
        assertEquals("", String.join("\n", errors.toList()));
    }

    private static List<Path> files(String directory) throws IOException {
        try (Stream<Path> paths = Files.walk(ROOT.resolve(directory))) {
            return paths.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private static boolean isMarkdown(Path file) {
        return file.toString().endsWith(".md");
    }

    private static Stream<Path> pages() {
        return Stream.concat(
                Stream.of(ROOT.resolve("README.md")),
                Stream.of("docs", "deploy", "dist")
                        .flatMap(directory -> RepositoryFiles.list(ROOT.resolve(directory)).stream())
                        .filter(DocumentedCommandsTest::isMarkdown));
    }

    /** Returns the subcommands and the option names of a command, without their values. */
    private static Set<String> signature(CliExampleFromDocs command) {
        Set<String> names = new HashSet<>();
        CommandLine current = PARSER;
        for (String argument : command.arguments()) {
            CommandLine subcommand = current.getSubcommands().get(argument);
            if (subcommand != null) {
                current = subcommand;
                names.add(current.getCommandSpec().qualifiedName());
            } else if (argument.startsWith("-")) {
                names.add(argument.split("=", 2)[0]);
            }
        }
        return names;
    }

    @Test
    void commandsInDocumentationParse() {
        assertAllParse(
                pages().flatMap(page -> CliExampleFromDocs.findInMarkdown(page).stream())
                        .toList(),
                100);
    }

    @Test
    void commandsInProseAreExecuted() throws IOException {
        List<String> lines = new ArrayList<>(RUN_BY_OTHER_TESTS);
        for (Path page : RunbookTest.pages()) {
            MarkdownCommandParser.read(page).entries().forEach(entry -> lines.add(entry.command()));
        }
        List<Set<String>> executed = lines.stream()
                .flatMap(line -> CliExampleFromDocs.findIn("transcript", line, true).stream())
                .map(DocumentedCommandsTest::signature)
                .toList();
        List<CliExampleFromDocs> mentions = pages().filter(page -> !new MarkdownPage(page).isGenerated())
                .flatMap(page -> CliExampleFromDocs.findInProse(page).stream())
                .toList();

        List<String> missing = mentions.stream()
                .filter(mention -> executed.stream().noneMatch(command -> command.containsAll(signature(mention))))
                .map(mention -> mention.location() + ": fabric " + String.join(" ", mention.arguments()))
                .toList();

        assertTrue(mentions.size() >= 50, "found only " + mentions.size() + " commands");
        assertEquals("", String.join("\n", missing), "no transcript runs these; add them to prose-commands-drill.md");
    }

    @Test
    void commandsInDeploymentFilesParse() throws IOException {
        Set<String> subcommands = RootCommand.commandLine().getSubcommands().keySet();
        List<CliExampleFromDocs> mentions = new ArrayList<>();
        for (Path file :
                files("deploy").stream().filter(file -> !isMarkdown(file)).toList()) {
            mentions.addAll(CliExampleFromDocs.findInScript(file, subcommands));
        }
        assertAllParse(mentions, 8);
    }

    @Test
    void helpExamplesParse() {
        List<CliExampleFromDocs> mentions = new ArrayList<>();
        for (CommandLine commandLine : withSubcommands(RootCommand.commandLine())) {
            for (String example : commandLine.getCommandSpec().usageMessage().footer()) {
                mentions.addAll(CliExampleFromDocs.findIn(
                        "help for " + commandLine.getCommandSpec().qualifiedName(), example.replace("%%", "%"), true));
            }
        }
        assertAllParse(mentions, 80);
    }

    @Test
    void commandsInRemediesParse() {
        Pattern command = Pattern.compile("fabric [^']*");
        assertAllParse(
                Stream.of(RemedyAction.values())
                        .flatMap(action -> command.matcher(CliRemedyWording.INSTANCE.continuation(action, Map.of()))
                                .results()
                                .flatMap(match ->
                                        CliExampleFromDocs.findIn(action.name(), match.group(), false).stream()))
                        .toList(),
                50);
    }

    @Test
    void webUiWordsOnlyKnownRemediesWithCommandsAndPagesThatExist() {
        Path ui = ROOT.resolve("fabric-manager/src/main/resources/io/wgfabric/manager/ui");
        String source = RepositoryFiles.read(ui.resolve("remedies.js"));
        List<String> actions =
                Stream.of(RemedyAction.values()).map(RemedyAction::text).toList();
        List<String> pages = RepositoryFiles.list(ui).stream()
                .flatMap(file -> firstGroups("export const title = \"([^\"]+)\"", RepositoryFiles.read(file)))
                .toList();

        assertEquals(
                List.of(),
                firstGroups("(?m)^  \"([^\"]+)\":", source)
                        .filter(action -> !actions.contains(action))
                        .toList());
        assertEquals(
                List.of(),
                firstGroups("the page ([^\"]+)", source.substring(source.indexOf('{')))
                        .filter(page -> !pages.contains(page))
                        .toList());
        assertAllParse(
                firstGroups("“([^”$]+)", source)
                        .flatMap(text -> CliExampleFromDocs.findIn("remedies.js", text, false).stream())
                        .toList(),
                20);
    }

    private static Stream<String> firstGroups(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1));
    }

    @Test
    void quickStartNeedsThreeCommandsForATunnelAndTwoMoreForHighAvailability() throws IOException {
        List<String> commands =
                MarkdownCommandParser.read(ROOT.resolve("docs/tutorials/quick-start.md")).entries().stream()
                        .map(MarkdownCommandParser.Entry::command)
                        .toList();

        int firstPingIndex = commands.indexOf("ping -c 1 -w 15 10.120.0.3");
        assertEquals(3, firstPingIndex, "commands needed for the first tunnel");
        assertEquals(
                5,
                commands.stream()
                        .filter(command -> command.matches("fabric (server|peer) (init|join).*"))
                        .count(),
                "commands needed for three managers and two peers");
    }

    @Test
    void detectsInvalidCommands() {
        for (String invalid : List.of(
                "fabric nodes list",
                "fabric node lst",
                "fabric token create --rolle peer",
                "fabric token create --role worker",
                "fabric token create",
                "fabric token create --role peer --description lost laptop")) {
            CliExampleFromDocs command =
                    CliExampleFromDocs.findIn("here", invalid, true).get(0);
            assertFalse(parseErrors(command).isEmpty(), invalid);
        }
        String line = "# fabric node quarantine web-1 --reason \"lost; sold\"   # at once";
        CliExampleFromDocs quoted =
                CliExampleFromDocs.findIn("here", line, true).get(0);
        assertEquals(List.of("node", "quarantine", "web-1", "--reason", "lost; sold"), quoted.arguments());
    }
}

package io.wgfabric.scale.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.commonmark.node.Code;
import org.commonmark.node.FencedCodeBlock;
import org.commonmark.node.IndentedCodeBlock;
import org.commonmark.node.Node;

/**
 * A {@code fabric} command that appears in a document, script or help text.
 *
 * @param complete whether the command is meant to be run as written, rather than just referred to
 */
record CliExampleFromDocs(String location, List<String> arguments, boolean complete) {
    /** Matches the start of a {@code fabric} command, but not a path or name that ends in "fabric". */
    private static final Pattern COMMAND =
            Pattern.compile("(?<![\\w./@-])(?<!-u )(?:\\./|/usr/bin/)?fabric (?=[a-z-]+(?:[^\\w/-]|$))");

    private static final Pattern COMMAND_SUBSTITUTION = Pattern.compile("\\$\\((?!fabric)[^()]*\\)");

    /** Matches the end of a command in a shell script or in prose. Two spaces introduce an explanation. */
    private static final Pattern COMMAND_END = Pattern.compile("  | #|[|;&()<>`…]|,(?= )|:(?= |$)|\\.$");

    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|'([^']*)'|[^\\s\"']+");
    private static final Set<String> ARGUMENT_EXPANSIONS = Set.of("$@", "$FABRIC_OPTIONS", "[OPTIONS]");

    CliExampleFromDocs {
        arguments = List.copyOf(arguments);
    }

    boolean hasPlaceholder() {
        return arguments.stream().anyMatch(CliExampleFromDocs::isPlaceholder);
    }

    static boolean isPlaceholder(String word) {
        return word.matches(".*([A-Z]{2}|\\$).*");
    }

    /** Finds the {@code fabric} commands in the code blocks and code spans of a Markdown file. */
    static List<CliExampleFromDocs> findInMarkdown(Path file) {
        List<CliExampleFromDocs> commands = new ArrayList<>();
        for (Node node : new MarkdownPage(file).nodes()) {
            String block = node instanceof FencedCodeBlock fenced
                    ? fenced.getLiteral()
                    : node instanceof IndentedCodeBlock indented ? indented.getLiteral() : "";
            block.lines().forEach(line -> commands.addAll(findIn(file + ":" + MarkdownPage.line(node), line, true)));
        }
        commands.addAll(findInProse(file));
        return commands;
    }

    /** Finds the {@code fabric} commands in the code spans of a Markdown file. */
    static List<CliExampleFromDocs> findInProse(Path file) {
        return new MarkdownPage(file)
                .nodes().stream()
                        .flatMap(node -> node instanceof Code span
                                ? findIn(file + ":" + MarkdownPage.line(span), span.getLiteral(), false).stream()
                                : Stream.empty())
                        .toList();
    }

    /** Finds the {@code fabric} commands in a script or configuration file that use one of the given subcommands. */
    static List<CliExampleFromDocs> findInScript(Path file, Set<String> subcommands) throws IOException {
        List<CliExampleFromDocs> commands = new ArrayList<>();
        int lineNumber = 0;
        for (String line : Files.readAllLines(file)) {
            lineNumber++;
            commands.addAll(findIn(file + ":" + lineNumber, line, !line.strip().startsWith("#")));
        }
        commands.removeIf(command -> command.arguments().isEmpty()
                || !subcommands.contains(command.arguments().get(0)));
        return commands;
    }

    static List<CliExampleFromDocs> findIn(String location, String text, boolean complete) {
        List<CliExampleFromDocs> commands = new ArrayList<>();
        Matcher matcher = COMMAND.matcher(text);
        while (matcher.find()) {
            String remainder =
                    COMMAND_SUBSTITUTION.matcher(text.substring(matcher.end())).replaceAll("VALUE");
            String prefix = text.substring(0, matcher.start());
            boolean inDoubleQuotes =
                    prefix.chars().filter(command -> command == '"').count() % 2 == 1;
            boolean quoted = inDoubleQuotes || prefix.endsWith("'");
            if (quoted) {
                remainder = remainder.split(inDoubleQuotes ? "\"" : "'", 2)[0];
            }
            List<String> arguments = words(remainder);
            boolean hasExpansion = arguments.removeIf(ARGUMENT_EXPANSIONS::contains);
            commands.add(new CliExampleFromDocs(location, arguments, complete && !quoted && !hasExpansion));
        }
        return commands;
    }

    private static List<String> words(String text) {
        // Mask quoted text, which cannot end a command.
        String masked = Pattern.compile("\"[^\"]*\"|'[^']*'")
                .matcher(text)
                .replaceAll(quoted -> "x".repeat(quoted.group().length()));
        Matcher end = COMMAND_END.matcher(masked);
        String command = end.find() ? text.substring(0, end.start()) : text;
        List<String> arguments = new ArrayList<>();
        Matcher matcher = WORD.matcher(command);
        while (matcher.find()) {
            String quoted = matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
            arguments.add(quoted == null ? matcher.group() : quoted);
        }
        return arguments;
    }
}

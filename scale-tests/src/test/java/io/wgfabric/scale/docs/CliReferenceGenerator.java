package io.wgfabric.scale.docs;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Renders the picocli model as Markdown: an index, and one page for each top-level command. */
final class CliReferenceGenerator {
    /** Matches what help text writes as plain text: a quoted phrase, a page, an option or an environment variable. */
    private static final Pattern LITERAL = Pattern.compile(
            "(?<!\\w)'(?<quoted>[^']+)'(?!\\w)|docs/(?<page>[\\w/-]+\\.md(#[\\w-]+)?)|--[a-z][a-z0-9-]*|\\$?FABRIC_\\w+");

    private CliReferenceGenerator() {}

    /** Returns the pages by file name. */
    static Map<String, String> pages(CommandSpec root) {
        Map<String, String> pages = new TreeMap<>(Map.of("README.md", index(root)));
        for (CommandSpec command : subcommands(root)) {
            List<String> common = commonOptionRows(command);
            pages.put(
                    command.name() + ".md",
                    section(command, "#", common)
                            + (common.isEmpty() ? "" : "\n## Common options\n" + table("Option", common.stream()))
                            + "\nSee the [CLI reference](README.md) for the global options and the exit status.\n");
        }
        return pages;
    }

    private static String index(CommandSpec root) {
        return """
                # CLI reference

                These pages describe every command and option of `fabric`. Each command prints the same text with `--help`.
                [Configuration](../configuration.md) explains how options relate to environment variables and stored settings.
                """
                + commandTable(root)
                + "\n## Global options\n"
                + argumentTable("Option", root.options())
                + """

                ## Exit status

                | Status | Meaning |
                |---|---|
                | 0 | The command succeeded. |
                | 1 | The command failed, or the cluster rejected it. |
                | 2 | The command line is invalid. |

                ## Examples
                """
                + codeBlock(examples(root));
    }

    /** Returns the table rows of the options that are the same in three or more commands of a page. */
    private static List<String> commonOptionRows(CommandSpec page) {
        List<String> rows = optionRows(page).toList();
        return rows.stream()
                .distinct()
                .filter(row -> Collections.frequency(rows, row) >= 3)
                .toList();
    }

    private static Stream<String> optionRows(CommandSpec command) {
        return Stream.concat(
                ownOptions(command).stream().map(CliReferenceGenerator::argumentRow),
                subcommands(command).stream().flatMap(CliReferenceGenerator::optionRows));
    }

    private static String options(CommandSpec command, List<String> commonRows) {
        Predicate<OptionSpec> isCommon = option -> commonRows.contains(argumentRow(option));
        List<OptionSpec> options = ownOptions(command);
        String common = options.stream()
                .filter(isCommon)
                .map(option -> code(option.longestName()))
                .collect(joining(", "));
        return argumentTable(
                        "Option", options.stream().filter(isCommon.negate()).toList())
                + (common.isEmpty() ? "" : "\n[Common options](#common-options): " + common + "\n");
    }

    private static String section(CommandSpec command, String level, List<String> commonRows) {
        StringBuilder out = new StringBuilder(level + " " + command.qualifiedName() + "\n\n");
        out.append(prose(command.usageMessage().description())).append('\n');
        out.append("\nUsage: " + code(synopsis(command)) + "\n");
        if (command.aliases().length > 0) {
            out.append("\nAlias: `" + String.join("`, `", command.aliases()) + "`\n");
        }
        out.append(commandTable(command));
        out.append(argumentTable("Argument", command.positionalParameters()));
        out.append(options(command, commonRows));
        for (ArgGroupSpec group : command.argGroups()) {
            if (group.exclusive()) {
                out.append(group.multiplicity().min() > 0 ? "\nSpecify exactly one of " : "\nSpecify at most one of ");
                out.append(group.args().stream().map(arg -> code(label(arg))).collect(joining(", ", "", ".\n")));
            }
        }
        out.append("\nExamples:\n").append(codeBlock(examples(command)));
        subcommands(command).forEach(child -> out.append('\n').append(section(child, level + "#", commonRows)));
        return out.toString();
    }

    private static List<CommandSpec> subcommands(CommandSpec parent) {
        return parent.subcommands().values().stream()
                .distinct()
                .map(CommandLine::getCommandSpec)
                .filter(command -> !command.usageMessage().hidden())
                .toList();
    }

    private static List<OptionSpec> ownOptions(CommandSpec command) {
        return command.options().stream()
                .filter(option -> !option.hidden() && command.root().findOption(option.longestName()) == null)
                .toList();
    }

    private static String synopsis(CommandSpec command) {
        List<String> words = new ArrayList<>(List.of(command.qualifiedName()));
        List<OptionSpec> options = ownOptions(command);
        options.stream()
                .filter(CliReferenceGenerator::isRequired)
                .forEach(option -> words.add(option.longestName() + " " + option.paramLabel()));
        if (!options.stream().allMatch(CliReferenceGenerator::isRequired)) {
            words.add("[OPTIONS]");
        }
        for (PositionalParamSpec parameter : command.positionalParameters()) {
            if (!parameter.hidden()) {
                String label = parameter.paramLabel() + (parameter.arity().max() > 1 ? "..." : "");
                words.add(isRequired(parameter) ? label : "[" + label + "]");
            }
        }
        if (!subcommands(command).isEmpty()) {
            words.add(command.userObject() instanceof Callable ? "[COMMAND]" : "COMMAND");
        }
        return String.join(" ", words);
    }

    private static boolean isRequired(ArgSpec argument) {
        return argument.group() == null && argument.required();
    }

    private static String commandTable(CommandSpec parent) {
        return table("Command", subcommands(parent).stream().map(command -> {
            String target = parent.parent() == null
                    ? command.name() + ".md"
                    : "#" + command.qualifiedName().replace(' ', '-');
            return row(
                    "[" + code(command.name()) + "](" + target + ")",
                    prose(command.usageMessage().description()).split("(?<=\\.) (?=[A-Z])", 2)[0]);
        }));
    }

    private static String argumentTable(String heading, List<? extends ArgSpec> arguments) {
        return table(
                heading,
                arguments.stream().filter(argument -> !argument.hidden()).map(CliReferenceGenerator::argumentRow));
    }

    private static String argumentRow(ArgSpec argument) {
        String notes = argument.isOption() && isRequired(argument) ? " Required." : "";
        return row(code(label(argument)), prose(argument.description()) + notes);
    }

    private static String label(ArgSpec argument) {
        return argument instanceof OptionSpec option
                ? String.join(", ", option.names()) + (option.arity().max() > 0 ? " " + option.paramLabel() : "")
                : argument.paramLabel();
    }

    private static String table(String heading, Stream<String> rows) {
        String body = rows.collect(joining());
        return body.isEmpty() ? "" : "\n| " + heading + " | Description |\n|---|---|\n" + body;
    }

    private static String row(String name, String description) {
        return "| " + name.replace("|", "\\|") + " | " + description.replace("|", "\\|") + " |\n";
    }

    private static String examples(CommandSpec command) {
        return String.join("\n", command.usageMessage().footer()).formatted().stripIndent();
    }

    private static String codeBlock(String text) {
        return "\n```text\n" + text + "\n```\n";
    }

    private static String code(String text) {
        return "`" + text + "`";
    }

    /** Converts help text, which picocli treats as a format string, to Markdown. */
    private static String prose(String[] lines) {
        String text = String.join(" ", lines).formatted().replace('\n', ' ');
        StringBuilder out = new StringBuilder();
        Matcher literal = LITERAL.matcher(text);
        int position = 0;
        while (literal.find()) {
            out.append(escape(text.substring(position, literal.start())));
            String page = literal.group("page");
            String quoted = literal.group("quoted");
            out.append(
                    page != null
                            ? "[" + literal.group() + "](../../" + page + ")"
                            : code(quoted != null ? quoted : literal.group()));
            position = literal.end();
        }
        return out.append(escape(text.substring(position))).toString();
    }

    private static String escape(String text) {
        return text.replaceAll("[\\\\*<\\[~]", "\\\\$0");
    }
}

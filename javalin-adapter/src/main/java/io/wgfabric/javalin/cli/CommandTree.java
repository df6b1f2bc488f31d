package io.wgfabric.javalin.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds the part of the tree of commands that a command line needs. To read the options of all commands takes longer
 * than most commands do, and an agent would keep them in memory.
 */
final class CommandTree {
    private CommandTree() {}

    /** Adds all subcommands with their options. */
    static void addAll(CommandLine parent) {
        for (Class<?> child : children(parent, true)) {
            addAll(add(parent, child));
        }
    }

    /**
     * Adds the subcommand that the words begin with. If they begin with none, help or a suggestion may follow, for which
     * the names and descriptions of all are enough.
     */
    static void add(CommandLine parent, List<String> words) {
        for (Class<?> child : children(parent, false)) {
            if (!words.isEmpty() && names(child).contains(words.get(0))) {
                add(add(parent, child), words.subList(1, words.size()));
                return;
            }
        }
        for (Class<?> child : children(parent, true)) {
            if (names(child).stream().anyMatch(words::contains)) {
                addAll(add(parent, child));
            } else {
                Command said = child.getAnnotation(Command.class);
                CommandSpec outline = CommandSpec.create().name(said.name()).aliases(said.aliases());
                outline.usageMessage().description(said.description());
                parent.addSubcommand(outline);
            }
        }
    }

    private static CommandLine add(CommandLine parent, Class<?> child) {
        CommandLine line = new CommandLine(child);
        parent.addSubcommand(line);
        return line;
    }

    /** @param ofOthers whether to search the class path for the commands that other modules add to the root */
    private static List<Class<?>> children(CommandLine parent, boolean ofOthers) {
        Subcommands named = parent.getCommand().getClass().getAnnotation(Subcommands.class);
        List<Class<?>> children = new ArrayList<>(named == null ? List.of() : List.of(named.value()));
        if (ofOthers && parent.getParent() == null) {
            ServiceLoader.load(CommandProvider.class).forEach(provider -> children.add(provider.command()));
        }
        return children;
    }

    private static List<String> names(Class<?> command) {
        Command said = command.getAnnotation(Command.class);
        List<String> names = new ArrayList<>(List.of(said.aliases()));
        names.add(said.name());
        return names;
    }
}

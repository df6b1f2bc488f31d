package io.wgfabric.cli;

import io.wgfabric.cli.support.LazySubcommands;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds only the part of the picocli command tree that a command line needs. Loading every command's options takes
 * longer than most commands run, and an agent would retain them in memory.
 */
final class LazySubcommandLoader {
    private LazySubcommandLoader() {}

    static void addAll(CommandLine parent) {
        for (Class<?> child : children(parent, true)) {
            addTree(parent, child);
        }
    }

    /**
     * Registers only the subcommand being run. If there is none, registers lightweight stubs for help and suggestions.
     */
    static void add(CommandLine parent, List<String> args) {
        for (Class<?> child : children(parent, false)) {
            if (!args.isEmpty() && names(child).contains(args.get(0))) {
                add(add(parent, child), args.subList(1, args.size()));
                return;
            }
        }
        for (Class<?> child : children(parent, true)) {
            if (names(child).stream().anyMatch(args::contains)) {
                addTree(parent, child);
            } else {
                addStub(parent, child);
            }
        }
    }

    private static void addTree(CommandLine parent, Class<?> child) {
        if (FabricMain.isNative() && RootCommand.SERVER_COMMANDS.contains(child)) {
            addStub(parent, child);
        } else {
            addAll(add(parent, child));
        }
    }

    private static void addStub(CommandLine parent, Class<?> child) {
        Command annotation = child.getAnnotation(Command.class);
        CommandSpec stub = CommandSpec.create().name(annotation.name()).aliases(annotation.aliases());
        stub.usageMessage().description(annotation.description());
        parent.addSubcommand(stub);
    }

    private static CommandLine add(CommandLine parent, Class<?> child) {
        CommandLine commandLine = new CommandLine(child);
        parent.addSubcommand(commandLine);
        commandLine.getCommandSpec().usageMessage().footerHeading(RootCommand.EXAMPLES_HEADING);
        return commandLine;
    }

    private static List<Class<?>> children(CommandLine parent, boolean includeProviders) {
        LazySubcommands annotation = parent.getCommand().getClass().getAnnotation(LazySubcommands.class);
        List<Class<?>> children = new ArrayList<>(annotation == null ? List.of() : List.of(annotation.value()));
        if (includeProviders && parent.getParent() == null) {
            ServiceLoader.load(SubcommandProvider.class).forEach(provider -> children.add(provider.command()));
        }
        return children;
    }

    static List<String> names(Class<?> command) {
        Command annotation = command.getAnnotation(Command.class);
        List<String> names = new ArrayList<>(List.of(annotation.aliases()));
        names.add(annotation.name());
        return names;
    }
}

package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

class HelpTextTest {
    private static List<CommandLine> allCommands(CommandLine root) {
        List<CommandLine> commands = new ArrayList<>(List.of(root));
        root.getSubcommands().values().stream().distinct().forEach(child -> commands.addAll(allCommands(child)));
        return commands;
    }

    @Test
    void everyCommandHasExample() {
        List<CommandLine> commands = allCommands(RootCommand.commandLine());

        assertTrue(commands.size() > 40, "expected more than 40 commands, found " + commands.size());
        for (CommandLine command : commands) {
            String name = command.getCommandSpec().qualifiedName();
            String help = command.getUsageMessage(Ansi.OFF);
            int examplesIndex = help.indexOf("\nExamples:\n");
            assertTrue(examplesIndex > 0, name + " has no examples");
            assertTrue(
                    help.indexOf(name + " ", examplesIndex) > 0 || help.indexOf(name + "\n", examplesIndex) > 0, help);
        }
    }

    @Test
    @ResourceLock(Resources.SYSTEM_PROPERTIES)
    void colorsHelpOnlyOnTerminal() {
        assertFalse(CapturedCliResult.execute("--help").out().contains("\u001b"));
        System.setProperty("fabric.terminal", "true");
        try {
            assertTrue(CapturedCliResult.execute("--help").out().contains("\u001b"));
        } finally {
            System.clearProperty("fabric.terminal");
        }
    }

    @Test
    void helpFitsEightyColumns() {
        for (CommandLine command : allCommands(RootCommand.commandLine())) {
            for (String line : command.getUsageMessage(Ansi.OFF).lines().toList()) {
                assertTrue(line.length() <= 80, command.getCommandSpec().qualifiedName() + ": " + line);
            }
            // Picocli would wrap an overlong example in the middle.
            for (String line : command.getCommandSpec().usageMessage().footer()) {
                assertTrue(line.length() <= 80, line);
            }
        }
    }
}

package io.wgfabric.cli;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Translates deprecated names of subcommands, options and keys to their current names. Picocli aliases are not used,
 * because they would appear in help and shell completion.
 */
final class DeprecatedCliNames implements IParameterPreprocessor {
    private static final Map<String, Map<String, String>> RENAMED = Map.ofEntries(
            Map.entry("fabric apply", Map.of("--plan", "--dry-run")),
            Map.entry("fabric audit", Map.of("--place", "--cursor-file")),
            Map.entry("fabric device add", Map.of("--exit", "--use-exit-node", "--same-site", "--standby")),
            Map.entry("fabric device import", Map.of("--no-exit", "--allow-no-exit-node")),
            Map.entry("fabric key retire", Map.of("authority", "ca", "config", "netmap")),
            Map.entry("fabric key rotate", Map.of("authority", "ca", "config", "netmap")),
            Map.entry("fabric node", Map.of("renew", "readmit")),
            Map.entry("fabric node routes", Map.of("--same-site", "--standby")),
            Map.entry("fabric peer", Map.of("offer", "advertise-routes", "exit", "exit-node", "names", "hosts-file")),
            Map.entry("fabric peer join", Map.of("--then-exit", "--setup-only")),
            Map.entry("fabric server init", Map.of("--then-exit", "--setup-only")),
            Map.entry("fabric server join", Map.of("--then-exit", "--setup-only")));

    private DeprecatedCliNames() {}

    static void install(CommandSpec command) {
        if (RENAMED.containsKey(command.qualifiedName())) {
            command.preprocessor(new DeprecatedCliNames());
        }
    }

    /** Replaces deprecated names in a command's arguments. Option values are left unchanged. */
    static List<String> translate(CommandSpec command, List<String> arguments) {
        Map<String, String> renamed = RENAMED.getOrDefault(command.qualifiedName(), Map.of());
        List<String> translated = new ArrayList<>(arguments);
        boolean sawPositional = false;
        for (int i = 0; i < arguments.size(); i++) {
            String argument = arguments.get(i);
            if (argument.startsWith("-")) {
                String name = argument.split("=", 2)[0];
                translated.set(i, renamed.getOrDefault(name, name) + argument.substring(name.length()));
                OptionSpec option = command.optionsMap().get(translated.get(i));
                i += option == null ? 0 : option.arity().min();
            } else if (!sawPositional) {
                translated.set(i, renamed.getOrDefault(argument, argument));
                sawPositional = true;
            }
        }
        return translated;
    }

    @Override
    @SuppressWarnings("JdkObsolete") // picocli passes a Stack, with the next argument last
    public boolean preprocess(
            Stack<String> stack, CommandSpec command, @Nullable ArgSpec arg, Map<String, Object> info) {
        Collections.reverse(stack);
        Collections.copy(stack, translate(command, stack));
        Collections.reverse(stack);
        return false; // continue parsing
    }
}

package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/**
 * Tests the fast argument parser for agent commands. It must agree with picocli, and fall back to picocli for anything
 * else.
 */
final class AgentCommandTest {
    private static final Pattern ENV_REFERENCE = Pattern.compile("\\$\\{env:(\\w+)");

    private static AgentCommand newCommand(String command) {
        return command.equals("join") ? new AgentCommand.JoinCommand() : new AgentCommand.RunCommand();
    }

    private static Map<String, Object> parseWithPicocli(List<String> args) throws IllegalAccessException {
        AgentCommand command = newCommand(args.get(0));
        new CommandLine(command).parseArgs(args.stream().skip(1).toArray(String[]::new));
        return optionValues(command);
    }

    private static Map<String, Object> parseFast(List<String> args, Map<String, String> environment)
            throws IllegalAccessException {
        return optionValues(AgentCommand.tryParse(args, environment)
                .orElseThrow(() -> new AssertionError("fast parser rejected " + args)));
    }

    private static Map<String, Object> optionValues(Object command) throws IllegalAccessException {
        Map<String, Object> values = new TreeMap<>();
        for (Class<?> type = command.getClass(); type != Object.class; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                field.setAccessible(true);
                if (field.isAnnotationPresent(Mixin.class)) {
                    values.putAll(optionValues(field.get(command)));
                } else if (field.isAnnotationPresent(Option.class)) {
                    values.put(field.getAnnotation(Option.class).names()[0], field.get(command));
                }
            }
        }
        return values;
    }

    private static List<String> commandLine(String command, String option, String... args) {
        boolean lacksToken = command.equals("join") && !option.equals("--token");
        return Stream.concat(lacksToken ? Stream.of(command, "--token", "abc") : Stream.of(command), Stream.of(args))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"join", "run"})
    void fastParserMatchesPicocliForOptionsAndEnvironment(String command) throws Exception {
        int variables = 0;
        for (OptionSpec option : new CommandLine(newCommand(command))
                .setInterpolateVariables(false)
                .getCommandSpec()
                .options()) {
            if (option.arity().max() == 0) {
                continue;
            }
            String name = option.longestName();
            String value = option.type().isEnum() ? "json" : option.isMultiValue() ? "a=1,b:7," : "4711";
            List<String> args = commandLine(command, name, name, value);
            assertEquals(parseWithPicocli(args), parseFast(args, Map.of()));
            assertEquals(parseWithPicocli(args), parseFast(commandLine(command, name, name + "=" + value), Map.of()));
            Matcher variable = ENV_REFERENCE.matcher(String.valueOf(option.defaultValue()));
            if (variable.find()) {
                variables++;
                assertEquals(
                        parseWithPicocli(args),
                        parseFast(commandLine(command, name), Map.of(variable.group(1), value)));
                assertEquals(parseWithPicocli(args), parseFast(args, Map.of(variable.group(1), "text")));
            }
        }
        assertTrue(variables >= 3, "expected at least 3 environment variables, found " + variables);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "join",
                "init",
                "run --help",
                "run --verbose --data d",
                "run --data",
                "run --data=",
                "run --data -h",
                "run --data @file",
                "run --dta d",
                "run a b",
                "run --manager a --manager b",
                "run --log-format xml",
                "join --token abc --setup-only",
                "join --token abc --wireguard-port high"
            })
    void unsupportedArgumentsFallBackToPicocli(String line) {
        assertEquals(Optional.empty(), AgentCommand.tryParse(List.of(line.split(" ", -1)), Map.of()));
    }
}

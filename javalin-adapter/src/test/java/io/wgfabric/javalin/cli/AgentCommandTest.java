package io.wgfabric.javalin.cli;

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

/** Tests that an agent's command reads a plain line as picocli does, and leaves all other lines to picocli. */
final class AgentCommandTest {
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{env:(\\w+)");

    private static AgentCommand fresh(String command) {
        return command.equals("join") ? new AgentCommand.JoinMesh() : new AgentCommand.Run();
    }

    private static Map<String, Object> byPicocli(List<String> words) throws IllegalAccessException {
        AgentCommand command = fresh(words.get(0));
        new CommandLine(command).parseArgs(words.stream().skip(1).toArray(String[]::new));
        return values(command);
    }

    private static Map<String, Object> plain(List<String> words, Map<String, String> environment)
            throws IllegalAccessException {
        return values(
                AgentCommand.of(words, environment).orElseThrow(() -> new AssertionError(words + " is not read")));
    }

    private static Map<String, Object> values(Object command) throws IllegalAccessException {
        Map<String, Object> values = new TreeMap<>();
        for (Class<?> type = command.getClass(); type != Object.class; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                field.setAccessible(true);
                if (field.isAnnotationPresent(Mixin.class)) {
                    values.putAll(values(field.get(command)));
                } else if (field.isAnnotationPresent(Option.class)) {
                    values.put(field.getAnnotation(Option.class).names()[0], field.get(command));
                }
            }
        }
        return values;
    }

    private static List<String> line(String command, String option, String... words) {
        boolean lacksToken = command.equals("join") && !option.equals("--token");
        return Stream.concat(lacksToken ? Stream.of(command, "--token", "abc") : Stream.of(command), Stream.of(words))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"join", "run"})
    void everyOptionWithValueIsReadAsPicocliReadsIt_alsoFromTheEnvironment(String command) throws Exception {
        int variables = 0;
        for (OptionSpec option : new CommandLine(fresh(command))
                .setInterpolateVariables(false)
                .getCommandSpec()
                .options()) {
            if (option.arity().max() == 0) {
                continue;
            }
            String name = option.longestName();
            String value = option.type().isEnum() ? "json" : option.isMultiValue() ? "a=1,b:7," : "4711";
            List<String> words = line(command, name, name, value);
            assertEquals(byPicocli(words), plain(words, Map.of()));
            assertEquals(byPicocli(words), plain(line(command, name, name + "=" + value), Map.of()));
            Matcher variable = VARIABLE.matcher(String.valueOf(option.defaultValue()));
            if (variable.find()) {
                variables++;
                assertEquals(byPicocli(words), plain(line(command, name), Map.of(variable.group(1), value)));
                assertEquals(byPicocli(words), plain(words, Map.of(variable.group(1), "text")));
            }
        }
        assertTrue(variables >= 3, variables + " variables");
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
                "join --token abc --then-exit",
                "join --token abc --wireguard-port high"
            })
    void anyOtherLineIsLeftToPicocli(String line) {
        assertEquals(Optional.empty(), AgentCommand.of(List.of(line.split(" ", -1)), Map.of()));
    }
}

package io.wgfabric.cli.support;

import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A minimal parser for {@code --name VALUE} and {@code --name=VALUE}. Rejects any other or repeated argument. */
public final class FastArgParser {
    private final Map<String, String> options = new HashMap<>();
    private final Map<String, String> environment;

    public FastArgParser(List<String> args, Map<String, String> environment) {
        this.environment = environment;
        for (Iterator<String> iterator = args.iterator(); iterator.hasNext(); ) {
            String[] option = iterator.next().split("=", 2);
            String value = option.length == 2 ? option[1] : iterator.hasNext() ? iterator.next() : "";
            if (options.put(option[0], requireLiteral(option[0], value)) != null) {
                throw new IllegalArgumentException("option " + option[0] + " is given more than once");
            }
        }
    }

    private static String requireLiteral(String option, String value) {
        if (value.isEmpty() || value.startsWith("-") || value.startsWith("@")) {
            throw new IllegalArgumentException(
                    "the value of option " + option + " is missing or starts with '-' or '@'");
        }
        return value;
    }

    public Optional<String> consume(String option) {
        return Optional.ofNullable(options.remove(option));
    }

    public Optional<String> consume(String option, String variable) {
        String value = options.containsKey(option) ? options.remove(option) : environment.get(variable);
        return value == null ? Optional.empty() : Optional.of(requireLiteral(option, value));
    }

    public boolean isFullyConsumed() {
        return options.isEmpty();
    }
}

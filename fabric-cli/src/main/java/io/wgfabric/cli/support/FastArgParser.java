package io.wgfabric.cli.support;

import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A minimal parser for command lines in which every option has a value and appears once: {@code --name VALUE} or
 * {@code --name=VALUE}.
 */
public final class FastArgParser {
    private final Map<String, String> options = new HashMap<>();
    private final Map<String, String> environment;

    /**
     * Parses arguments of the form {@code --name VALUE} or {@code --name=VALUE}.
     *
     * @throws IllegalArgumentException if the arguments have any other form
     */
    public FastArgParser(List<String> args, Map<String, String> environment) {
        this.environment = environment;
        for (Iterator<String> iterator = args.iterator(); iterator.hasNext(); ) {
            String[] option = iterator.next().split("=", 2);
            String value = option.length == 2 ? option[1] : iterator.hasNext() ? iterator.next() : "";
            if (options.put(option[0], requireLiteral(value)) != null) {
                throw new IllegalArgumentException("duplicate option");
            }
        }
    }

    /** Rejects a value that picocli would treat as an option or an argument file. */
    private static String requireLiteral(String value) {
        if (value.isEmpty() || value.startsWith("-") || value.startsWith("@")) {
            throw new IllegalArgumentException("option value is missing or starts with '-' or '@'");
        }
        return value;
    }

    public Optional<String> consume(String option) {
        return Optional.ofNullable(options.remove(option));
    }

    /** Consumes an option and returns its value, falling back to the given environment variable. */
    public Optional<String> consume(String option, String variable) {
        String value = options.containsKey(option) ? options.remove(option) : environment.get(variable);
        return value == null ? Optional.empty() : Optional.of(requireLiteral(value));
    }

    public boolean isFullyConsumed() {
        return options.isEmpty();
    }
}

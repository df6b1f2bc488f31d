package io.wgfabric.javalin.cli;

import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The options of a command line in which each one has a value and stands once: {@code --name VALUE} or {@code --name=VALUE}. */
final class PlainLine {
    private final Map<String, String> options = new HashMap<>();
    private final Map<String, String> environment;

    /** @throws IllegalArgumentException if the words are of another form */
    PlainLine(List<String> words, Map<String, String> environment) {
        this.environment = environment;
        for (Iterator<String> rest = words.iterator(); rest.hasNext(); ) {
            String[] option = rest.next().split("=", 2);
            String value = option.length == 2 ? option[1] : rest.hasNext() ? rest.next() : "";
            if (options.put(option[0], plain(value)) != null) {
                throw new IllegalArgumentException("an option is repeated");
            }
        }
    }

    /** Refuses a value that picocli would take for an option, or for a file of arguments. */
    private static String plain(String value) {
        if (value.isEmpty() || value.startsWith("-") || value.startsWith("@")) {
            throw new IllegalArgumentException("an option has no plain value");
        }
        return value;
    }

    Optional<String> take(String option) {
        return Optional.ofNullable(options.remove(option));
    }

    /** Returns the value of an option, or else of the variable of the environment that stands for it. */
    Optional<String> take(String option, String variable) {
        String value = options.containsKey(option) ? options.remove(option) : environment.get(variable);
        return value == null ? Optional.empty() : Optional.of(plain(value));
    }

    /** Whether all options were taken. */
    boolean isRead() {
        return options.isEmpty();
    }
}

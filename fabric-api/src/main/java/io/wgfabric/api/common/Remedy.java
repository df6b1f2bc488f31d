package io.wgfabric.api.common;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * What to do about a problem, as data. The text of the problem says it in general words, and a program can add how its
 * own users do it, such as a command or a button.
 *
 * @param action a stable identifier, such as {@code release-address}. Later versions may add actions, so ignore one that
 *     you do not know
 * @param arguments what the action applies to, such as {@code address}. An argument is absent if the user has to choose it
 */
public record Remedy(String action, Map<String, String> arguments) {
    public Remedy {
        Objects.requireNonNull(action);
        arguments = Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(arguments)));
    }
}

package io.wgfabric.api.common;

import io.wgfabric.api.internal.MessageCode;
import java.util.List;
import java.util.MissingFormatArgumentException;
import java.util.Objects;
import java.util.Optional;

/**
 * A human-readable message in the replicated state, stored as a code and arguments. {@link #toString} renders the text.
 * Immutable.
 *
 * <p>In JSON it is an array of the code and the arguments, such as {@code ["node-not-found", "web-1"]}.
 *
 * @param code identifies the text; it can be unknown to this release if a newer manager wrote it
 * @param arguments strings and nested messages
 */
public record Message(String code, List<Object> arguments) {
    public Message {
        Objects.requireNonNull(code);
        arguments = List.copyOf(arguments);
        if (!arguments.stream().allMatch(argument -> argument instanceof String || argument instanceof Message)) {
            throw new IllegalArgumentException("the arguments of a message must be strings or messages");
        }
    }

    /** Wraps text that has no code, such as the reason that an operator gave. */
    public static Message text(String text) {
        return MessageCode.TEXT.with(text);
    }

    /** Returns the text in this release's wording, or the code and the arguments if this release cannot render them. */
    @Override
    public String toString() {
        return MessageCode.templateOf(code).flatMap(this::format).orElseGet(() -> code + " " + arguments);
    }

    private Optional<String> format(String template) {
        try {
            return Optional.of(template.formatted(arguments.toArray()));
        } catch (MissingFormatArgumentException e) {
            return Optional.empty();
        }
    }
}

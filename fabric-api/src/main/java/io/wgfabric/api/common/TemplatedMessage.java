package io.wgfabric.api.common;

import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/** A human-readable message stored as a template plus arguments. This allows it to be reworded. */
public final class TemplatedMessage {
    private final String template;
    private final List<Object> arguments;

    private TemplatedMessage(String template, List<Object> arguments) {
        this.template = template;
        this.arguments = arguments;
    }

    /**
     * Creates a human-readable message from a template and its arguments.
     *
     * @param template a constant whose only placeholder is {@code %s}, which does not depend on the locale
     * @param arguments the values of the placeholders, which can be messages themselves
     */
    public static TemplatedMessage of(String template, Object... arguments) {
        return new TemplatedMessage(template, Arrays.stream(arguments).toList());
    }

    /** Formats this message as text. {@code wording} first rewrites each format string, including nested ones. */
    public String render(UnaryOperator<String> wording) {
        Object[] values = arguments.stream()
                .map(argument -> argument instanceof TemplatedMessage nested ? nested.render(wording) : argument)
                .toArray();
        return wording.apply(template).formatted(values);
    }

    @Override
    public String toString() {
        return render(UnaryOperator.identity());
    }
}

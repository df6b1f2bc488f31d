package io.wgfabric.api.common;

import java.util.Locale;

/** An enum whose constants have a text form for JSON, the CLI and metrics. */
public interface TextEnum {
    /** Returns the name of the constant, as {@link Enum#name} does. */
    String name();

    /** Returns the text form: by default the name in lower case with dashes, such as {@code used-up}. */
    default String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

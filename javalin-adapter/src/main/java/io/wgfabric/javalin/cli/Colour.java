package io.wgfabric.javalin.cli;

import org.jspecify.annotations.Nullable;

/**
 * The colours of a terminal (ECMA-48 SGR). They are used if there is a terminal and nobody has switched them off, see
 * no-color.org.
 */
enum Colour {
    RED(31),
    GREEN(32),
    YELLOW(33);

    private final int code;

    Colour(int code) {
        this.code = code;
    }

    /** A text that a table shows in this colour. */
    record Text(String text, Colour colour) {
        @Override
        public String toString() {
            return text;
        }
    }

    Text of(String text) {
        return new Text(text, this);
    }

    /** Returns the text in this colour; after it the terminal has its usual colour again. */
    String paint(String text) {
        return "\u001b[" + code + "m" + text + "\u001b[0m";
    }

    /** Returns whether colours are wanted in what is printed. */
    static boolean isOn(boolean terminal, @Nullable String noColour, @Nullable String kind) {
        boolean unwanted = noColour != null && !noColour.isEmpty();
        return terminal && !unwanted && !"dumb".equals(kind);
    }
}

package io.wgfabric.cli.output;

import org.jspecify.annotations.Nullable;

/** ANSI terminal colors (ECMA-48 SGR). They are used only on a terminal and can be disabled; see no-color.org. */
public enum AnsiColor {
    RED(31),
    GREEN(32),
    YELLOW(33);

    private final int code;

    AnsiColor(int code) {
        this.code = code;
    }

    record ColoredText(String text, AnsiColor color) {
        @Override
        public String toString() {
            return text;
        }
    }

    public ColoredText of(String text) {
        return new ColoredText(text, this);
    }

    String colorize(String text) {
        return "\u001b[" + code + "m" + text + "\u001b[0m";
    }

    static boolean isEnabled(boolean isTerminal, @Nullable String noColor, @Nullable String term) {
        boolean disabled = noColor != null && !noColor.isEmpty();
        return isTerminal && !disabled && !"dumb".equals(term);
    }
}

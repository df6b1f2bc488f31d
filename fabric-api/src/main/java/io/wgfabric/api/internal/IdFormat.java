package io.wgfabric.api.internal;

/** Formats and validates the text form that all ID types share: a prefix and 13 base32hex characters. */
public final class IdFormat {
    private static final String ALPHABET = "0123456789abcdefghijklmnopqrstuv";
    private static final int DIGITS = 13;

    private IdFormat() {}

    public static boolean isValid(String prefix, String text) {
        boolean valid = text.length() == prefix.length() + DIGITS && text.startsWith(prefix);
        for (int i = prefix.length(); valid && i < text.length(); i++) {
            valid = ALPHABET.indexOf(text.charAt(i)) >= 0;
        }
        return valid;
    }

    public static void check(String prefix, String text, String description) {
        if (!isValid(prefix, text)) {
            throw new IllegalArgumentException(
                    "invalid " + description + ": expected the form " + prefix + "0123456789abc");
        }
    }

    public static String format(String prefix, long bits) {
        StringBuilder out = new StringBuilder(prefix);
        for (int shift = 60; shift >= 0; shift -= 5) {
            out.append(ALPHABET.charAt((int) (bits >>> shift) & 31));
        }
        return out.toString();
    }
}

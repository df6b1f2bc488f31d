package io.wgfabric.agent.internal.backend;

import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of a node's two WireGuard interfaces. The spare interface carries traffic during key rotation. Its name
 * increments the main name's trailing number ({@code wgf0}, {@code wgf1}), or appends 1 if there is none. As in {@code
 * wg-quick}, a name has at most 15 letters, digits and {@code _ = + . -}.
 */
record InterfaceNames(String main, String spare) {
    private static final Pattern VALID_NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_=+.-]{0,14}");
    private static final Pattern TRAILING_NUMBER = Pattern.compile("[0-9]+$");

    static InterfaceNames of(String main) {
        Matcher number = TRAILING_NUMBER.matcher(main);
        String spare = main + "1";
        if (number.find()) {
            String incremented =
                    new BigInteger(number.group()).add(BigInteger.ONE).toString();
            String zeros = "0".repeat(Math.max(0, number.group().length() - incremented.length()));
            spare = main.substring(0, number.start()) + zeros + incremented;
        }
        for (String name : new String[] {main, spare}) {
            if (!VALID_NAME.matcher(name).matches()) {
                throw new IllegalArgumentException(
                        "invalid interface name '" + name + "': must be 1 to 15 letters, digits or _ = + . -");
            }
        }
        return new InterfaceNames(main, spare);
    }
}

package io.wgfabric.api.internal;

import java.util.regex.Pattern;

/** The syntax of the IDs, names and groups of users. */
public final class UserSyntax {
    public static final String ID_PREFIX = "u-";
    public static final int ID_DIGITS = 32;

    private static final Pattern ID = Pattern.compile(ID_PREFIX + "[0-9a-f]{" + ID_DIGITS + "}");
    private static final Pattern NAME = Pattern.compile("[!-~]{1," + ClusterLimits.MAX_USER_NAME_LENGTH + "}");
    private static final Pattern GROUP = Pattern.compile("[^\\x00-\\x1f\\x7f-\\x9f]{1,256}");

    private UserSyntax() {}

    /** A name must not look like an ID, because commands accept both, or like a wildcard. */
    public static boolean isValidName(String text) {
        return NAME.matcher(text).matches() && !ID.matcher(text).matches() && !text.contains("*");
    }

    public static boolean isValidGroup(String text) {
        return GROUP.matcher(text).matches();
    }
}

package io.wgfabric.api.common;

import io.wgfabric.api.internal.IdFormat;

/** The unique ID of a cluster: {@code c-} followed by 64 bits as 13 base32hex characters (RFC 4648 section 7). */
public record ClusterId(String text) implements Comparable<ClusterId> {

    public ClusterId {
        IdFormat.check("c-", text, "cluster ID");
    }

    /**
     * Parses a cluster ID such as {@code c-0123456789abc}.
     *
     * @throws IllegalArgumentException if the text is not a valid cluster ID
     */
    public static ClusterId parse(String text) {
        return new ClusterId(text);
    }

    public static boolean isValid(String text) {
        return IdFormat.isValid("c-", text);
    }

    /** Returns the ID that encodes the given 64 bits. */
    public static ClusterId of(long bits) {
        return new ClusterId(IdFormat.format("c-", bits));
    }

    @Override
    public int compareTo(ClusterId other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}

package io.wgfabric.api.common;

import io.wgfabric.api.internal.IdFormat;

/** The unique ID of an operator: {@code o-} followed by 64 bits as 13 base32hex characters (RFC 4648). */
public record OperatorId(String text) implements Comparable<OperatorId> {

    public OperatorId {
        IdFormat.check("o-", text, "operator ID");
    }

    /**
     * Parses an operator ID such as {@code o-0123456789abc}.
     *
     * @throws IllegalArgumentException if the text is not a valid operator ID
     */
    public static OperatorId parse(String text) {
        return new OperatorId(text);
    }

    public static boolean isValid(String text) {
        return IdFormat.isValid("o-", text);
    }

    /** Returns the ID that encodes the given 64 bits. */
    public static OperatorId of(long bits) {
        return new OperatorId(IdFormat.format("o-", bits));
    }

    @Override
    public int compareTo(OperatorId other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}

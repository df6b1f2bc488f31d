package io.wgfabric.api.common;

import io.wgfabric.api.internal.IdFormat;

/** The non-secret ID of a join token. It is {@code t-} followed by 64 bits as 13 base32hex characters (RFC 4648). */
public record TokenId(String text) implements Comparable<TokenId> {

    public TokenId {
        IdFormat.check("t-", text, "token ID");
    }

    /**
     * Parses a token ID such as {@code t-0123456789abc}.
     *
     * @throws IllegalArgumentException if the text is not a valid token ID
     */
    public static TokenId parse(String text) {
        return new TokenId(text);
    }

    public static boolean isValid(String text) {
        return IdFormat.isValid("t-", text);
    }

    /** Returns the ID that encodes the given 64 bits. */
    public static TokenId of(long bits) {
        return new TokenId(IdFormat.format("t-", bits));
    }

    @Override
    public int compareTo(TokenId other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}

package io.wgfabric.api.common;

import io.wgfabric.api.internal.IdFormat;

/**
 * The unique ID of a node. It is {@code n-} followed by 13 base32hex characters (RFC 4648 section 7) that encode 64
 * random or derived bits. The ID of a removed node is never reused.
 */
public record NodeId(String text) implements Comparable<NodeId> {

    public NodeId {
        IdFormat.check("n-", text, "node ID");
    }

    /**
     * Parses a node ID such as {@code n-0123456789abc}.
     *
     * @throws IllegalArgumentException if the text is not a valid node ID
     */
    public static NodeId parse(String text) {
        return new NodeId(text);
    }

    public static boolean isValid(String text) {
        return IdFormat.isValid("n-", text);
    }

    /** Returns the ID that encodes the given 64 bits. */
    public static NodeId of(long bits) {
        return new NodeId(IdFormat.format("n-", bits));
    }

    @Override
    public int compareTo(NodeId other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}

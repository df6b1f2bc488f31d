package io.wgfabric.api.node;

import io.wgfabric.api.common.NodeId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's report on its tunnel to one peer. The text form is compact because there are many: {@code NODE SECONDS} for
 * a direct path, {@code NODE -} before the first handshake, and {@code NODE via NODE} for a relayed path.
 *
 * @param other the peer
 * @param handshakeSeconds the age of the latest handshake; null if there was none or the path is relayed
 * @param via the relay; null for a direct path
 */
public record TunnelStatus(
        NodeId other,
        @Nullable Long handshakeSeconds,
        @Nullable NodeId via) {
    private static final String NEVER = "-";
    private static final String VIA = "via";

    /** The maximum handshake age that can be reported, in seconds (about 30 years). */
    private static final long MAX_SECONDS = 1_000_000_000L;

    private static final String FORMAT_ERROR =
            "invalid tunnel report: expected 'PEER_ID SECONDS' (time since the last handshake),"
                    + " 'PEER_ID -' (no handshake) or 'PEER_ID via RELAY_ID' (relayed)";

    public TunnelStatus {
        Objects.requireNonNull(other);
        if (handshakeSeconds != null && via != null) {
            throw new IllegalArgumentException("a tunnel report cannot contain both a handshake time and a relay");
        }
        if (handshakeSeconds != null && (handshakeSeconds < 0 || handshakeSeconds > MAX_SECONDS)) {
            throw new IllegalArgumentException(
                    "the time since the last WireGuard handshake must be 0 to " + MAX_SECONDS + " seconds");
        }
        if (other.equals(via)) {
            throw new IllegalArgumentException("a peer cannot be its own relay");
        }
    }

    /** Returns the report for a direct tunnel. The handshake age is capped, and null if there was no handshake. */
    public static TunnelStatus direct(NodeId other, @Nullable Long handshakeSeconds) {
        return new TunnelStatus(other, handshakeSeconds == null ? null : Math.min(handshakeSeconds, MAX_SECONDS), null);
    }

    public static TunnelStatus relayed(NodeId other, NodeId via) {
        return new TunnelStatus(other, null, via);
    }

    /**
     * Parses a tunnel report from its text form.
     *
     * @throws IllegalArgumentException if the text is not a valid tunnel report
     */
    public static TunnelStatus parse(String text) {
        String[] fields = text.split(" ", -1);
        if (fields.length == 3 && fields[1].equals(VIA)) {
            return relayed(new NodeId(fields[0]), new NodeId(fields[2]));
        }
        if (fields.length != 2) {
            throw new IllegalArgumentException(FORMAT_ERROR);
        }
        return new TunnelStatus(new NodeId(fields[0]), fields[1].equals(NEVER) ? null : seconds(fields[1]), null);
    }

    private static long seconds(String text) {
        boolean digits = !text.isEmpty() && text.length() <= 10 && text.chars().allMatch(c -> c >= '0' && c <= '9');
        if (!digits || (text.length() > 1 && text.startsWith("0"))) {
            throw new IllegalArgumentException(FORMAT_ERROR);
        }
        return Long.parseLong(text);
    }

    @Override
    public String toString() {
        if (via != null) {
            return other + " " + VIA + " " + via;
        }
        return other + " " + (handshakeSeconds == null ? NEVER : handshakeSeconds);
    }
}

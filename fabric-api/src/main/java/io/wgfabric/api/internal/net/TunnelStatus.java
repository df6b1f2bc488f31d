package io.wgfabric.api.internal.net;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.mesh.TunnelInfo;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's report on its tunnel to one peer. Idle tunnels are not reported. The text form is compact because there are
 * many: {@code NODE SECONDS} for a direct path, {@code NODE udp RELAY} or {@code NODE tls RELAY} for a relayed one,
 * {@code NODE via HUB}, and {@code NODE -} if the peer is unreachable. A reduced MTU follows as {@code mtu=N}.
 *
 * @param peer the peer
 * @param handshakeSeconds the age of the latest handshake; null unless the path is direct
 * @param via the relay or hub; null for other paths
 * @param transport how the reporting node reaches the relay; null unless the path is relayed
 * @param mtu the overlay MTU discovered for the path, in bytes; 0 unless it is lower than that of the interface
 */
public record TunnelStatus(
        NodeId peer,
        @Nullable Long handshakeSeconds,
        @Nullable NodeId via,
        @Nullable RelayTransport transport,
        int mtu) {
    private static final String UNREACHABLE = "-";
    private static final String VIA = "via";
    private static final String MTU_PREFIX = "mtu=";

    /** The maximum handshake age that can be reported, in seconds (about 30 years). */
    private static final long MAX_SECONDS = 1_000_000_000L;

    private static final int MAX_MTU = Short.MAX_VALUE;

    private static final String FORMAT_ERROR =
            "invalid tunnel report: expected 'PEER_ID SECONDS' (time since the last handshake),"
                    + " 'PEER_ID -' (unreachable), 'PEER_ID udp|tls RELAY_ID' or 'PEER_ID via HUB_ID'";

    public TunnelStatus {
        Objects.requireNonNull(peer);
        if (via == null ? transport != null : handshakeSeconds != null) {
            throw new IllegalArgumentException(FORMAT_ERROR);
        }
        if (handshakeSeconds != null && (handshakeSeconds < 0 || handshakeSeconds > MAX_SECONDS)) {
            throw new IllegalArgumentException(
                    "the time since the last WireGuard handshake must be 0 to " + MAX_SECONDS + " seconds");
        }
        if (mtu < 0 || mtu > MAX_MTU) {
            throw new IllegalArgumentException("the MTU of a tunnel must be 0 to " + MAX_MTU + " bytes");
        }
        if (peer.equals(via) && transport == null) {
            throw new IllegalArgumentException("a peer cannot be its own hub");
        }
    }

    /** Returns the report for a direct tunnel. The handshake age is capped; without one, the peer is unreachable. */
    public static TunnelStatus direct(NodeId other, @Nullable Long handshakeSeconds) {
        return new TunnelStatus(
                other, handshakeSeconds == null ? null : Math.min(handshakeSeconds, MAX_SECONDS), null, null, 0);
    }

    /** Returns the report for a relayed tunnel. A manager can be reached through its own relay. */
    public static TunnelStatus relayed(NodeId other, NodeId relay, RelayTransport transport) {
        return new TunnelStatus(other, null, relay, transport, 0);
    }

    public static TunnelStatus viaHub(NodeId other, NodeId hub) {
        return new TunnelStatus(other, null, hub, null, 0);
    }

    public static TunnelStatus unreachable(NodeId other) {
        return new TunnelStatus(other, null, null, null, 0);
    }

    /** Returns a copy with the discovered MTU, or with 0 if the path does not reduce it. */
    public TunnelStatus withMtu(int mtu) {
        return new TunnelStatus(peer, handshakeSeconds, via, transport, mtu);
    }

    /** Returns the kind of path, which is never {@link TunnelPath#IDLE}. */
    public TunnelPath path() {
        if (via != null) {
            return transport == null ? TunnelPath.HUB : TunnelPath.RELAYED;
        }
        return handshakeSeconds == null ? TunnelPath.UNREACHABLE : TunnelPath.DIRECT;
    }

    /**
     * Parses a tunnel report from its text form. Ignores unknown {@code NAME=VALUE} fields of later releases.
     *
     * @throws IllegalArgumentException if the text is not a valid tunnel report
     */
    public static TunnelStatus parse(String text) {
        String[] fields = text.split(" ", -1);
        long mtu = Stream.of(fields)
                .filter(field -> field.startsWith(MTU_PREFIX))
                .mapToLong(field -> parseNumber(field.substring(MTU_PREFIX.length())))
                .findFirst()
                .orElse(0);
        return parsePath(Stream.of(fields).filter(field -> !field.contains("=")).toArray(String[]::new))
                .withMtu((int) Math.min(mtu, Integer.MAX_VALUE));
    }

    private static TunnelStatus parsePath(String[] fields) {
        if (fields.length != 2 && fields.length != 3) {
            throw new IllegalArgumentException(FORMAT_ERROR);
        }
        NodeId other = new NodeId(fields[0]);
        if (fields.length == 2) {
            return fields[1].equals(UNREACHABLE)
                    ? unreachable(other)
                    : new TunnelStatus(other, parseNumber(fields[1]), null, null, 0);
        }
        return switch (fields[1]) {
            case VIA -> viaHub(other, new NodeId(fields[2]));
            case "udp" -> relayed(other, new NodeId(fields[2]), RelayTransport.UDP);
            case "tls" -> relayed(other, new NodeId(fields[2]), RelayTransport.TLS);
            default -> throw new IllegalArgumentException(FORMAT_ERROR);
        };
    }

    private static long parseNumber(String text) {
        boolean digits = !text.isEmpty() && text.length() <= 10 && text.chars().allMatch(c -> c >= '0' && c <= '9');
        if (!digits || (text.length() > 1 && text.startsWith("0"))) {
            throw new IllegalArgumentException(FORMAT_ERROR);
        }
        return Long.parseLong(text);
    }

    @Override
    public String toString() {
        return mtu == 0 ? formatPath() : formatPath() + " " + MTU_PREFIX + mtu;
    }

    private String formatPath() {
        if (via != null) {
            return peer + " " + (transport == null ? VIA : transport.text()) + " " + via;
        }
        return peer + " " + (handshakeSeconds == null ? UNREACHABLE : handshakeSeconds);
    }

    /** Returns this report with the names of the nodes, or empty if the peer has none. */
    public Optional<TunnelInfo> toInfo(Function<NodeId, Optional<NodeName>> names) {
        return names.apply(peer)
                .map(name -> new TunnelInfo(
                        peer,
                        name,
                        path().text(),
                        Optional.ofNullable(via).flatMap(names).orElse(null),
                        handshakeSeconds,
                        transport == null ? null : transport.text(),
                        mtu == 0 ? null : mtu));
    }
}

package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The connections that a node has seen in one window, the body of {@code POST /v1/flows}. The window is given as ages
 * at the moment of sending, because a node's clock may be wrong.
 *
 * @param id a random ID, which a retry repeats
 * @param startAgeMillis how long ago the window started
 * @param endAgeMillis how long ago the window ended
 * @param netmap the version of the netmap that the node enforced in the window
 * @param entries at most {@value #MAX_ENTRIES}
 * @param overflows the connections of which only the source was recorded; at most {@value #MAX_ENTRIES}
 * @param dropped the number of further connections that were lost since the previous report. It is a lower bound
 */
@SentByAgent
public record FlowReport(
        RequestId id,
        long startAgeMillis,
        long endAgeMillis,
        StateVersion netmap,
        List<Entry> entries,
        List<Overflow> overflows,
        long dropped) {
    public static final String PATH = "/v1/flows";

    /** A window with more entries is sent as several reports, so that each stays below 64 KiB. */
    public static final int MAX_ENTRIES = 100;

    /** The upper bound of every count and age, which keeps sums from overflowing. */
    public static final long MAX_VALUE = 1L << 40;

    /**
     * One end of a connection.
     *
     * @param address the address in the packets
     * @param node the node or device that has the address in the reporter's netmap; null if there is none
     * @param name its name in that netmap
     */
    public record Host(
            Address address,
            @Nullable NodeId node,
            @Nullable NodeName name) {
        public Host {
            Objects.requireNonNull(address);
        }
    }

    /**
     * The connections from one source to one port.
     *
     * @param source the end that opened the connections
     * @param destination the other end
     * @param protocol the IP protocol
     * @param port the destination port; 0 for ICMP
     * @param allowed whether the reporter let them pass
     * @param connections the number of new connections; 0 if only older ones carried traffic
     */
    public record Entry(
            Host source, Host destination, PortRange.Protocol protocol, int port, boolean allowed, long connections) {
        public Entry {
            Objects.requireNonNull(source);
            Objects.requireNonNull(destination);
            Objects.requireNonNull(protocol);
            requireAtMost("port", port, protocol == PortRange.Protocol.ICMP ? 0 : 65_535);
            requireAtMost("connections", connections, MAX_VALUE);
        }
    }

    /**
     * The connections that exceeded their source's share of a window, as in a port scan.
     *
     * @param source the end that opened them
     * @param connections the number of connections
     */
    public record Overflow(Host source, long connections) {
        public Overflow {
            Objects.requireNonNull(source);
            requireAtMost("connections", connections, MAX_VALUE);
        }
    }

    public FlowReport {
        Objects.requireNonNull(id);
        Objects.requireNonNull(netmap);
        entries = List.copyOf(entries);
        overflows = List.copyOf(overflows);
        requireAtMost("startAgeMillis", startAgeMillis, MAX_VALUE);
        requireAtMost("endAgeMillis", endAgeMillis, startAgeMillis);
        requireAtMost("entries", entries.size(), MAX_ENTRIES);
        requireAtMost("overflows", overflows.size(), MAX_ENTRIES);
        requireAtMost("dropped", dropped, MAX_VALUE);
    }

    private static void requireAtMost(String field, long value, long max) {
        if (value < 0 || value > max) {
            throw new IllegalArgumentException("flow report field '" + field + "' must be between 0 and " + max);
        }
    }
}

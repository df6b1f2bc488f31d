package io.wgfabric.api.nodes;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The addresses and UDP ports at which a node's WireGuard interfaces are reachable. Immutable.
 *
 * @param addresses at most {@value ClusterLimits#MAX_ENDPOINTS} addresses in order of preference; empty if the node can
 *     only connect outbound
 * @param mainPort the listen port of the main interface, 1 to 65535
 * @param sparePort the listen port of the spare interface, which must differ from the main port
 * @param reflexive the endpoint of the main interface as seen from outside a NAT; null if the node is reachable at its
 *     own addresses
 * @param fixed true for a plain WireGuard node, which runs no agent. Other nodes send to its address without
 *     connectivity checks or relays. Null for a node that connects on demand
 */
public record NodeEndpoints(
        List<Address> addresses,
        int mainPort,
        int sparePort,
        @Nullable ReflexiveCandidate reflexive,
        @Nullable Boolean fixed) {

    /**
     * A server-reflexive candidate (RFC 8445 section 5.1.1): the external address and port to which a NAT maps a node.
     *
     * @param endpoint the endpoint that a manager observes
     * @param endpointIndependent whether the NAT appears to use endpoint-independent mapping (RFC 4787 section 4.1); if not,
     *     the endpoint that one destination observes is of no use to another
     */
    public record ReflexiveCandidate(Endpoint endpoint, boolean endpointIndependent) {
        public ReflexiveCandidate {
            Objects.requireNonNull(endpoint);
        }
    }

    private static final int MAX_PORT = 65_535;

    /** An empty set of endpoints. It is used for WireGuard clients that run no agent. The ports are placeholders. */
    public static final NodeEndpoints NONE = new NodeEndpoints(List.of(), 51_820, 51_821);

    public NodeEndpoints {
        addresses = List.copyOf(addresses);
        fixed = Boolean.TRUE.equals(fixed) ? Boolean.TRUE : null;
        if (addresses.size() > ClusterLimits.MAX_ENDPOINTS) {
            throw new IllegalArgumentException(
                    "a node can advertise at most " + ClusterLimits.MAX_ENDPOINTS + " endpoints");
        }
        if (mainPort == sparePort) {
            throw new IllegalArgumentException("a node's two WireGuard interfaces must use different ports");
        }
        checkPort(mainPort);
        checkPort(sparePort);
    }

    /** Creates the endpoints of a node that runs an agent. */
    public NodeEndpoints(List<Address> addresses, int mainPort, int sparePort, @Nullable ReflexiveCandidate reflexive) {
        this(addresses, mainPort, sparePort, reflexive, null);
    }

    /** Creates the endpoints of an agent that is not known to be behind a NAT. */
    public NodeEndpoints(List<Address> addresses, int mainPort, int sparePort) {
        this(addresses, mainPort, sparePort, null);
    }

    /**
     * Returns the endpoints of a plain WireGuard node. It has one interface, so its spare port is a placeholder.
     *
     * @param addresses empty if the node can only connect outbound
     */
    public static NodeEndpoints fixedAt(List<Address> addresses, int port) {
        return new NodeEndpoints(addresses, port, port % MAX_PORT + 1, null, true);
    }

    /** Returns whether these are the endpoints of a plain WireGuard node. */
    public boolean isFixed() {
        return fixed != null;
    }

    /** Returns whether the node is presumed unable to accept inbound handshakes. */
    public boolean isBehindNat() {
        return reflexive != null || addresses.isEmpty();
    }

    /** Returns whether the main or the spare interface listens on a port. */
    public boolean usesPort(int port) {
        return mainPort == port || sparePort == port;
    }

    public int port(InterfaceSlot slot) {
        return slot == InterfaceSlot.MAIN ? mainPort : sparePort;
    }

    private static void checkPort(int port) {
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException("port must be between 1 and 65535, got " + port);
        }
    }
}

package io.wgfabric.api.configs;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The signed network configuration (netmap) of one node. It comes from a {@link ConfigApi} or has passed a {@code
 * ConfigVerifier}. It contains no secrets, and lists only the nodes that this node may know: an access policy hides the nodes
 * to which no rule connects it, and a spoke does not learn of other spokes. Immutable.
 */
public interface NodeConfig {
    /**
     * A node to which the configured node has a WireGuard tunnel.
     *
     * @param allowedIps the peer's addresses and subnet routes, and those that it forwards for
     * @param endpoint the peer's preferred endpoint; null if only the peer can open the connection
     * @param keepaliveSeconds the interval of persistent keepalives; 0 for none
     */
    record Peer(
            NodeId id,
            NodeName name,
            PublicKey publicKey,
            List<Prefix> allowedIps,
            @Nullable Endpoint endpoint,
            int keepaliveSeconds) {
        public Peer {
            allowedIps = List.copyOf(allowedIps);
        }
    }

    NodeId node();

    NodeName name();

    /** Returns the version of the cluster state from which this configuration was built. */
    StateVersion version();

    /** Returns the node's overlay addresses, at most one per address family. */
    List<Address> addresses();

    /**
     * Returns the node's WireGuard peers, sorted by ID. Nodes that it reaches through a hub appear only in that hub's
     * allowed IPs. These do not express the ports or directions of an access policy, which need a packet filter.
     */
    List<Peer> peers();

    /**
     * Returns the configuration as a compact JWS (RFC 7515 section 7.1), for {@code ConfigVerifier}. It is signed
     * but not encrypted.
     */
    String signedText();

    /**
     * Returns a wg-quick(8) file for a node that runs no agent. The file holds no secret: a {@code PostUp} hook loads the
     * private key from a file on the node, so the key never leaves the node.
     *
     * <p>The file is static. It has no DNS, exit node, NAT hole punching or relay failover, and must be replaced
     * whenever {@link ConfigApi#watch} reports a change. If a later configuration is rejected here, take the
     * interface down: the old file would not enforce what the cluster now requires.
     *
     * @param privateKeyFile the absolute path, on the node, of a file with its private key in Base64
     * @throws IllegalArgumentException unless the path is absolute and has at most 256 characters of {@code A-Z a-z 0-9
     *     . _ - /}
     * @throws FabricException with {@code NODE_WRONG_STATE} if the node needs an agent, because the cluster has
     *     an access policy or pre-shared keys, or the node forwards traffic or did not join with
     *     {@code nodes().joinPlain}; with {@code ROTATION_WRONG_PHASE}
     *     while the node or a node that it knows is rotating its keys
     */
    String toWgQuick(String privateKeyFile);
}

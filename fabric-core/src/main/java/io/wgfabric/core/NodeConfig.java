package io.wgfabric.core;

import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.join;
import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.line;
import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.peerSettings;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.peering.StaticPeer;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The signed network configuration (netmap) of one node. It comes from a {@link ConfigProvider} or has passed a {@link
 * ConfigVerifier}. It contains no secrets, and lists only the nodes that this node may know: a spoke or a tenant's node
 * does not learn of other spokes. Immutable.
 */
public final class NodeConfig {
    /** The paths that are safe in a wg-quick hook, which a shell evaluates as root. */
    private static final Pattern KEY_FILE = Pattern.compile("/[A-Za-z0-9._/-]{1,255}");

    /**
     * A node to which the configured node has a WireGuard tunnel.
     *
     * @param allowedIps the peer's addresses and subnet routes, and those that it forwards for
     * @param endpoint the peer's preferred endpoint; null if only the peer can open the connection
     * @param keepaliveSeconds the interval of persistent keepalives; 0 for none
     */
    public record Peer(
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

    private final Netmap netmap;
    private final Member self;
    private final String signedText;

    NodeConfig(Netmap netmap, Member self, String signedText) {
        this.netmap = netmap;
        this.self = self;
        this.signedText = signedText;
    }

    public NodeId node() {
        return self.id();
    }

    public NodeName name() {
        return self.name();
    }

    /** Returns the version of the cluster state from which this configuration was built. */
    public StateVersion version() {
        return netmap.stateVersion();
    }

    /** Returns the node's overlay addresses, at most one per address family. */
    public List<Address> addresses() {
        return self.addresses();
    }

    /**
     * Returns the node's WireGuard peers, sorted by ID. Nodes that it reaches through a hub appear only in that hub's
     * allowed IPs. The access policy does not narrow this list, because an agent enforces it with a packet filter.
     */
    public List<Peer> peers() {
        return StaticPeer.allOf(netmap, self).stream()
                .map(peer -> new Peer(
                        peer.member().id(),
                        peer.member().name(),
                        peer.member().keys().main(),
                        peer.allowedIps(),
                        peer.endpoint(),
                        peer.keepaliveSeconds()))
                .toList();
    }

    /**
     * Returns the configuration as a compact JWS (RFC 7515 section 7.1), for {@link ConfigVerifier#verify}. It is signed
     * but not encrypted.
     */
    public String signedText() {
        return signedText;
    }

    /**
     * Returns a wg-quick(8) file for a node that runs no agent. The file holds no secret: a {@code PostUp} hook loads the
     * private key from a file on the node, so the key never leaves the node.
     *
     * <p>The file is static. It has no DNS, exit node, NAT hole punching or relay failover, and must be replaced
     * whenever {@link ConfigProvider#watch} reports a change. If a later configuration is rejected here, take the
     * interface down: the old file would not enforce what the cluster now requires.
     *
     * @param privateKeyFile the absolute path, on the node, of a file with its private key in Base64
     * @throws IllegalArgumentException unless the path is absolute and has at most 256 characters of {@code A-Z a-z 0-9
     *     . _ - /}
     * @throws CommandRejectedException with {@code NODE_WRONG_STATE} if the node needs an agent, because the cluster has
     *     an access policy, tenants or pre-shared keys, or the node forwards traffic; with {@code ROTATION_WRONG_PHASE}
     *     while the node or a node that it knows is rotating its keys
     */
    public String toWgQuick(String privateKeyFile) {
        if (!KEY_FILE.matcher(Objects.requireNonNull(privateKeyFile, "privateKeyFile"))
                .matches()) {
            // The message omits the argument, which may be a key that was passed by mistake.
            throw new IllegalArgumentException("private key file must be an absolute path of at most 256 characters"
                    + " of A-Z a-z 0-9 . _ - /, such as /etc/wireguard/wg0.key");
        }
        requireNoAgentFeatures();
        StringBuilder text = new StringBuilder("[Interface]\n")
                .append(line("# ", name() + ", " + version()))
                .append(line(
                        "Address = ",
                        join(addresses().stream().map(Address::toPrefix).toList())))
                .append(line("ListenPort = ", self.endpoints().mainPort()))
                .append(line("MTU = ", netmap.mtu()))
                .append(line("PostUp = wg set %i private-key ", privateKeyFile));
        for (Peer peer : peers()) {
            String endpoint = peer.endpoint() == null ? null : peer.endpoint().toString();
            text.append("\n[Peer]\n")
                    .append(line("# ", peer.name()))
                    .append(peerSettings(peer.publicKey(), null, peer.allowedIps(), endpoint, peer.keepaliveSeconds()));
        }
        return text.toString();
    }

    private void requireNoAgentFeatures() {
        if (netmap.filterRulesFor(self).isPresent()) {
            throw needsAgent("the cluster has an access policy or tenants, which wg-quick cannot enforce");
        }
        if (netmap.agents().stream().anyMatch(member -> member.keys().generation(InterfaceSlot.MAIN) > 0)) {
            throw needsAgent("the cluster uses pre-shared keys, which only an agent can fetch");
        }
        if (self.isHub() || !self.subnetRoutes().isEmpty()) {
            throw needsAgent("it is a hub, subnet router or exit node, and wg-quick does not set up forwarding");
        }
        if (netmap.isRotating()) {
            throw cannotRender(
                    Reason.ROTATION_WRONG_PHASE, "a key rotation is in progress; retry when it has finished");
        }
    }

    private CommandRejectedException needsAgent(String cause) {
        return cannotRender(
                Reason.NODE_WRONG_STATE,
                cause + "; run an agent on it, or replace it with a device ('fabric device add')");
    }

    private CommandRejectedException cannotRender(Reason reason, String cause) {
        return RequestExecutor.rejection(reason, "cannot create a wg-quick file for node " + name() + ": " + cause);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NodeConfig that && node().equals(that.node()) && signedText.equals(that.signedText);
    }

    @Override
    public int hashCode() {
        return Objects.hash(node(), signedText);
    }

    @Override
    public String toString() {
        return "NodeConfig[" + name() + ", " + version() + "]";
    }
}

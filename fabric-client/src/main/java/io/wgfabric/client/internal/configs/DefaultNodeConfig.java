package io.wgfabric.client.internal.configs;

import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.join;
import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.line;
import static io.wgfabric.protocol.internal.peering.WireGuardConfigSyntax.peerSettings;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.SubnetRouteFilter;
import io.wgfabric.protocol.internal.peering.FixedTunnel;
import io.wgfabric.protocol.internal.peering.HubSelector;
import io.wgfabric.protocol.internal.peering.RoutePlan;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One node's view of a signed netmap. */
public final class DefaultNodeConfig implements NodeConfig {
    /** The paths that are safe in a wg-quick hook, which a shell evaluates as root. */
    private static final Pattern KEY_FILE = Pattern.compile("/[A-Za-z0-9._/-]{1,255}");

    private final Netmap netmap;
    private final Member self;
    private final String signedText;

    public DefaultNodeConfig(Netmap netmap, Member self, String signedText) {
        this.netmap = netmap;
        this.self = self;
        this.signedText = signedText;
    }

    @Override
    public NodeId node() {
        return self.id();
    }

    @Override
    public NodeName name() {
        return self.name();
    }

    @Override
    public StateVersion version() {
        return netmap.stateVersion();
    }

    @Override
    public List<Address> addresses() {
        return self.addresses();
    }

    @Override
    public List<Peer> peers() {
        NodeId hub = HubSelector.select(netmap, self, any -> true).orElse(null);
        List<Prefix> excluded = self.isHub() ? List.of() : SubnetRouteFilter.unusableRoutes(netmap, self);
        Map<NodeId, Set<Prefix>> allowedIps = new RoutePlan(netmap, self, hub, excluded, null).allowedIpsByPeer();
        return netmap.members().stream()
                .filter(peer -> netmap.hasTunnel(self, peer))
                .map(peer -> {
                    FixedTunnel tunnel = FixedTunnel.of(netmap, self, peer);
                    return new Peer(
                            peer.id(),
                            peer.name(),
                            peer.keys().main(),
                            List.copyOf(allowedIps.getOrDefault(peer.id(), Set.of())),
                            tunnel.endpoint(),
                            tunnel.keepaliveSeconds());
                })
                .toList();
    }

    @Override
    public String signedText() {
        return signedText;
    }

    @Override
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
            throw needsAgent("the cluster has an access policy, which wg-quick cannot enforce");
        }
        if (netmap.agents().stream().anyMatch(member -> member.keys().generation(InterfaceSlot.MAIN) > 0)) {
            throw needsAgent("the cluster uses pre-shared keys, which only an agent can fetch");
        }
        if (self.isHub() || !self.subnetRoutes().isEmpty()) {
            throw needsAgent("it is a hub, subnet router or exit node, and wg-quick does not set up forwarding");
        }
        if (!self.endpoints().isFixed()) {
            throw cannotRender(
                    ProblemType.NODE_WRONG_STATE,
                    "other nodes expect it to run an agent; remove it, and join it with nodes().joinPlain");
        }
        if (netmap.isRotating()) {
            throw cannotRender(
                    ProblemType.ROTATION_WRONG_PHASE, "a key rotation is in progress; retry when it has finished");
        }
    }

    private FabricException needsAgent(String cause) {
        return cannotRender(
                ProblemType.NODE_WRONG_STATE,
                cause + "; run an agent on it, or replace it with a device from devices().add(…)");
    }

    private FabricException cannotRender(ProblemType reason, String cause) {
        return new FabricException(reason, "cannot create a wg-quick file for node " + name() + ": " + cause);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof DefaultNodeConfig that
                && node().equals(that.node())
                && signedText.equals(that.signedText);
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

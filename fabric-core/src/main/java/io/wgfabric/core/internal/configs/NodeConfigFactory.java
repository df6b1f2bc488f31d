package io.wgfabric.core.internal.configs;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapFactory;
import io.wgfabric.protocol.internal.netmap.NetmapFactory.Audience;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapWithDigest;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Builds and signs the configurations of one state version. A netmap that nodes share is built and signed at most
 * once. Thread-safe.
 *
 * <p>Every configuration carries exactly this version, so the versions of linearizable reads never decrease, whichever
 * manager serves them. The netmaps that are cached for agents carry the version at which a manager first saw their
 * content, which differs between managers.
 */
public final class NodeConfigFactory {
    private final FabricStateView view;
    private final NetmapSigner signer;
    private final NetmapFactory netmaps;
    private final Map<Audience, String> sharedDigests = new HashMap<>();
    private final Map<Audience, String> signedShared = new HashMap<>();

    NodeConfigFactory(FabricStateView view, NetmapSigner signer) {
        netmaps = new NetmapFactory(view);
        this.view = view;
        this.signer = signer;
    }

    boolean isFor(FabricStateView otherView, NetmapSigner otherSigner) {
        return view.stateVersion().equals(otherView.stateVersion())
                && signerId().equals(otherSigner.id());
    }

    String signerId() {
        return signer.id();
    }

    /**
     * Identifies the content and the signing key of a node's configuration.
     *
     * @throws CommandRejectedException if the node gets none
     */
    public synchronized String digest(NodeId node) {
        return compute(
                node,
                sharedDigests,
                netmap -> NetmapWithDigest.of(netmap).digest().hex() + "." + signerId());
    }

    /** Returns a node's configuration as a compact JWS. */
    public synchronized String sign(NodeId node) {
        return compute(node, signedShared, signer::sign);
    }

    private String compute(NodeId node, Map<Audience, String> shared, Function<Netmap, String> function) {
        requireRecipient(node);
        Audience audience = netmaps.audienceOf(node).orElseThrow();
        return audience.receiver() == null
                ? shared.computeIfAbsent(audience, key -> function.apply(netmaps.netmap(key)))
                : function.apply(netmaps.netmap(audience));
    }

    private void requireRecipient(NodeId id) {
        Node node = view.node(id)
                .orElseThrow(() -> new CommandRejectedException(
                        ProblemType.NODE_UNKNOWN,
                        view.removedNode(id)
                                .map(removed -> "node " + removed.node().name() + " was removed from the cluster")
                                .orElse("node " + id + " is not a member of this cluster")));
        if (node.isDevice()) {
            throw noConfig(node, "it is a device, which connects only to its gateway");
        }
        if (node.isPending()) {
            throw noConfig(node, "it is pending; approve it first");
        }
        if (!node.isActive()) {
            throw noConfig(node, node.isExpired() ? node.status().cause() : "it is quarantined; release it first");
        }
    }

    private static CommandRejectedException noConfig(Node node, String cause) {
        return new CommandRejectedException(
                ProblemType.NODE_WRONG_STATE, "node " + node.name() + " has no configuration: " + cause);
    }
}

package io.wgfabric.test;

import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.wire.JoinRequest;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;

/**
 * A fake peer that joins like an agent, but has random keys and no WireGuard interface. It always uses the same request
 * ID and keys, so a second join with the same token is a retry.
 */
public final class TestPeer {
    private final NodeName name;
    private final RequestId request = new RequestId(UUID.randomUUID().toString());
    private final NodePublicKeys keys = new NodePublicKeys(randomKey(), randomKey());
    private final Bytes certificateRequest = Certificates.createCsr(KeyPairs.generateP256());

    public TestPeer(String name) {
        this.name = new NodeName(name);
    }

    private static PublicKey randomKey() {
        byte[] bytes = new byte[PublicKey.BYTES];
        new SecureRandom().nextBytes(bytes);
        return PublicKey.of(bytes);
    }

    /** Returns this peer's join request, for applications that deliver it over their own transport. */
    public JoinRequest request(String token) {
        NodeEndpoints endpoints = new NodeEndpoints(List.of(), 51820, 51821);
        return new JoinRequest(request, token, NodeRole.PEER, name, keys, endpoints, null, certificateRequest);
    }

    /**
     * Joins the cluster and returns the new node.
     *
     * @throws io.wgfabric.api.CommandRejectedException if the join is rejected
     */
    public Node join(EmbeddedFabric fabric, String token) {
        try {
            return fabric.admission()
                    .join(request(token), "192.0.2.1")
                    .toCompletableFuture()
                    .join()
                    .node();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /**
     * Returns this peer's current netmap, after verifying it in the same way as an agent. Empty if the peer has not
     * joined or is pending, quarantined or removed.
     */
    public Optional<Netmap> netmap(EmbeddedFabric fabric) {
        FabricStateView view = fabric.fabric().view();
        NetmapVerifier verifier =
                new NetmapVerifier(fabric.keyring().cluster(), fabric.keyring()::trustBundle, view::time);
        return view.node(name)
                .filter(Node::isActive)
                .flatMap(node -> fabric.netmaps().signed(view, node.id()))
                .map(verifier::verify);
    }
}

package io.wgfabric.test;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.EmbeddedFabric;
import java.security.SecureRandom;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A fake peer that joins as a plain WireGuard node, with random keys and no interface. It always uses the same request
 * ID and keys, so a second join with the same token is a retry.
 */
public final class TestPeer {
    private final NodeName name;
    private final RequestId request = new RequestId(UUID.randomUUID().toString());
    private final PublicKey key;
    private final @Nullable Endpoint endpoint;

    /** Creates a peer without an endpoint, like a node behind a NAT. */
    public TestPeer(String name) {
        this(name, randomKey(), null);
    }

    /** Creates a peer that other nodes reach at the given IP address, on UDP port 51820. */
    public TestPeer(String name, Address endpoint) {
        this(name, endpoint, randomKey());
    }

    /** Creates a reachable peer with the given public key, for tests that bring up a real WireGuard interface. */
    public TestPeer(String name, Address endpoint, PublicKey key) {
        this(name, key, new Endpoint(endpoint, 51820));
    }

    private TestPeer(String name, PublicKey key, @Nullable Endpoint endpoint) {
        this.name = new NodeName(name);
        this.key = key;
        this.endpoint = endpoint;
    }

    private static PublicKey randomKey() {
        byte[] bytes = new byte[PublicKey.BYTES];
        new SecureRandom().nextBytes(bytes);
        return PublicKey.of(bytes);
    }

    /**
     * Joins the cluster and returns the new node.
     *
     * @throws io.wgfabric.api.CommandRejectedException if the join is rejected
     */
    public NodeSummary join(EmbeddedFabric fabric, String token) {
        return await(fabric.nodes().joinPlain(request, token, name, key, endpoint));
    }

    /**
     * Issues a single-use join token for this name as the application {@code test-peer}, and joins with it.
     *
     * @throws io.wgfabric.api.CommandRejectedException if the token request or the join is rejected
     */
    public NodeSummary join(EmbeddedFabric fabric) {
        CreateTokenRequest spec = CreateTokenRequest.builder().name(name).build();
        return join(
                fabric,
                await(fabric.tokens().issue(Actor.application("test-peer"), request, spec))
                        .text());
    }

    static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}

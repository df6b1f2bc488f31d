package io.wgfabric.test;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeInfo;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A fake peer that joins as a plain WireGuard node, with random keys and no interface. It always uses the same
 * idempotency key and WireGuard key, so a second join with the same token is a retry.
 */
public final class TestPeer {
    private final NodeName name;
    private final String idempotencyKey = UUID.randomUUID().toString();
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
     * @throws FabricException if the join is rejected
     */
    public NodeInfo join(Fabric fabric, String token) {
        return fabric.withIdempotencyKey(idempotencyKey)
                .nodes()
                .joinPlain(token, name.text(), key.toString(), Objects.toString(endpoint, null));
    }

    /**
     * Issues a single-use join token for this name, and joins with it.
     *
     * @throws FabricException if the token request or the join is rejected
     */
    public NodeInfo join(Fabric fabric) {
        return join(
                fabric,
                fabric.withIdempotencyKey(idempotencyKey)
                        .tokens()
                        .issue(token -> token.name(name.text()))
                        .token());
    }
}

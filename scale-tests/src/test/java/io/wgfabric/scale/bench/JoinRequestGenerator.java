package io.wgfabric.scale.bench;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Generates join requests, each for a new peer. CSRs are precomputed and reused so that client-side signing is not
 * measured; managers still verify every one. Thread-safe.
 */
final class JoinRequestGenerator {
    private static final int CSR_COUNT = 256;
    private static final int FIRST_PORT = 51_820;

    private final String token;
    private final List<Bytes> csrs = new ArrayList<>();
    private final SecureRandom random = new SecureRandom();
    private final AtomicInteger nextCsr = new AtomicInteger();

    JoinRequestGenerator(String token) {
        this.token = token;
        for (int i = 0; i < CSR_COUNT; i++) {
            csrs.add(Certificates.createCsr(KeyPairs.generateP256()));
        }
    }

    JoinRequest next() {
        return next(new NodeEndpoints(List.of(), FIRST_PORT, FIRST_PORT + 1));
    }

    JoinRequest next(NodeEndpoints endpoints) {
        return new JoinRequest(
                new RequestId(UUID.randomUUID().toString()),
                token,
                NodeRole.PEER,
                null,
                new NodePublicKeys(randomPublicKey(), randomPublicKey()),
                endpoints,
                null,
                csrs.get(Math.floorMod(nextCsr.getAndIncrement(), CSR_COUNT)),
                FeatureLevels.LATEST);
    }

    /** Returns a random public key. Any 32 bytes are valid (RFC 7748 section 5). */
    private PublicKey randomPublicKey() {
        byte[] bytes = new byte[PublicKey.BYTES];
        random.nextBytes(bytes);
        return PublicKey.of(bytes);
    }
}

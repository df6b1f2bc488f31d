package io.wgfabric.scale.agents;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.PinnedTrustManager;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.crypto.ReloadableKeyManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory credentials of a simulated node. The node has joined the cluster like a real agent.
 *
 * @param verifiedNetmap null unless the node verifies signatures; thousands of copies would exhaust the heap
 */
public record SimulatedNodeCredentials(
        JoinResponse.RegisteredNode node,
        SSLContext tls,
        NetmapVerifier verifier,
        NetmapVersion netmapVersion,
        @Nullable VerifiedNetmap verifiedNetmap) {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final InstantSource CLOCK = InstantSource.system();
    private static final int MAX_ATTEMPTS = 20;

    /** The delay between join attempts. Managers reject too many simultaneous joins from one source address. */
    private static final long RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Joins a new node, trying the managers in order. Throws {@link ControlPlaneException} if it is not admitted. */
    public static SimulatedNodeCredentials join(
            String name, String tokenText, List<String> managers, NodeEndpoints endpoints, boolean verifySignatures) {
        JoinToken token = JoinToken.parseUnverified(tokenText);
        PinnedTrustManager pinTrust = new PinnedTrustManager(token.cluster(), token.pin(), CLOCK);
        ControlPlaneClient client = new ControlPlaneClient(TlsContexts.context(pinTrust), managers, null);
        KeyPair keys = KeyPairs.generateP256();
        RequestId requestId = new RequestId(UUID.randomUUID().toString());
        NodeName nodeName = new NodeName(name);
        NodePublicKeys nodeKeys = new NodePublicKeys(randomPublicKey(), randomPublicKey());
        Bytes csr = Certificates.createCsr(keys);
        JoinResponse response = joinWithRetry(
                client,
                new JoinRequest(
                        requestId,
                        tokenText,
                        NodeRole.PEER,
                        nodeName,
                        nodeKeys,
                        endpoints,
                        null,
                        csr,
                        FeatureLevels.LATEST));
        X509Certificate ca = pinTrust.pinnedCa();
        SignedNetmap netmap = response.signedNetmap();
        if (ca == null || netmap == null) {
            throw new CryptoException("join response contains no netmap");
        }
        TrustBundle trustBundle = TrustBundle.of(ca).update(response.trustBundle(), CLOCK.instant());
        ClusterTrustManager trust = new ClusterTrustManager(
                () -> trustBundle, token.cluster(), node -> node.role() == NodeRole.MGMT, CLOCK);
        ReloadableKeyManager keyManager =
                new ReloadableKeyManager(keys.getPrivate(), Certificates.decode(response.certificate()), trustBundle);
        NetmapVerifier verifier = new NetmapVerifier(token.cluster(), () -> trustBundle, CLOCK);
        return new SimulatedNodeCredentials(
                response.node(),
                TlsContexts.context(keyManager, trust),
                verifier,
                NetmapVersion.of(netmap),
                verifySignatures ? verifier.verify(netmap, 1) : null);
    }

    private static JoinResponse joinWithRetry(ControlPlaneClient client, JoinRequest request) {
        // Retries reuse the request ID; otherwise the node name would be taken after a lost response.
        String requestId = request.requestId().text();
        for (int attempt = 1; ; attempt++) {
            try {
                return client.call("POST", "/v1/join", request, JoinResponse.class, requestId);
            } catch (ControlPlaneException e) {
                if (e.isRejection() || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_DELAY_NANOS);
            }
        }
    }

    private static io.wgfabric.api.net.PublicKey randomPublicKey() {
        return PrivateKey.generate(RANDOM).publicKey();
    }

    /**
     * Returns fake WireGuard endpoints for a simulated node. The index selects an address in the benchmarking range
     * (RFC 2544).
     */
    public static NodeEndpoints endpoints(int index, int port) {
        Address address = Address.parse("198." + (18 + index / 65_536) + "." + index / 256 % 256 + "." + index % 256);
        return new NodeEndpoints(List.of(address), port, port + 1);
    }
}

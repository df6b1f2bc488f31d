package io.wgfabric.scale.agents;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Address;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.JoinToken;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.PinnedTrustManager;
import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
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
 * The credentials and the configuration of a node that was admitted. The request to join is an agent's: a connection to
 * a manager that proves the token's pin, new keys, a certification request; what is left out is the node's folder, so
 * that no disk is measured.
 *
 * @param tls shows the node's certificate, and believes managers of its cluster
 * @param told what the node knows of the configuration that the answer brought
 * @param verified that configuration, of a node that verifies; thousands of them would fill the memory
 */
public record JoinedNode(
        Node node,
        SSLContext tls,
        NetmapVerifier verifier,
        Told told,
        @Nullable VerifiedNetmap verified) {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final InstantSource CLOCK = InstantSource.system();
    private static final int MAX_TRIES = 20;

    /**
     * The pause between two tries to join. To a manager all agents of a machine are one source, of which it takes only
     * so many newcomers at a time.
     */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Lets a node join, and blocks until a manager has admitted it.
     *
     * @param managers the managers, in the order of asking
     * @param verifies whether it believes only what is signed
     * @throws ControlException if it is refused, or nobody answers for long
     */
    public static JoinedNode join(
            String name, String tokenText, List<String> managers, NodeEndpoints endpoints, boolean verifies) {
        JoinToken token = JoinToken.parseUnverified(tokenText);
        PinnedTrustManager pin = new PinnedTrustManager(token.cluster(), token.pin(), CLOCK);
        ControlClient client = new ControlClient(TlsContexts.context(pin), managers, null);
        KeyPair keys = KeyPairs.generateP256();
        RequestId request = new RequestId(UUID.randomUUID().toString());
        JoinResponse answer = insist(
                client,
                new JoinRequest(
                        request,
                        tokenText,
                        Role.PEER,
                        new NodeName(name),
                        new NodeKeys(publicKey(), publicKey()),
                        endpoints,
                        null,
                        Certificates.createCsr(keys)));
        X509Certificate authority = pin.pinnedCa();
        SignedNetmap netmap = answer.signedNetmap();
        if (authority == null || netmap == null) {
            throw new CryptoException("a join was answered without a configuration");
        }
        TrustBundle authorities = TrustBundle.of(authority).update(answer.authorities(), CLOCK.instant());
        ClusterTrustManager trust =
                new ClusterTrustManager(() -> authorities, token.cluster(), node -> node.role() == Role.MGMT, CLOCK);
        ReloadableKeyManager shown =
                new ReloadableKeyManager(keys.getPrivate(), Certificates.decode(answer.certificate()), authorities);
        NetmapVerifier verifier = new NetmapVerifier(token.cluster(), () -> authorities, CLOCK);
        return new JoinedNode(
                answer.node(),
                TlsContexts.context(shown, trust),
                verifier,
                Told.of(netmap),
                verifies ? verifier.verify(netmap, 1) : null);
    }

    /**
     * Sends a request to join until it is answered. A lost answer is asked for again by the same request, or the name
     * would be taken.
     */
    private static JoinResponse insist(ControlClient client, JoinRequest request) {
        for (int tries = 1; ; tries++) {
            try {
                return client.call(
                        "POST",
                        "/v1/join",
                        request,
                        JoinResponse.class,
                        request.request().text());
            } catch (ControlException e) {
                if (e.isRejection() || tries == MAX_TRIES) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private static io.wgfabric.api.PublicKey publicKey() {
        return PrivateKey.generate(RANDOM).publicKey();
    }

    /** Returns the endpoints of the node with this number: an address of those that are for benchmarks (RFC 2544). */
    public static NodeEndpoints endpoints(int number, int port) {
        Address address =
                Address.parse("198." + (18 + number / 65_536) + "." + number / 256 % 256 + "." + number % 256);
        return new NodeEndpoints(List.of(address), port, port + 1);
    }
}

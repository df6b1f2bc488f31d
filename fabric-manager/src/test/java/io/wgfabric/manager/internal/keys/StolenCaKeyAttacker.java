package io.wgfabric.manager.internal.keys;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.manager.internal.storage.SealingKeyFile;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.ReloadableKeyManager;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/** An attacker who has stolen the cluster's CA key and impersonates a manager. */
final class StolenCaKeyAttacker {
    private final ClusterId cluster;
    private final CertificateAuthority ca;
    private final NodeId impersonated;
    private final KeyPair key = KeyPairs.generateP256();

    private StolenCaKeyAttacker(ClusterId cluster, CertificateAuthority ca, NodeId impersonated) {
        this.cluster = cluster;
        this.ca = ca;
        this.impersonated = impersonated;
    }

    /** Extracts the active CA key using a manager's data directory. */
    static StolenCaKeyAttacker steal(ManagerServer server, Path dataDirectory) throws IOException {
        byte[] sealingKey = SealingKeyFile.open(dataDirectory.resolve("sealing.key"), PassphraseProvider.NONE)
                .sealingKey();
        ClusterKeyring keyring = ClusterKeyring.open(server.fabric().view(), new SecretCipher(sealingKey));
        return new StolenCaKeyAttacker(
                keyring.cluster(), keyring.ca(), server.self().id());
    }

    private SSLContext tls(TrustBundle trustBundle) {
        X509Certificate forged =
                ca.issueNode(key.getPublic(), new NodeIdentity(cluster, NodeRole.MGMT, impersonated), Instant.now());
        return tls(key.getPrivate(), forged, trustBundle);
    }

    private SSLContext tls(PrivateKey privateKey, X509Certificate certificate, TrustBundle trustBundle) {
        ClusterTrustManager trust =
                new ClusterTrustManager(() -> trustBundle, cluster, any -> true, InstantSource.system());
        return TlsContexts.context(
                new ReloadableKeyManager(privateKey, certificate, TrustBundle.of(ca.certificate())), trust);
    }

    private static boolean canAccessApi(SSLContext tls, ManagerServer server) {
        try {
            new ControlPlaneClient(tls, List.of("127.0.0.1:" + server.settings().port()), null)
                    .call("GET", "/v1/netmap", null, String.class);
            return true;
        } catch (ControlPlaneException e) {
            if (e.isRejection()) {
                return false;
            }
            throw e;
        }
    }

    boolean canAccessApi(ManagerServer server, TrustBundle trustBundle) {
        return canAccessApi(tls(trustBundle), server);
    }

    /**
     * Returns whether a manager serves the netmap to a client with the given certificate. That is a genuine certificate
     * from the old CA.
     */
    boolean canAccessApi(
            ManagerServer server, PrivateKey privateKey, X509Certificate certificate, TrustBundle trustBundle) {
        return canAccessApi(tls(privateKey, certificate, trustBundle), server);
    }

    /** Returns whether a manager accepts the attacker on its replication port. */
    boolean canReplicate(ManagerServer server, TrustBundle trustBundle) throws IOException {
        try (Socket socket = tls(trustBundle)
                .getSocketFactory()
                .createSocket(
                        InetAddress.getLoopbackAddress(), server.settings().replicationPort())) {
            socket.setSoTimeout(10_000);
            ((SSLSocket) socket).startHandshake();
            return socket.getInputStream().read() >= 0;
        } catch (SSLException | SocketException e) {
            return false;
        }
    }

    /** Returns a netmap signed by the attacker, with a higher revision than any real one. */
    String forgeNetmap(Netmap template) {
        KeyPair signingKey = KeyPairs.generateEd25519();
        X509Certificate signer = ca.issueNetmapSigner(
                cluster, Math.max(1, template.minSignerGeneration()), signingKey.getPublic(), Instant.now());
        Revision revision = new Revision(template.revision().number() + 1_000);
        Netmap forged = new Netmap(
                template.cluster(), template.epoch(), revision, template.mtu(), template.pools(), template.members());
        return new NetmapSigner(signingKey.getPrivate(), signer, ca.certificate()).sign(forged);
    }
}

package io.wgfabric.manager.server;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapSigner;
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

/** A thief who has the key of the cluster's authority, and pretends to be a manager. */
final class OldAuthority {
    private final ClusterId cluster;
    private final CertificateAuthority authority;
    private final NodeId pretended;
    private final KeyPair key = KeyPairs.generateP256();

    private OldAuthority(ClusterId cluster, CertificateAuthority authority, NodeId pretended) {
        this.cluster = cluster;
        this.authority = authority;
        this.pretended = pretended;
    }

    /** Takes the key of the authority that issues now from a manager's folder. */
    static OldAuthority steal(FabricServer server, Path data) throws IOException {
        byte[] sealing = SealingKeyFile.open(data.resolve("sealing.key"), Passphrase.NONE)
                .sealingKey();
        ClusterKeyring keyring = ClusterKeyring.open(server.fabric().view(), new Sealer(sealing));
        return new OldAuthority(keyring.cluster(), keyring.ca(), server.self().id());
    }

    private SSLContext tls(TrustBundle believed) {
        X509Certificate forged =
                authority.issueNode(key.getPublic(), new NodeIdentity(cluster, Role.MGMT, pretended), Instant.now());
        return tls(key.getPrivate(), forged, believed);
    }

    private SSLContext tls(PrivateKey own, X509Certificate certificate, TrustBundle believed) {
        ClusterTrustManager trust =
                new ClusterTrustManager(() -> believed, cluster, any -> true, InstantSource.system());
        return TlsContexts.context(
                new ReloadableKeyManager(own, certificate, TrustBundle.of(authority.certificate())), trust);
    }

    private static boolean opens(SSLContext tls, FabricServer server) {
        try {
            new ControlClient(tls, List.of("127.0.0.1:" + server.settings().port()), null)
                    .call("GET", "/v1/netmap", null, String.class);
            return true;
        } catch (ControlException e) {
            if (e.isRejection()) {
                return false;
            }
            throw e;
        }
    }

    /** Returns whether a manager tells the thief what it tells members. */
    boolean opens(FabricServer server, TrustBundle believed) {
        return opens(tls(believed), server);
    }

    /** Returns whether a manager tells that to the owner of this genuine old certificate. */
    boolean opens(FabricServer server, PrivateKey own, X509Certificate certificate, TrustBundle believed) {
        return opens(tls(own, certificate, believed), server);
    }

    /** Returns whether a manager accepts the thief at its replication port. */
    boolean replicates(FabricServer server, TrustBundle believed) throws IOException {
        try (Socket socket = tls(believed)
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

    /** Returns a configuration that the thief signs, with a higher revision than any real one. */
    String netmap(Netmap like) {
        KeyPair signing = KeyPairs.generateEd25519();
        X509Certificate signer = authority.issueNetmapSigner(
                cluster, Math.max(1, like.minSignerGeneration()), signing.getPublic(), Instant.now());
        return new NetmapSigner(signing.getPrivate(), signer, authority.certificate())
                .sign(new Netmap(
                        like.cluster(),
                        like.epoch(),
                        new Revision(like.revision().number() + 1_000),
                        like.mtu(),
                        like.pools(),
                        like.members()));
    }
}

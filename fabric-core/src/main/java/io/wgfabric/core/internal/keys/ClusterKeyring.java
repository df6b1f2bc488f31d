package io.wgfabric.core.internal.keys;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.protocol.internal.SigningKeyNames;
import io.wgfabric.protocol.internal.crypto.CaPin;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterPin;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.JoinTokenCodec;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The cluster's decrypted private keys: the CA key, the join token key and the netmap signing key. Any manager with the
 * sealing key can unseal them from the replicated state. A keyring created by {@link #tracking} tracks key rotations.
 * Thread-safe.
 */
public final class ClusterKeyring {
    private static final Logger LOGGER = System.getLogger(ClusterKeyring.class.getName());

    private record DecryptedSigningKeys(
            SigningKeyVersions tokenKeys,
            SigningKeyVersions netmapKeys,
            SigningKeyVersions caKeys,
            JoinTokenCodec tokens,
            NetmapSigner signer,
            CertificateAuthority ca) {}

    /** The trusted CA certificates at one point in time. */
    private record TrustState(SigningKeyVersions caKeys, TrustBundle trustBundle) {}

    private final ClusterId cluster;
    private final Duration nodeCertLifetime;
    private final Supplier<FabricStateView> views;
    private final Function<FabricStateView, SecretCipher> sealers;
    private volatile DecryptedSigningKeys unsealed;
    private volatile TrustState trust;

    private ClusterKeyring(
            Supplier<FabricStateView> views,
            Function<FabricStateView, SecretCipher> sealers,
            Duration nodeCertLifetime) {
        this.views = views;
        this.sealers = sealers;
        this.nodeCertLifetime = nodeCertLifetime;
        FabricStateView view = views.get();
        SecretCipher sealer = sealers.apply(view);
        cluster = view.cluster()
                .orElseThrow(() -> new CryptoException("cluster is not bootstrapped yet"))
                .id();
        trust = loadTrust(view);
        unsealed = unsealKeys(cluster, trust, nodeCertLifetime, view, sealer);
    }

    /** Decrypts the cluster's private keys. Throws {@link CryptoException} if the key is wrong or there are none. */
    public static ClusterKeyring open(FabricStateView view, SecretCipher sealer) {
        return open(view, sealer, CertificateAuthority.NODE_CERT_LIFETIME);
    }

    public static ClusterKeyring open(FabricStateView view, SecretCipher sealer, Duration nodeCertLifetime) {
        return tracking(() -> view, ignored -> sealer, nodeCertLifetime);
    }

    /** Creates a keyring that stays up to date across key rotations. It decrypts the cluster's private keys. */
    public static ClusterKeyring tracking(
            Supplier<FabricStateView> views,
            Function<FabricStateView, SecretCipher> sealers,
            Duration nodeCertLifetime) {
        return new ClusterKeyring(views, sealers, nodeCertLifetime);
    }

    private static TrustState loadTrust(FabricStateView view) {
        return new TrustState(
                view.signingKeyGenerations(SigningKeyType.CA), TrustBundle.of(Netmap.caCertificates(view)));
    }

    private static DecryptedSigningKeys unsealKeys(
            ClusterId cluster, TrustState trust, Duration nodeCertLifetime, FabricStateView view, SecretCipher sealer) {
        SigningKeyVersions tokenKeys = view.signingKeyGenerations(SigningKeyType.TOKEN);
        SigningKeyVersions netmapKeys = view.signingKeyGenerations(SigningKeyType.NETMAP);
        List<PublicKey> verifyingKeys = new ArrayList<>();
        for (int generation = tokenKeys.newest(); generation >= tokenKeys.oldest(); generation--) {
            String name = SigningKeyNames.keyName(SigningKeyType.TOKEN, generation);
            verifyingKeys.add(
                    KeyPairs.decodePublic("Ed25519", publicKey(view, name).toArray()));
        }
        String tokenKey = SigningKeyNames.keyName(SigningKeyType.TOKEN, tokenKeys.active());
        String netmapKey = SigningKeyNames.keyName(SigningKeyType.NETMAP, netmapKeys.active());
        String caKey = SigningKeyNames.keyName(SigningKeyType.CA, trust.caKeys().active());
        return new DecryptedSigningKeys(
                tokenKeys,
                netmapKeys,
                trust.caKeys(),
                new JoinTokenCodec(cluster, privateKey(view, sealer, tokenKey, "Ed25519"), verifyingKeys),
                new NetmapSigner(
                        privateKey(view, sealer, netmapKey, "Ed25519"),
                        Certificates.decode(publicKey(view, netmapKey)),
                        trust.trustBundle()),
                new CertificateAuthority(
                        trust.trustBundle().activeCa(), privateKey(view, sealer, caKey, "EC"), nodeCertLifetime));
    }

    /** Returns the latest signing keys. Falls back to the previous keys while the latest cannot be decrypted. */
    private DecryptedSigningKeys currentKeys() {
        FabricStateView view = views.get();
        DecryptedSigningKeys current = unsealed;
        if (isCurrent(view, current)) {
            return current;
        }
        synchronized (this) {
            current = unsealed;
            if (!isCurrent(view, current)) {
                try {
                    current = unsealKeys(cluster, loadTrust(view), nodeCertLifetime, view, sealers.apply(view));
                    unsealed = current;
                } catch (CryptoException e) {
                    LOGGER.log(
                            Level.WARNING,
                            "Cannot decrypt the latest signing keys of the cluster; still using the previous keys: {0}",
                            e.getMessage());
                }
            }
            return current;
        }
    }

    private static boolean isCurrent(FabricStateView view, DecryptedSigningKeys unsealed) {
        return unsealed.tokenKeys().equals(view.signingKeyGenerations(SigningKeyType.TOKEN))
                && unsealed.netmapKeys().equals(view.signingKeyGenerations(SigningKeyType.NETMAP))
                && unsealed.caKeys().equals(view.signingKeyGenerations(SigningKeyType.CA));
    }

    private static Bytes publicKey(FabricStateView view, String name) {
        return view.publicKey(name)
                .orElseThrow(() -> new CryptoException("public key '" + name + "' not found in the cluster state"));
    }

    private static PrivateKey privateKey(FabricStateView view, SecretCipher sealer, String name, String algorithm) {
        Bytes sealed = view.sealedSecret(name)
                .orElseThrow(() -> new CryptoException("secret '" + name + "' not found in the cluster state"));
        byte[] plaintext = sealer.unseal(name, sealed);
        try {
            return KeyPairs.decodePrivate(algorithm, plaintext);
        } finally {
            Arrays.fill(plaintext, (byte) 0);
        }
    }

    public ClusterId cluster() {
        return cluster;
    }

    public CertificateAuthority ca() {
        return currentKeys().ca();
    }

    /** Returns the current trust bundle. The same instance is returned until the bundle changes. */
    public TrustBundle trustBundle() {
        FabricStateView view = views.get();
        TrustState current = trust;
        if (!current.caKeys().equals(view.signingKeyGenerations(SigningKeyType.CA))) {
            current = loadTrust(view);
            trust = current;
        }
        return current.trustBundle();
    }

    /** Returns the SHA-256 of the active CA's public key. A joining node uses this hash to verify the cluster. */
    public Bytes pin() {
        return CaPin.of(ca().certificate());
    }

    public JoinTokenCodec tokens() {
        return currentKeys().tokens();
    }

    /** Returns the signed text of a join token, which names the active managers. */
    public String signToken(FabricStateView view, Token token) {
        List<String> managers = view.managers().stream()
                .filter(Node::isActive)
                .map(Node::services)
                .filter(Objects::nonNull)
                .map(ManagerEndpoints::api)
                .toList();
        return tokens().sign(new JoinToken(
                cluster(),
                token.id(),
                token.role(),
                token.notBefore(),
                token.expires(),
                pin(),
                managers,
                view.cluster().map(Cluster::pools).orElse(List.of()),
                token.ephemeral()));
    }

    public NetmapSigner signer() {
        return currentKeys().signer();
    }

    public SecretCipher sealer(FabricStateView view) {
        return sealers.apply(view);
    }

    /** Returns the text of the {@link ClusterPin}. */
    public String clusterPin() {
        return new ClusterPin(cluster(), pin()).toString();
    }
}

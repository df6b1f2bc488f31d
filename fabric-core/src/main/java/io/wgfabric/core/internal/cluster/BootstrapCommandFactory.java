package io.wgfabric.core.internal.cluster;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.cluster.ClusterCommands.BootstrapCluster;
import io.wgfabric.core.internal.identity.IdentityProviderStore;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.SigningKeyNames;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Generates the keys of a new cluster. */
public final class BootstrapCommandFactory {
    private static final String CA_KEY = SigningKeyNames.keyName(SigningKeyType.CA, 1);
    private static final String TOKEN_KEY = SigningKeyNames.keyName(SigningKeyType.TOKEN, 1);
    private static final String NETMAP_KEY = SigningKeyNames.keyName(SigningKeyType.NETMAP, 1);

    private BootstrapCommandFactory() {}

    /** Creates the bootstrap command for a new cluster, with newly generated keys. */
    public static BootstrapCluster create(
            ClusterId cluster, List<Prefix> pools, SecretCipher sealer, Operator admin, Instant now) {
        KeyPair caPair = KeyPairs.generateP256();
        KeyPair tokenPair = KeyPairs.generateEd25519();
        KeyPair netmapPair = KeyPairs.generateEd25519();
        CertificateAuthority ca = CertificateAuthority.create(cluster, caPair, now);
        X509Certificate signer = ca.issueNetmapSigner(cluster, 1, netmapPair.getPublic(), now);
        TreeMap<String, Bytes> secrets = new TreeMap<>();
        seal(secrets, sealer, CA_KEY, caPair);
        seal(secrets, sealer, TOKEN_KEY, tokenPair);
        seal(secrets, sealer, NETMAP_KEY, netmapPair);
        secrets.put(
                IdentityProviderStore.REFRESH_TOKEN_KEY,
                sealer.seal(IdentityProviderStore.REFRESH_TOKEN_KEY, SecretCipher.generateKey()));
        TreeMap<String, Bytes> publicKeys = new TreeMap<>();
        publicKeys.put(TOKEN_KEY, Bytes.of(tokenPair.getPublic().getEncoded()));
        publicKeys.put(NETMAP_KEY, Certificates.encode(signer));
        return new BootstrapCluster(
                cluster,
                FeatureLevels.LATEST,
                pools,
                Certificates.encode(ca.certificate()),
                secrets,
                publicKeys,
                admin);
    }

    private static void seal(Map<String, Bytes> secrets, SecretCipher sealer, String name, KeyPair pair) {
        byte[] encoded = pair.getPrivate().getEncoded();
        secrets.put(name, sealer.seal(name, encoded));
        Arrays.fill(encoded, (byte) 0);
    }
}

package io.wgfabric.core.internal.keys;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.keys.KeyCommands.RotateSigningKey;
import io.wgfabric.core.internal.replica.Call;
import io.wgfabric.protocol.internal.SigningKeyNames;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.security.KeyPair;
import java.security.PublicKey;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.function.Function;

/**
 * Starts rotations of the cluster's signing keys. The leader controller performs the further
 * steps. Nodes need no notice of a new netmap signing key, because a trusted CA
 * certifies it. A new CA is announced in the netmap. Thread-safe.
 */
public final class SigningKeyRotation {

    private final ClusterKeyring keyring;
    private final Function<FabricStateView, Bytes> sealingKey;
    private final InstantSource clock;

    public SigningKeyRotation(
            ClusterKeyring keyring, Function<FabricStateView, Bytes> sealingKey, InstantSource clock) {

        this.keyring = keyring;
        this.sealingKey = sealingKey;
        this.clock = clock;
    }

    /**
     * Starts rotating a signing key, and returns the new key generations. A retry with the same request ID does not
     * generate another key.
     */
    public SigningKeyVersions rotate(Call call, SigningKeyType key) {
        return resultOf(call.submitOnce(view -> rotateCommand(view, key)), key);
    }

    private static SigningKeyVersions resultOf(CommandOutcome.Accepted outcome, SigningKeyType key) {
        for (Event event : outcome.events()) {
            if (event instanceof Event.SigningKeyChanged changed
                    && changed.key() == key
                    && changed.keys().active() < changed.keys().newest()) {
                return changed.keys();
            }
        }
        throw Call.requestIdReused();
    }

    private RotateSigningKey rotateCommand(FabricStateView view, SigningKeyType key) {
        int generation = view.signingKeyGenerations(key).newest() + 1;
        KeyPair keyPair = key == SigningKeyType.CA ? KeyPairs.generateP256() : KeyPairs.generateEd25519();
        byte[] secret = keyPair.getPrivate().getEncoded();
        byte[] sealingKeyBytes = sealingKey.apply(view).toArray();
        try {
            int sealingGeneration = view.sealingKeyState().generation();
            Bytes sealed = new SecretCipher(sealingKeyBytes).seal(SigningKeyNames.keyName(key, generation), secret);
            if (key == SigningKeyType.CA) {
                return rotateCaCommand(view, generation, sealingGeneration, sealed, keyPair);
            }
            Bytes publicPart = key == SigningKeyType.TOKEN
                    ? Bytes.of(keyPair.getPublic().getEncoded())
                    : signerCertificate(activeCa(view), generation, keyPair.getPublic());
            return new RotateSigningKey(key, generation, sealingGeneration, sealed, publicPart);
        } finally {
            Arrays.fill(secret, (byte) 0);
            Arrays.fill(sealingKeyBytes, (byte) 0);
        }
    }

    /**
     * Builds the command that rotates the CA. The current CA cross-certifies the new one, which certifies the netmap
     * signing key.
     */
    private RotateSigningKey rotateCaCommand(
            FabricStateView view, int generation, int sealingGeneration, Bytes sealed, KeyPair keyPair) {
        Instant now = clock.instant();
        CertificateAuthority next = CertificateAuthority.create(keyring.cluster(), keyPair, now);
        int signerGeneration = view.signingKeyGenerations(SigningKeyType.NETMAP).active();
        Bytes signer = view.publicKey(SigningKeyNames.keyName(SigningKeyType.NETMAP, signerGeneration))
                .orElseThrow(() -> new CryptoException("netmap signing key not found in the cluster state"));
        return new RotateSigningKey(
                SigningKeyType.CA,
                generation,
                sealingGeneration,
                sealed,
                Certificates.encode(next.certificate()),
                Certificates.encode(activeCa(view).crossCertify(keyPair.getPublic(), now)),
                signerCertificate(
                        next, signerGeneration, Certificates.decode(signer).getPublicKey()),
                signerGeneration);
    }

    /** Returns the active CA. Throws if this manager cannot decrypt the CA's private key yet. */
    private CertificateAuthority activeCa(FabricStateView view) {
        CertificateAuthority ca = keyring.ca();
        Bytes activeCertificate = Netmap.caCertificates(view).get(0).certificate();
        if (!Certificates.encode(ca.certificate()).equals(activeCertificate)) {
            throw new CommandRejectedException(new CommandRejection(
                    ProblemType.SEALING_OUTDATED, "this manager has not loaded the latest CA key yet; retry shortly"));
        }
        return ca;
    }

    private Bytes signerCertificate(CertificateAuthority ca, int generation, PublicKey key) {
        return Certificates.encode(ca.issueNetmapSigner(keyring.cluster(), generation, key, clock.instant()));
    }
}

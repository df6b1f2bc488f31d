package io.wgfabric.core.internal.nodes;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.InstantSource;

/**
 * Renews node certificates. The key stays the same and the state does not change, so any manager can do this without a
 * quorum. Thread-safe.
 */
public final class CertificateIssuer {
    private final ClusterKeyring keyring;
    private final InstantSource clock;

    public CertificateIssuer(ClusterKeyring keyring, InstantSource clock) {
        this.keyring = keyring;
        this.clock = clock;
    }

    /**
     * Renews a node's certificate. The node must not be quarantined, and must have proved possession of its key over
     * TLS.
     *
     * @throws CommandRejectedException if the CSR is malformed or not for {@code currentKey}
     */
    public CertificateResponse renew(Node node, PublicKey currentKey, Bytes csr) {
        PublicKey subject;
        try {
            subject = CertificateAuthority.verifyCsr(csr);
        } catch (CryptoException e) {
            throw invalid(String.valueOf(e.getMessage()));
        }
        if (!MessageDigest.isEqual(subject.getEncoded(), currentKey.getEncoded())) {
            throw invalid("CSR must use the key of the current certificate; to change the key, join the node again");
        }
        return new CertificateResponse(
                Certificates.encode(issue(keyring, node, subject, clock)),
                keyring.trustBundle().entries());
    }

    private static CommandRejectedException invalid(String message) {
        return new CommandRejectedException(new CommandRejection(ProblemType.INVALID, message));
    }

    public static X509Certificate issue(ClusterKeyring keyring, Node node, PublicKey subject, InstantSource clock) {
        return keyring.ca()
                .issueNode(subject, new NodeIdentity(keyring.cluster(), node.role(), node.id()), clock.instant());
    }
}

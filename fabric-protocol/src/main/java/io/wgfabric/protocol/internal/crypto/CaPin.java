package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/** Computes the CA fingerprint (pin) in a join token: the SHA-256 of the CA's SubjectPublicKeyInfo. */
public final class CaPin {
    private CaPin() {}

    public static Bytes of(X509Certificate ca) {
        return Bytes.sha256(ca.getPublicKey().getEncoded());
    }

    /** Finds the CA certificate with the given public key fingerprint in a chain, skipping the leaf. */
    public static Optional<X509Certificate> find(Bytes pin, List<X509Certificate> chain) {
        return chain.stream()
                .skip(1)
                .filter(certificate -> certificate.getBasicConstraints() >= 0)
                .filter(certificate -> of(certificate).equals(pin))
                .findFirst();
    }
}

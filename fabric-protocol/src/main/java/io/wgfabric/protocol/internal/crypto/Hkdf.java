package io.wgfabric.protocol.internal.crypto;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;

/** Derives keys with unsalted HKDF-SHA256 (RFC 5869). */
public final class Hkdf {
    private Hkdf() {}

    /** Returns {@code length} bytes for the purpose that {@code info} names. The caller must wipe them. */
    public static byte[] derive(byte[] secret, String info, int length) {
        var parameters =
                HKDFParameterSpec.ofExtract().addIKM(secret).thenExpand(info.getBytes(StandardCharsets.UTF_8), length);
        try {
            return KDF.getInstance("HKDF-SHA256").deriveData(parameters);
        } catch (GeneralSecurityException e) {
            throw new CryptoException("cannot derive a key: this Java runtime does not provide HKDF-SHA256", e);
        }
    }
}

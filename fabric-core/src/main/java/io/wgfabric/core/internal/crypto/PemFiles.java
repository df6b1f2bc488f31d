package io.wgfabric.core.internal.crypto;

import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.bouncycastle.util.io.pem.PemWriter;

/** Reads and writes certificates and private keys in the PEM format (RFC 7468). Errors never quote a file's content. */
public final class PemFiles {
    private static final int MAX_BYTES = 1 << 20;
    private static final String CERTIFICATE = "CERTIFICATE";

    private PemFiles() {}

    public static String format(List<X509Certificate> certificates) {
        StringWriter text = new StringWriter();
        try (var writer = new PemWriter(text)) {
            for (X509Certificate certificate : certificates) {
                writer.writeObject(new PemObject(
                        CERTIFICATE, Certificates.encode(certificate).toArray()));
            }
        } catch (IOException e) {
            throw new CryptoException("cannot encode the certificate", e);
        }
        return text.toString();
    }

    /**
     * Returns the certificates in a file, in their order.
     *
     * @throws IOException if the file is unreadable, larger than 1 MiB or malformed, or has no certificate
     */
    public static List<X509Certificate> readCertificates(Path file) throws IOException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (PemObject entry : read(file)) {
            if (entry.getType().equals(CERTIFICATE)) {
                try {
                    certificates.add((X509Certificate) CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(entry.getContent())));
                } catch (GeneralSecurityException | RuntimeException e) {
                    throw new IOException(file + " contains a malformed certificate", e);
                }
            }
        }
        if (certificates.isEmpty()) {
            throw new IOException(file + " contains no PEM certificate");
        }
        return List.copyOf(certificates);
    }

    /**
     * Returns the first unencrypted PKCS #8, PKCS #1 or SEC 1 private key in a file.
     *
     * @throws IOException if the file is unreadable, larger than 1 MiB or malformed, or has no such key
     */
    public static PrivateKey readPrivateKey(Path file) throws IOException {
        for (PemObject entry : read(file)) {
            // The older formats have headers only if they are encrypted.
            if (entry.getType().matches("(RSA |EC )?PRIVATE KEY")
                    && entry.getHeaders().isEmpty()) {
                try {
                    PrivateKeyInfo key = toPkcs8(entry);
                    return KeyPairs.decodePrivate(algorithmName(key), key.getEncoded());
                } catch (IOException | RuntimeException e) {
                    throw new IOException(file + " contains a malformed or unsupported private key", e);
                }
            }
        }
        throw new IOException(file + " contains no unencrypted PEM private key; convert it with 'openssl pkey'");
    }

    /** The JDK finds its other key factories by their OID. */
    private static String algorithmName(PrivateKeyInfo key) {
        var algorithm = key.getPrivateKeyAlgorithm().getAlgorithm();
        return algorithm.equals(X9ObjectIdentifiers.id_ecPublicKey) ? "EC" : algorithm.getId();
    }

    private static PrivateKeyInfo toPkcs8(PemObject entry) throws IOException {
        ASN1Primitive key = ASN1Primitive.fromByteArray(entry.getContent());
        return switch (entry.getType()) {
            case "RSA PRIVATE KEY" ->
                new PrivateKeyInfo(new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE), key);
            case "EC PRIVATE KEY" -> {
                var curve = ECPrivateKey.getInstance(key).getParametersObject();
                yield new PrivateKeyInfo(new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
            }
            default -> PrivateKeyInfo.getInstance(key);
        };
    }

    private static List<PemObject> read(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException("cannot read " + file + "; check its path and permissions");
        }
        if (Files.size(file) > MAX_BYTES) {
            throw new IOException(file + " is larger than 1 MiB; expected a PEM file");
        }
        List<PemObject> entries = new ArrayList<>();
        try (var reader = new PemReader(Files.newBufferedReader(file, StandardCharsets.ISO_8859_1))) {
            for (PemObject entry = reader.readPemObject(); entry != null; entry = reader.readPemObject()) {
                entries.add(entry);
            }
        } catch (IOException | RuntimeException e) {
            throw new IOException(file + " is not a valid PEM file", e);
        }
        return entries;
    }
}

package io.wgfabric.core.internal.crypto;

import io.wgfabric.protocol.internal.crypto.CryptoException;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;

/** Reads and writes certificates and private keys in the PEM format (RFC 7468). Errors never quote a file's content. */
public final class PemFiles {
    private static final int MAX_BYTES = 1 << 20;

    private PemFiles() {}

    public static String format(List<X509Certificate> certificates) {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            for (X509Certificate certificate : certificates) {
                writer.writeObject(certificate);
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
        for (Object entry : read(file)) {
            if (entry instanceof X509CertificateHolder holder) {
                try {
                    certificates.add(new JcaX509CertificateConverter().getCertificate(holder));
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
        for (Object entry : read(file)) {
            Object key = entry instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : entry;
            if (key instanceof PrivateKeyInfo info) {
                return new JcaPEMKeyConverter().getPrivateKey(info);
            }
        }
        throw new IOException(file + " contains no unencrypted PEM private key; convert it with 'openssl pkey'");
    }

    private static List<Object> read(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException("cannot read " + file + "; check its path and permissions");
        }
        if (Files.size(file) > MAX_BYTES) {
            throw new IOException(file + " is larger than 1 MiB; expected a PEM file");
        }
        List<Object> entries = new ArrayList<>();
        try (PEMParser parser = new PEMParser(Files.newBufferedReader(file, StandardCharsets.ISO_8859_1))) {
            for (Object entry = parser.readObject(); entry != null; entry = parser.readObject()) {
                entries.add(entry);
            }
        } catch (IOException | RuntimeException e) {
            throw new IOException(file + " is not a valid PEM file", e);
        }
        return entries;
    }
}

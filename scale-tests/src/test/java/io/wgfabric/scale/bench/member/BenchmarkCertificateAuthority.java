package io.wgfabric.scale.bench.member;

import io.wgfabric.protocol.internal.crypto.KeyPairs;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A temporary CA for benchmarks. It issues the P-256 certificates with which cluster members authenticate each other.
 * Its keys are deleted with the run's directory.
 */
public final class BenchmarkCertificateAuthority {
    private static final char[] PASSWORD = "of a run".toCharArray();
    private static final X500Name CA_NAME = new X500Name("CN=benchmark");

    private final Path directory;
    private final KeyPair caKeys = KeyPairs.generateP256();
    private final X509Certificate caCertificate;
    private int nextSerial = 1;

    public BenchmarkCertificateAuthority(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        try {
            caCertificate = createCertificate(CA_NAME, caKeys, null);
            writePem(caFile(), "CERTIFICATE", caCertificate.getEncoded());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    public Path directory() {
        return directory;
    }

    public Path caFile() {
        return directory.resolve("ca.pem");
    }

    public Path certificateFile(String member) {
        return directory.resolve(member + ".pem");
    }

    public Path keyFile(String member) {
        return directory.resolve(member + ".key");
    }

    /** Writes a member's key and certificate as PEM and PKCS #12. etcd accepts them only from {@code address}. */
    public void issue(String member, String address) throws IOException {
        KeyPair memberKeys = KeyPairs.generateP256();
        try (OutputStream out = Files.newOutputStream(keyStoreFile(directory, member))) {
            X509Certificate signed = createCertificate(new X500Name("CN=" + member), memberKeys, address);
            writePem(certificateFile(member), "CERTIFICATE", signed.getEncoded());
            writePem(keyFile(member), "PRIVATE KEY", memberKeys.getPrivate().getEncoded());
            KeyStore keyStore = KeyStore.getInstance("PKCS12");
            keyStore.load(null, null);
            keyStore.setKeyEntry("own", memberKeys.getPrivate(), PASSWORD, new Certificate[] {signed, caCertificate});
            keyStore.setCertificateEntry("ca", caCertificate);
            keyStore.store(out, PASSWORD);
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    static SSLContext sslContext(Path directory, String member) throws IOException {
        try (InputStream in = Files.newInputStream(keyStoreFile(directory, member))) {
            KeyStore keyStore = KeyStore.getInstance("PKCS12");
            keyStore.load(in, PASSWORD);
            KeyManagerFactory keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keyManagers.init(keyStore, PASSWORD);
            TrustManagerFactory trustManagers =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trustManagers.init(keyStore);
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot load the key store of member " + member, e);
        }
    }

    private static Path keyStoreFile(Path directory, String member) {
        return directory.resolve(member + ".p12");
    }

    /** Creates a member certificate for an IP address, or the CA certificate if {@code address} is null. */
    private X509Certificate createCertificate(X500Name subject, KeyPair subjectKeys, @Nullable String address)
            throws GeneralSecurityException, OperatorCreationException, IOException {
        Instant now = Instant.now();
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                CA_NAME,
                BigInteger.valueOf(nextSerial++),
                Date.from(now.minus(Duration.ofMinutes(1))),
                Date.from(now.plus(Duration.ofDays(1))),
                subject,
                subjectKeys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(address == null));
        if (address != null) {
            // Connections between loopback addresses originate from 127.0.0.1.
            GeneralNames names = new GeneralNames(Stream.of(address, "127.0.0.1")
                    .map(ip -> new GeneralName(GeneralName.iPAddress, ip))
                    .toArray(GeneralName[]::new));
            builder.addExtension(Extension.subjectAlternativeName, false, names);
        }
        return new JcaX509CertificateConverter()
                .getCertificate(
                        builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(caKeys.getPrivate())));
    }

    private static void writePem(Path file, String type, byte[] der) throws IOException {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        String text = "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n";
        Files.write(file, text.getBytes(StandardCharsets.US_ASCII));
    }
}

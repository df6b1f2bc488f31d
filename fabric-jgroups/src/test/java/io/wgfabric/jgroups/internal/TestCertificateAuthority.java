package io.wgfabric.jgroups.internal;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A CA for tests, which issues member TLS contexts that trust only this CA. */
final class TestCertificateAuthority {
    private static final char[] PASSWORD = "test".toCharArray();

    private final KeyPair keys = keyPair();
    private final X500Name name;
    private final X509Certificate certificate;
    private final Map<String, KeyStore> keyStores = new HashMap<>();
    private final AtomicInteger clientCertificateChecks = new AtomicInteger();
    private int serial = 1;

    TestCertificateAuthority(String name) throws Exception {
        this.name = new X500Name("CN=" + name);
        this.certificate = issue(this.name, keys, true);
    }

    private static KeyPair keyPair() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private X509Certificate issue(X500Name subject, KeyPair subjectKeys, boolean isCa) throws Exception {
        Instant now = Instant.now();
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                name,
                BigInteger.valueOf(serial++),
                Date.from(now.minus(Duration.ofMinutes(1))),
                Date.from(now.plus(Duration.ofDays(1))),
                subject,
                subjectKeys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(isCa));
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate())));
    }

    /** Returns a source of new contexts, which all present the same certificate. */
    synchronized Supplier<SSLContext> contextsFor(String id) throws Exception {
        if (!keyStores.containsKey(id)) {
            keyStores.put(id, keyStoreFor(id));
        }
        KeyStore store = Objects.requireNonNull(keyStores.get(id));
        return () -> assertDoesNotThrow(() -> context(store));
    }

    /** Returns a context that trusts this CA and has no certificate of its own. */
    SSLContext anonymousContext() throws Exception {
        KeyStore trusted = keyStoreFor("anonymous");
        trusted.deleteEntry("own");
        return context(trusted);
    }

    /** Returns the member that a chain from this class identifies. */
    static String memberOf(X509Certificate[] chain) {
        return chain[0].getSubjectX500Principal().getName().substring("CN=".length());
    }

    private KeyStore keyStoreFor(String id) throws Exception {
        KeyPair memberKeys = keyPair();
        X509Certificate signed = issue(new X500Name("CN=" + id), memberKeys, false);
        // PKCS #12 would stretch the password for every member, which takes longer than its handshakes.
        KeyStore keys = KeyStore.getInstance("JKS");
        keys.load(null, null);
        keys.setKeyEntry("own", memberKeys.getPrivate(), PASSWORD, new Certificate[] {signed, certificate});
        keys.setCertificateEntry("ca", certificate);
        return keys;
    }

    /** Returns how many client certificates the contexts of this CA have checked. */
    int clientCertificateChecks() {
        return clientCertificateChecks.get();
    }

    private SSLContext context(KeyStore keys) throws Exception {
        KeyManagerFactory keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keyManagers.init(keys, PASSWORD);
        TrustManagerFactory trustManagers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trustManagers.init(keys);
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        TrustManager trust = trustManagers.getTrustManagers()[0];
        var counting = (X509TrustManager) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {X509TrustManager.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("checkClientTrusted")) {
                        clientCertificateChecks.incrementAndGet();
                    }
                    try {
                        return method.invoke(trust, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        context.init(keyManagers.getKeyManagers(), new TrustManager[] {counting}, null);
        return context;
    }
}

package io.wgfabric.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.wgfabric.core.crypto.KeyPairs;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.crypto.params.ECNamedDomainParameters;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyInfoFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Derives a TLS identity from a shared secret. All members compute the same P-256 key pair and accept only a peer that
 * proves possession of it. The key only signs handshakes, so recorded traffic stays private if the secret leaks later.
 */
final class SharedSecretTls {
    private static final String LABEL = "wgfabric jgroups tls v1 ";
    /** The value for a certificate that does not expire (RFC 5280 section 4.1.2.5). */
    private static final Instant NO_EXPIRY = Instant.parse("9999-12-31T23:59:59Z");

    private SharedSecretTls() {}

    static SSLContext context(String secret, String cluster)
            throws GeneralSecurityException, IOException, OperatorCreationException {
        Mac mac = Mac.getInstance("HmacSHA512");
        mac.init(new SecretKeySpec(secret.getBytes(UTF_8), mac.getAlgorithm()));
        ECNamedDomainParameters curve = ECNamedDomainParameters.lookup(SECObjectIdentifiers.secp256r1);
        // Reducing 512 bits leaves no usable bias (FIPS 186-5 appendix A.2.1).
        BigInteger scalar = new BigInteger(1, mac.doFinal((LABEL + cluster).getBytes(UTF_8)))
                .mod(curve.getN().subtract(BigInteger.ONE))
                .add(BigInteger.ONE);
        PrivateKey key = KeyPairs.decodePrivate(
                "EC",
                PrivateKeyInfoFactory.createPrivateKeyInfo(new ECPrivateKeyParameters(scalar, curve))
                        .getEncoded());
        var publicKey = new ECPublicKeyParameters(new FixedPointCombMultiplier().multiply(curve.getG(), scalar), curve);
        var name = new X500Name("CN=Raft member");
        X509Certificate certificate = new JcaX509CertificateConverter()
                .getCertificate(new X509v3CertificateBuilder(
                                name,
                                BigInteger.ONE,
                                Date.from(Instant.EPOCH),
                                Date.from(NO_EXPIRY),
                                name,
                                SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(publicKey))
                        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)));

        char[] noPassword = {};
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("member", key, noPassword, new X509Certificate[] {certificate});
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, noPassword);
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(keys.getKeyManagers(), new TrustManager[] {new SameKeyTrustManager(certificate)}, null);
        return context;
    }

    private record SameKeyTrustManager(X509Certificate own) implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            if (chain.length != 1
                    || !MessageDigest.isEqual(
                            own.getPublicKey().getEncoded(),
                            chain[0].getPublicKey().getEncoded())) {
                throw new CertificateException("the peer has another secret or cluster name");
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}

#!/usr/bin/env bash
# BouncyCastle's JcaContentVerifierProviderBuilder verifies each ECDSA signature twice, if the provider has NONEwithECDSA.
#
# It creates a raw verifier in addition to the requested one, runs it on empty input, and discards the result. The JDK's
# provider and native providers support the raw algorithm, so checking a CSR costs two verifications.
#
# Observed with bcpkix 1.87 on OpenJDK 17. The script fails if its output differs from the expected output below.
# Requires JDK 17 or newer and Maven.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

for jar in bcpkix bcprov bcutil; do
  mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy -DoutputDirectory=. \
    -Dartifact=org.bouncycastle:$jar-jdk18on:1.87 >maven.log 2>&1 || { cat maven.log; exit 1; }
done

cat >Count.java <<'JAVA'
import java.security.*;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.operator.jcajce.*;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;

public class Count {
    /** Offers two algorithms of the JDK's provider, and prints each verification. */
    static class TracingProvider extends Provider {
        TracingProvider() {
            super("TracingProvider", "1", "prints each verification");
            for (String name : new String[] {"SHA256withECDSA", "NONEwithECDSA"}) {
                putService(new Service(this, "Signature", name, TracingSignature.class.getName(), null, null) {
                    public Object newInstance(Object parameter) throws NoSuchAlgorithmException {
                        return new TracingSignature(Signature.getInstance(name));
                    }
                });
            }
        }
    }

    static class TracingSignature extends SignatureSpi {
        final Signature real;

        TracingSignature(Signature real) { this.real = real; }
        protected void engineInitVerify(PublicKey key) throws InvalidKeyException { real.initVerify(key); }
        protected void engineInitSign(PrivateKey key) throws InvalidKeyException { real.initSign(key); }
        protected void engineUpdate(byte next) throws SignatureException { real.update(next); }
        protected void engineUpdate(byte[] bytes, int from, int length) throws SignatureException { real.update(bytes, from, length); }
        protected byte[] engineSign() throws SignatureException { return real.sign(); }
        protected void engineSetParameter(String name, Object value) { throw new InvalidParameterException(name); }
        protected Object engineGetParameter(String name) { throw new InvalidParameterException(name); }

        protected boolean engineVerify(byte[] signature) throws SignatureException {
            System.out.println("verifies " + real.getAlgorithm());
            return real.verify(signature);
        }
    }

    public static void main(String[] arguments) throws Exception {
        KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
        boolean valid = new JcaPKCS10CertificationRequestBuilder(new X500Name("CN=node"), pair.getPublic())
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()))
                .isSignatureValid(new JcaContentVerifierProviderBuilder().setProvider(new TracingProvider()).build(pair.getPublic()));
        System.out.println("valid: " + valid);
    }
}
JAVA

java -cp './*' Count.java 2>errors | tee actual || { cat errors; exit 1; }
diff - actual <<'EXPECTED'
verifies SHA256withECDSA
verifies NONEwithECDSA
valid: true
EXPECTED

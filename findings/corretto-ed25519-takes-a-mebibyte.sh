#!/usr/bin/env bash
# The Amazon Corretto Crypto Provider signs at most one mebibyte with Ed25519; the JDK's provider has no such limit.
#
# An application that installs it as the first provider works until a message exceeds that size. Signature.update then
# throws an unchecked exception, which code that catches SignatureException does not expect.
#
# Observed with version 2.5.0 on OpenJDK 17. The script fails if its output differs from the expected output below.
# Requires Linux on x86-64, JDK 17 or newer and Maven.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy -DoutputDirectory=. \
  -Dartifact=software.amazon.cryptools:AmazonCorrettoCryptoProvider:2.5.0:jar:linux-x86_64 >maven.log 2>&1 || { cat maven.log; exit 1; }

cat >Sign.java <<'JAVA'
import java.security.*;

public class Sign {
    public static void main(String[] arguments) throws Exception {
        PrivateKey key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair().getPrivate();
        com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider.install();
        for (String provider : new String[] {"SunEC", "AmazonCorrettoCryptoProvider"}) {
            for (int length : new int[] {1 << 20, (1 << 20) + 1}) {
                Signature signature = Signature.getInstance("Ed25519", provider);
                signature.initSign(key);
                try {
                    signature.update(new byte[length]);
                    System.out.println(provider + " " + length + ": " + signature.sign().length + " bytes");
                } catch (RuntimeException e) {
                    System.out.println(provider + " " + length + ": " + e.getClass().getSimpleName());
                }
            }
        }
    }
}
JAVA

java -cp ./*.jar Sign.java | tee actual
diff - actual <<'EXPECTED'
SunEC 1048576: 64 bytes
SunEC 1048577: 64 bytes
AmazonCorrettoCryptoProvider 1048576: 64 bytes
AmazonCorrettoCryptoProvider 1048577: IllegalArgumentException
EXPECTED

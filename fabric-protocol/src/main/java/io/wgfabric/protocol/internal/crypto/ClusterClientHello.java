package io.wgfabric.protocol.internal.crypto;

import java.security.AlgorithmConstraints;
import java.security.AlgorithmParameters;
import java.security.CryptoPrimitive;
import java.security.Key;
import java.util.Arrays;
import java.util.Set;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * Lets a manager recognize the TLS clients that trust only the cluster CA, whichever host name they use. Cluster
 * certificates never use RSA, so these clients offer no RSA signature algorithm, whereas a general-purpose client must
 * (RFC 8446 sections 4.4.2.2 and 9.1). This only selects a certificate; it does not authenticate the client.
 */
public final class ClusterClientHello {
    private ClusterClientHello() {}

    /** Returns new client parameters that request a manager's certificate from the cluster CA. */
    public static SSLParameters parameters(SSLContext context) {
        SSLParameters parameters = context.getDefaultSSLParameters();
        parameters.setAlgorithmConstraints(new NoRsaConstraints());
        return parameters;
    }

    /** Returns whether the client of a handshake uses {@link #parameters}. */
    public static boolean matches(ExtendedSSLSession handshake) {
        return Arrays.stream(handshake.getPeerSupportedSignatureAlgorithms()).noneMatch(ClusterClientHello::isRsa);
    }

    private static boolean isRsa(String algorithm) {
        return algorithm.contains("RSA");
    }

    private static final class NoRsaConstraints implements AlgorithmConstraints {
        @Override
        public boolean permits(Set<CryptoPrimitive> primitives, String algorithm, AlgorithmParameters parameters) {
            return !isRsa(algorithm);
        }

        @Override
        public boolean permits(Set<CryptoPrimitive> primitives, Key key) {
            return !isRsa(key.getAlgorithm());
        }

        @Override
        public boolean permits(
                Set<CryptoPrimitive> primitives, String algorithm, Key key, AlgorithmParameters parameters) {
            return !isRsa(algorithm);
        }
    }
}

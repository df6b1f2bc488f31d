package io.wgfabric.manager.server;

import io.wgfabric.core.crypto.TlsContexts;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.Provider;
import java.security.Security;
import java.util.ServiceLoader;

/**
 * Installs the Amazon Corretto Crypto Provider, which signs, verifies and agrees on keys in native code. Java's own
 * provider needs several times as long, and much longer in a process that has just started, which is when all agents
 * come back. Everything also works without it, on another platform.
 */
public final class NativeCrypto {
    private static final Logger LOGGER = System.getLogger(NativeCrypto.class.getName());
    private static final String PROVIDER = "com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider";

    private NativeCrypto() {}

    /**
     * Prefers the provider in this whole process, if it exists and can be loaded. This must be called before anything
     * else uses cryptography, and only by programs: a library leaves the choice to its application.
     *
     * @return whether it is used from now on
     */
    public static boolean install() {
        try {
            for (Provider provider : ServiceLoader.load(Provider.class)) {
                // If its native library cannot be loaded, the provider exists but offers nothing.
                if (provider.getClass().getName().equals(PROVIDER)
                        && provider.getService("Signature", "SHA256withECDSA") != null) {
                    Security.insertProviderAt(provider, 1);
                    // The provider is fast at that curve.
                    TlsContexts.restrictToP256();
                    return true;
                }
            }
        } catch (RuntimeException | Error e) {
            LOGGER.log(Level.DEBUG, "Java's own cryptography is used: {0}", e.toString());
        }
        return false;
    }
}

package io.wgfabric.manager.server;

import io.wgfabric.core.crypto.TlsContexts;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.Provider;
import java.security.Security;
import java.util.ServiceLoader;

/**
 * Installs the Amazon Corretto Crypto Provider for native signing, verification and key agreement. The JDK provider is
 * several times slower, and slower still right after startup, when all agents reconnect. The provider is optional, so
 * other platforms work without it.
 */
public final class NativeCryptoInstaller {
    private static final Logger LOGGER = System.getLogger(NativeCryptoInstaller.class.getName());
    private static final String PROVIDER = "com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider";

    private NativeCryptoInstaller() {}

    /**
     * Installs the native crypto provider as the process-wide default. Does nothing if the provider cannot be loaded.
     * Call this before any other use of cryptography, and only from a main program: a library leaves the choice to its
     * application.
     *
     * @return whether the provider was installed
     */
    public static boolean install() {
        try {
            for (Provider provider : ServiceLoader.load(Provider.class)) {
                // If its native library fails to load, the provider exists but has no services.
                if (provider.getClass().getName().equals(PROVIDER)
                        && provider.getService("Signature", "SHA256withECDSA") != null) {
                    Security.insertProviderAt(provider, 1);
                    // Restrict TLS to the curve that the provider accelerates.
                    TlsContexts.restrictToP256();
                    return true;
                }
            }
        } catch (RuntimeException | Error e) {
            LOGGER.log(Level.DEBUG, "Falling back to the JDK crypto provider: {0}", e.toString());
        }
        return false;
    }
}

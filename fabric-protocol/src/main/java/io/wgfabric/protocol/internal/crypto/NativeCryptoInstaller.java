package io.wgfabric.protocol.internal.crypto;

import java.lang.System.Logger.Level;
import java.security.Provider;
import java.security.Security;

/**
 * Installs the Amazon Corretto Crypto Provider for native signing, key agreement and encryption. The JDK provider is
 * several times slower, and its AES-GCM far more so without the optimizing compiler, which nodes do not use. The
 * provider is optional, so other platforms work without it. Thread-safe.
 */
public final class NativeCryptoInstaller {

    private static final String PROVIDER = "com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider";

    private static volatile boolean allowedOnDemand;

    private NativeCryptoInstaller() {}

    /** Lets the agent install the provider once it needs it, which most never do. Call this only from a main program. */
    public static void allowOnDemand() {
        allowedOnDemand = true;
    }

    /** Returns whether the main program {@linkplain #allowOnDemand allows} an installation that has not been tried yet. */
    public static boolean isPending() {
        return allowedOnDemand;
    }

    /**
     * Installs the native crypto provider as the process-wide default. Does nothing if the provider cannot be loaded.
     * Open connections keep their provider. Call this only from a main program or if {@link #isPending}: a library
     * leaves the choice to its application.
     *
     * @return whether the provider was installed
     */
    public static boolean install() {
        try {
            Provider provider =
                    (Provider) Class.forName(PROVIDER).getField("INSTANCE").get(null);
            // If its native library fails to load, the provider exists but has no services.
            if (provider.getService("Signature", "SHA256withECDSA") != null) {
                Security.insertProviderAt(provider, 1);
                // Restrict TLS to the curve that the provider accelerates.
                TlsContexts.restrictToP256();
                return true;
            }
        } catch (ReflectiveOperationException | RuntimeException | Error e) {
            // Not a constant: the agent uses this class at its very start, and the first logger opens every JAR.
            System.getLogger(NativeCryptoInstaller.class.getName())
                    .log(Level.DEBUG, "Falling back to the JDK crypto provider: {0}", e.toString());
        } finally {
            allowedOnDemand = false;
        }
        return false;
    }
}

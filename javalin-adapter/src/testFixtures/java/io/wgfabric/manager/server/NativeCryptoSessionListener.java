package io.wgfabric.manager.server;

import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Installs the native crypto provider for this module's tests, as {@code fabric server} does. The library and example
 * tests keep the JDK provider, like an application that embeds a manager.
 */
public final class NativeCryptoSessionListener implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        var unused = NativeCrypto.install();
    }
}

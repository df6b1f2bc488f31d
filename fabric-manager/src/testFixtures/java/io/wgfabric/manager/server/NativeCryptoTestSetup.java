package io.wgfabric.manager.server;

import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Installs the native crypto provider, as {@code fabric server} does. It is a dependency of javalin-adapter, so the
 * tests of fabric-manager keep the JDK provider, like an application that embeds a manager.
 */
public final class NativeCryptoTestSetup implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        var unused = NativeCryptoInstaller.install();
    }
}

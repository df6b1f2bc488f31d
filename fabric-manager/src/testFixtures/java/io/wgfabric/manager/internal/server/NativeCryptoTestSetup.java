package io.wgfabric.manager.internal.server;

import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Installs the native crypto provider before tests run. This applies only to modules that have the provider on their
 * class path.
 */
public final class NativeCryptoTestSetup implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        var unused = NativeCryptoInstaller.install();
    }
}

package io.wgfabric.manager.server;

import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Gives the managers in this module's tests the cryptography that {@code fabric server} has. The tests of the libraries
 * and of the examples keep Java's own, as an application does that embeds a manager.
 */
public final class NativeCryptoSession implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        var unused = NativeCrypto.install();
    }
}

package io.wgfabric.agent.internal.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostCapabilitiesTest {
    private static final String NAME = "wgq7";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path tempDir;

    @Test
    void detectsImplementationOnlyIfExecutable() throws Exception {
        Path program = tempDir.resolve("wireguard");
        assertFalse(WireGuardBackendFactory.detectCapabilities(NAME, program.toString())
                .hasUserspace());
        Files.writeString(program, "#!/bin/sh\n");
        assertFalse(WireGuardBackendFactory.detectCapabilities(NAME, program.toString())
                .hasUserspace());
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));

        WireGuardBackendFactory.HostCapabilities capabilities =
                WireGuardBackendFactory.detectCapabilities(NAME, program.toString());

        assertTrue(capabilities.hasUserspace());
        assertEquals(program.toString(), capabilities.implementation());
        Process open = new ProcessBuilder("sh", "-c", "[ -c /dev/net/tun ] && true <>/dev/net/tun").start();
        assertEquals(open.waitFor() == 0, capabilities.hasTun());
    }

    @Test
    void detectionLeavesNoInterfaceBehind() throws Exception {
        var unused = WireGuardBackendFactory.detectCapabilities(NAME, "wireguard-go");

        assertNull(NetworkInterface.getByName(NAME));
        assertNull(NetworkInterface.getByName(String.format(Locale.ROOT, "wgp%08x", NAME.hashCode())));
    }
}

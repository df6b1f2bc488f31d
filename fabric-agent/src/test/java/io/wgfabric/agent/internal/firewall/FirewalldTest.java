package io.wgfabric.agent.internal.firewall;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the agent's firewall allow rules against a real firewalld. It runs in a network namespace with a private D-Bus.
 * Requires root, firewalld and dbus-daemon.
 */
@Tag("host")
class FirewalldTest {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path tempDir;

    /** Allows WireGuard's own UDP traffic, as an administrator would have to. */
    private static void trustUnderlay(ProcessRunner runner) {
        assertTrue(runner.run("firewall-cmd", "--zone=trusted", "--add-interface=eth0")
                .isSuccess());
    }

    @Test
    void allowsOverlayTrafficThroughFirewalld() throws IOException {
        for (String program : List.of("firewalld", "dbus-daemon")) {
            assertTrue(ProcessRunner.locate(program) != null, "'" + program + "' is not installed");
        }
        String bus = "unix:path=" + tempDir.resolve("bus");
        Path config = Files.writeString(
                tempDir.resolve("bus.conf"),
                "<busconfig><listen>" + bus + "</listen><policy context='default'><allow user='*'/><allow own='*'/>"
                        + "<allow send_destination='*' eavesdrop='true'/><allow eavesdrop='true'/></policy></busconfig>");
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node client = testbed.add("a");
            WireGuardTestbed.Node server = testbed.add("b");
            testbed.converge();
            List<String> prefix = new ArrayList<>(server.prefix());
            prefix.addAll(List.of("env", "DBUS_SYSTEM_BUS_ADDRESS=" + bus));
            ProcessRunner runner = new ProcessRunner(prefix);
            Process daemon = runner.start(List.of("dbus-daemon", "--nofork", "--config-file=" + config));
            await().until(() -> Files.exists(tempDir.resolve("bus")));
            Process firewalld = runner.start(List.of("firewalld", "--nofork", "--nopid"));
            try {
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> runner.run("firewall-cmd", "--state").isSuccess());
                trustUnderlay(runner);
                assertFalse(
                        PacketFilterTest.canReach(client, server.v4, 5432),
                        "firewalld should block the port by default");
                FirewallAllowRules exceptions =
                        new FirewallAllowRules(new HostResources(server.interfaceName).meshInterfaces(), runner);
                exceptions.apply(POOLS, false);
                assertTrue(PacketFilterTest.canReach(client, server.v4, 5432));
                assertTrue(PacketFilterTest.canReach(client, server.v6, 5432));

                // A reload, as after a configuration change, discards firewalld's runtime settings.
                assertTrue(runner.run("firewall-cmd", "--complete-reload").isSuccess());
                trustUnderlay(runner);
                new FirewallAllowRules(new HostResources(server.interfaceName).meshInterfaces(), runner)
                        .apply(POOLS, false);
                assertTrue(PacketFilterTest.canReach(client, server.v4, 5432));

                exceptions.apply(List.of(), false);
                var trusted = runner.run("firewall-cmd", "--zone=trusted", "--list-interfaces");
                assertEquals("eth0", trusted.text().strip());
            } finally {
                firewalld.destroy();
                daemon.destroy();
            }
        }
    }
}

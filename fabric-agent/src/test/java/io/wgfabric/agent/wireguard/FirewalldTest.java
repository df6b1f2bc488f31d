package io.wgfabric.agent.wireguard;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Prefix;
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
 * Checks the rules with firewalld itself, in a network namespace and with a message bus of its own. Needs root,
 * firewalld and dbus-daemon.
 */
@Tag("coexistence")
class FirewalldTest {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    /** Opens WireGuard's own port, as the administrator has to do. */
    private static void openLine(Commands there) {
        assertTrue(there.run("firewall-cmd", "--zone=trusted", "--add-interface=eth0")
                .ok());
    }

    @Test
    void nodesReachEachOtherPastFirewalld() throws IOException {
        for (String program : List.of("firewalld", "dbus-daemon")) {
            assertTrue(Commands.locate(program) != null, "'" + program + "' is not installed");
        }
        String bus = "unix:path=" + folder.resolve("bus");
        Path config = Files.writeString(
                folder.resolve("bus.conf"),
                "<busconfig><listen>" + bus + "</listen><policy context='default'><allow user='*'/><allow own='*'/>"
                        + "<allow send_destination='*' eavesdrop='true'/><allow eavesdrop='true'/></policy></busconfig>");
        try (Lab lab = Lab.open()) {
            Lab.Node one = lab.add("a");
            Lab.Node other = lab.add("b");
            lab.settle();
            List<String> prefix = new ArrayList<>(other.prefix());
            prefix.addAll(List.of("env", "DBUS_SYSTEM_BUS_ADDRESS=" + bus));
            Commands there = new Commands(prefix);
            Process daemon = there.start(List.of("dbus-daemon", "--nofork", "--config-file=" + config));
            await().until(() -> Files.exists(folder.resolve("bus")));
            Process firewalld = there.start(List.of("firewalld", "--nofork", "--nopid"));
            try {
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> there.run("firewall-cmd", "--state").ok());
                openLine(there);
                assertFalse(PacketFilterTest.reaches(one, other.v4, 5432), "it lets in little");
                Neighbours neighbours = new Neighbours(Tunnels.interfaceNames(other.interfaceName), there);
                neighbours.keep(POOLS, false);
                assertTrue(PacketFilterTest.reaches(one, other.v4, 5432));
                assertTrue(PacketFilterTest.reaches(one, other.v6, 5432));

                // firewalld forgets what was not written down, as after a change of its configuration.
                assertTrue(there.run("firewall-cmd", "--complete-reload").ok());
                openLine(there);
                new Neighbours(Tunnels.interfaceNames(other.interfaceName), there).keep(POOLS, false);
                assertTrue(PacketFilterTest.reaches(one, other.v4, 5432));

                neighbours.keep(List.of(), false);
                assertEquals(
                        "eth0",
                        there.run("firewall-cmd", "--zone=trusted", "--list-interfaces")
                                .text()
                                .strip());
            } finally {
                firewalld.destroy();
                daemon.destroy();
            }
        }
    }
}

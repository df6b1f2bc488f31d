package io.wgfabric.simulation.internal.netns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the virtual network of Linux network namespaces that end-to-end tests run on. Requires root. */
@Timeout(60)
@Tag("host")
final class NamespaceTestNetworkTest {
    private static final Address ONE = Address.parse("10.77.0.1");
    private static final Address TWO = Address.parse("10.77.9.2");
    private static final Address UNASSIGNED = Address.parse("10.77.9.3");

    @ParameterizedTest
    @EnumSource
    void hostsReachEachOtherAndCloseRemovesEverything(NamespaceNetwork.Topology topology) {
        String hostAddresses = ExternalCommandRunner.runChecked("ip", "addr").out();
        Path directory;
        String id;
        Process sleeper;
        NamespaceTestHost removedHost;
        try (NamespaceNetwork network = NamespaceNetwork.open(topology)) {
            id = network.id();
            directory = network.directory();
            NamespaceTestHost one = network.add("one", ONE.toString());
            NamespaceTestHost two = network.add("two", TWO.toString());

            assertEquals(Set.of(UNASSIGNED), one.unreachable(List.of(TWO, UNASSIGNED)));
            assertEquals(Set.of(), two.unreachable(List.of(ONE)));
            assertEquals(List.of(ONE), addressesOf(one, "eth0"));
            String addressesNow = ExternalCommandRunner.runChecked("ip", "addr").out();
            assertEquals(hostAddresses, addressesNow, "the real host's addresses must not change");

            sleeper = one.spawnPiped(List.of("sleep", "1000"));
            removedHost = one;
        }
        Executable command = () -> removedHost.run("true");
        assertThrows(TestClusterException.class, command, "commands must fail after the network is closed");
        assertFalse(sleeper.isAlive());
        assertFalse(Files.exists(directory));
        assertTrue(NetworkNamespaceManager.list().stream().noneMatch(name -> name.startsWith(id)));
    }

    private static List<Address> addressesOf(NamespaceTestHost host, String name) {
        return host.interfaces().stream()
                .filter(iface -> iface.name().equals(name))
                .flatMap(iface -> iface.addresses().stream())
                .toList();
    }

    @Test
    void eachHostHasPrivateSocketDirectory() {
        try (NamespaceNetwork network = NamespaceNetwork.open(NamespaceNetwork.Topology.BRIDGE)) {
            NamespaceTestHost one = network.add("one", ONE.toString());
            NamespaceTestHost two = network.add("two", TWO.toString());

            one.runChecked("touch", "/run/wireguard/wgf0.sock");

            assertTrue(
                    one.run("ls", "/run/wireguard").out().contains("wgf0.sock"),
                    "the socket must be visible to later processes");
            assertTrue(Files.exists(one.socketDirectory().resolve("wgf0.sock")));
            assertEquals("", two.run("ls", "/run/wireguard").out());
        }
    }

    @Test
    void pingStreamCountsPacketsLostDuringOutage() {
        try (NamespaceNetwork network = NamespaceNetwork.open(NamespaceNetwork.Topology.BRIDGE)) {
            NamespaceTestHost one = network.add("one", ONE.toString());
            NamespaceTestHost two = network.add("two", TWO.toString());
            one.awaitPing(TWO);
            try (ContinuousPing pings = new ContinuousPing(one, TWO, Duration.ofMillis(10))) {
                pings.awaitReplies(10);
                setPingReplies(two, false);
                Await.until("10 unanswered pings", () -> unansweredPings(two) >= 10);
                setPingReplies(two, true);
                pings.awaitReplies(10);
                PingStats stats = pings.stop();
                assertEquals(unansweredPings(two), stats.lost(), stats::toString);
                assertEquals(Duration.ofMillis(10L * stats.lost()), stats.longestOutage(), stats::toString);
            }
        }
    }

    /** Returns the number of ICMP echo requests that the host's kernel received but did not answer. */
    private static int unansweredPings(NamespaceTestHost host) {
        List<List<String>> rows = host.runChecked("grep", "^Icmp:", "/proc/net/snmp")
                .out()
                .lines()
                .map(line -> List.of(line.split(" ")))
                .toList();
        ToIntFunction<String> counter =
                name -> Integer.parseInt(rows.get(1).get(rows.get(0).indexOf(name)));
        return counter.applyAsInt("InEchos") - counter.applyAsInt("OutEchoReps");
    }

    private static void setPingReplies(NamespaceTestHost host, boolean enabled) {
        host.runChecked("sh", "-c", "echo " + (enabled ? 0 : 1) + " >/proc/sys/net/ipv4/icmp_echo_ignore_all");
    }

    @Test
    void removesResourcesOfKilledLab() throws Exception {
        Process owner = new ProcessBuilder("sleep", "1000").start();
        TestNetworkNamePrefix labId = new TestNetworkNamePrefix(owner.pid(), 1);
        Path directory = Files.createTempDirectory("fabric-lab-");
        TestNetworkRegistry.add(labId, directory);
        ExternalCommandRunner.runChecked("ip", "netns", "add", labId.namespace("p1"));

        NamespaceNetwork.removeAbandoned();
        assertTrue(
                NetworkNamespaceManager.list().contains(labId.namespace("p1")),
                "the namespace must remain while its owner is running");

        owner.destroyForcibly().waitFor();
        assertTrue(NamespaceNetwork.removeAbandoned() >= 1);
        assertFalse(NetworkNamespaceManager.list().contains(labId.namespace("p1")));
        assertFalse(Files.exists(directory));
    }

    @Test
    void closeKeepsOnlyLogs() throws Exception {
        Path logs;
        Path directory;
        try (NamespaceNetwork network = NamespaceNetwork.open(NamespaceNetwork.Topology.BRIDGE)) {
            directory = network.directory();
            logs = network.logDirectory();
            Files.writeString(logs.resolve("m1.log"), "why\n");
            Files.writeString(directory.resolve("secret"), "key\n");
        }
        assertFalse(Files.exists(directory));
        assertEquals("why\n", Files.readString(logs.resolve("m1.log")));
    }
}

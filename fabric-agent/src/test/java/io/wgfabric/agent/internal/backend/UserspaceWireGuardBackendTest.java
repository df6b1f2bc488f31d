package io.wgfabric.agent.internal.backend;

import static io.wgfabric.agent.internal.TestFixtures.testPsk;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.InterfaceKeyAndPort;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.ReconcilePlan;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("host")
class UserspaceWireGuardBackendTest {
    @AutoClose
    private final WireGuardTestbed testbed = WireGuardTestbed.open();

    @Test
    void connectsTwoNodesOverIpv4AndIpv6() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        testbed.converge();
        a.awaitPing(b.v4);
        assertEquals(0, a.countLostPings(20, b.v4));
        assertEquals(0, a.countLostPings(20, b.v6));
        assertEquals(0, b.countLostPings(20, a.v4));
        assertEquals(0, b.countLostPings(20, a.v6));
        assertInstanceOf(UserspaceWireGuardBackend.class, a.backend());
        assertTrue(
                a.backend().description().matches("wireguard-go(-2022)? v[0-9.]+"),
                a.backend().description());
    }

    @Test
    void formsMeshAndReconcilesIdempotently() {
        List<Node> nodes = List.of(testbed.add("a"), testbed.add("b"), testbed.add("c"));
        testbed.converge();
        for (Node from : nodes) {
            for (Node to : nodes) {
                if (from != to) {
                    from.awaitPing(to.v4);
                    from.awaitPing(to.v6);
                }
            }
        }
        for (Node node : nodes) {
            ObservedWireGuardState before = node.backend().read();
            ReconcilePlan plan = node.reconcile();
            assertEquals(List.of(), plan.changes());
            assertTrue(plan.isConverged());
            assertEquals(before.main().listenPort(), node.main.listenPort());
            assertFalse(before.spare().exists());
        }
    }

    @Test
    void usesIpv4WhenIpv6IsDisabled() {
        Node disabledEarly = testbed.add("a");
        Node disabledLate = testbed.add("b");
        disabledEarly.disableIpv6();
        testbed.converge();
        disabledLate.awaitPing(disabledEarly.v4);

        disabledLate.disableIpv6();
        Node third = testbed.add("c");
        testbed.converge();
        third.awaitPing(disabledLate.v4);
        testbed.remove(third);
        testbed.converge();
        disabledLate.awaitPing(disabledEarly.v4);
        assertEquals(
                1,
                disabledLate.backend().read().main().peers().size(),
                "the removed peer should also be removed from the IPv4-only node");
    }

    /**
     * Simulates a wireguard-go process that exits at startup. This happens when inotify instances run out, and it
     * deletes the interface.
     */
    @Test
    void failsFastIfProcessExitsImmediately(@TempDir Path tempDir) throws IOException {
        Path program = Files.writeString(tempDir.resolve("ends"), "#!/bin/sh\nexit 0\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        ProcessRunner runner = new ProcessRunner(List.of());
        InterfaceNames names = new InterfaceNames("wgfends0", "wgfends1");
        var backend =
                new UserspaceWireGuardBackend(names, Set.of(), runner, new Iproute2Client(runner), program.toString());

        String message = failureMessage(() -> backend.create("wgfends0"));
        assertTrue(message.contains("exited immediately after starting for interface wgfends0"), message);
        assertTrue(message.contains("fs.inotify.max_user_instances"), message);
    }

    /**
     * Tests that changing a PSK loses no packets. A new PSK applies only to the next handshake, so the two ends need
     * not be updated simultaneously.
     */
    @Test
    void changesPskWithoutPacketLoss() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        testbed.converge();
        a.awaitPing(b.v4);
        WireGuardTestbed.PingStream ping = a.startPing(b.v4);
        for (int round = 1; round <= 5; round++) {
            for (Node node : List.of(a, b)) {
                node.psk = testPsk(round);
                node.reconcile();
                ObservedPeerState peer =
                        node.backend().read().main().peers().values().iterator().next();
                assertEquals(testPsk(round), peer.presharedKey());
                assertEquals(List.of(), node.reconcile().changes());
            }
        }
        WireGuardTestbed.PingStats stats = ping.stop();
        assertEquals(0, stats.lost(), stats.toString());
    }

    @Test
    void blocksTrafficWithoutMatchingPsk() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        a.psk = testPsk(1);
        b.psk = null;
        testbed.applyAll();
        assertEquals(Set.of(), b.backend().read().main().peers().keySet());
        b.psk = testPsk(2);
        testbed.applyAll();
        assertEquals(3, a.countLostPings(3, b.v4));
        b.psk = testPsk(1);
        testbed.converge();
        a.awaitPing(b.v4);
        assertEquals(0, a.countLostPings(20, b.v4));
    }

    @Test
    void removesPeerWithoutAffectingOthers() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        Node c = testbed.add("c");
        testbed.converge();
        a.awaitPing(b.v4);
        a.awaitPing(c.v4);
        WireGuardTestbed.PingStream ping = a.startPing(b.v4);
        testbed.remove(c);
        ReconcilePlan plan = a.reconcile();
        assertEquals(
                List.of(new WireGuardChange.RemovePeer(0, c.main.privateKey().publicKey())), plan.changes());
        assertEquals(0, a.countLostPings(20, b.v4));
        assertEquals(0, ping.stop().lost());
    }

    @Test
    void recoversFromKilledInitiatorProcess() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        testbed.converge();
        a.awaitPing(b.v4);
        kill(a);
        testbed.converge();
        a.awaitPing(b.v4);
        b.awaitPing(a.v6);
    }

    @Test
    void recoversFromKilledResponderProcess() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        testbed.converge();
        a.awaitPing(b.v4);
        kill(b);
        testbed.converge();
        a.awaitPing(b.v4);
        b.awaitPing(a.v6);
    }

    private static void kill(Node node) {
        List<ProcessHandle> processes = node.processes(node.interfaceName);
        assertEquals(1, processes.size());
        processes.forEach(ProcessHandle::destroyForcibly);
        Awaitility.await().until(() -> !node.backend().read().main().exists());
        assertTrue(Files.exists(socket(node.interfaceName)), "the killed process should leave a stale socket");
    }

    private static String failureMessage(Executable action) {
        return String.valueOf(assertThrows(NetworkConfigException.class, action).getMessage());
    }

    private static Path socket(String interfaceName) {
        return Path.of("/var/run/wireguard", interfaceName + ".sock");
    }

    @Test
    void reopenedBackendAdoptsExistingInterface() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        testbed.converge();
        a.awaitPing(b.v4);
        ObservedWireGuardState before = a.backend().read();
        WireGuardBackend reopened = WireGuardBackendFactory.open(a.interfaceName, a.ownKeys, a.prefix());
        assertEquals(before.main().publicKey(), reopened.read().main().publicKey());
        a.useBackend(reopened);
        assertEquals(List.of(), a.reconcile().changes());
    }

    @Test
    void tearDownRemovesEverythingAndIsIdempotent() {
        Node a = testbed.add("a");
        a.spare = a.newKey(51821);
        testbed.converge();
        a.backend().tearDown();
        a.backend().tearDown();
        assertEquals(
                new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent()),
                a.backend().read());
        assertFalse(Files.exists(socket(a.interfaceName)));
        Awaitility.await().until(() -> a.processes("wireguard-go").isEmpty());
        testbed.converge();
        assertTrue(a.backend().read().spare().exists());
    }

    @Test
    void reportsPortInUseAndDeletesNewInterface() {
        Node a = testbed.add("a");
        testbed.converge();
        Node other = testbed.addInSameNamespace(a, "x");
        String message = failureMessage(other::reconcile);
        assertTrue(message.contains("UDP port 51820"), message);
        assertFalse(message.contains("\n"));
        assertFalse(other.backend().read().main().exists());
        Awaitility.await().until(() -> !Files.exists(socket(other.interfaceName)));
        assertEquals(List.of(), a.reconcile().changes());
    }

    @Test
    void keepsOldPortIfNewPortIsInUse() {
        Node a = testbed.add("a");
        testbed.converge();
        Node other = testbed.addInSameNamespace(a, "x");
        InterfaceKeyAndPort freePort = new InterfaceKeyAndPort(other.main.privateKey(), 51999);
        InterfaceKeyAndPort usedPort = other.main;
        other.main = freePort;
        other.reconcile();
        other.main = usedPort;
        assertTrue(failureMessage(other::reconcile).contains("UDP port 51820"));
        other.main = freePort;
        assertEquals(List.of(), other.reconcile().changes());
    }

    @Test
    void rejectsForeignInterface() {
        Node a = testbed.add("a");
        testbed.converge();
        String message = failureMessage(() -> WireGuardBackendFactory.open(a.interfaceName, Set.of(), a.prefix()));
        assertTrue(message.contains("interface " + a.interfaceName + " does not belong to this node"));
        assertEquals(List.of(), a.reconcile().changes());
    }

    @Test
    void rejectsNonWireGuardInterface() {
        Node a = testbed.add("a");
        testbed.occupyInterfaceName(a);
        String message = failureMessage(a::backend);
        assertTrue(message.contains("interface " + a.interfaceName + " exists but no WireGuard process"), message);
    }

    @Test
    void reportsMissingCapNetAdmin() {
        String message = failureMessage(() -> WireGuardBackendFactory.open(
                "wgf0", Set.of(), List.of("setpriv", "--reuid=65534", "--clear-groups", "--inh-caps=-all")));
        assertTrue(message.contains("CAP_NET_ADMIN"), message);
    }

    @Test
    void reportsMissingImplementation() {
        Node a = testbed.add("a");
        String message = failureMessage(
                () -> WireGuardBackendFactory.open(a.interfaceName, Set.of(), a.prefix(), "no-such-wireguard"));
        assertTrue(message.contains("'no-such-wireguard' is not installed"), message);
    }

    @Test
    void rotatesKeyWithoutPacketLoss() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        Node c = testbed.add("c");
        // The rotating node is the initiator of one pair and the responder of the other.
        assertEquals(0, rotateUnderTraffic(List.of(a, b, c), List.of(b)));
    }

    @Test
    void rotatesKeysConcurrentlyWithoutPacketLoss() {
        Node a = testbed.add("a");
        Node b = testbed.add("b");
        assertEquals(0, rotateUnderTraffic(List.of(a, b), List.of(a, b)));
    }

    private int rotateUnderTraffic(List<Node> nodes, List<Node> rotating) {
        testbed.converge();
        List<WireGuardTestbed.PingStream> pings = new ArrayList<>();
        for (Node from : nodes) {
            for (Node to : nodes) {
                if (from != to) {
                    from.awaitPing(to.v6);
                    from.awaitPing(to.v4);
                    pings.add(from.startPing(pings.size() % 2 == 0 ? to.v4 : to.v6));
                }
            }
        }
        List<String> oldKeys = mainKeys(rotating);
        nodes.forEach(node -> node.spare = node.newKey(51821));
        testbed.applyAll();
        setPairSlots(nodes, rotating, ObservedWireGuardState.SPARE);
        testbed.converge();
        rotating.forEach(node -> {
            assertEquals(
                    2 * (nodes.size() - 1),
                    node.backend().read().spare().routes().size());
            node.main = node.newKey(51820);
        });
        testbed.converge();
        assertNotEquals(oldKeys, mainKeys(rotating));
        setPairSlots(nodes, rotating, ObservedWireGuardState.MAIN);
        testbed.converge();
        nodes.forEach(node -> node.spare = null);
        testbed.converge();
        nodes.forEach(Node::reconcileAfterSessionExpiry);
        nodes.forEach(node -> assertFalse(node.backend().read().spare().exists()));
        nodes.forEach(node ->
                assertEquals(0, node.countLostPings(20, nodes.get(0) == node ? nodes.get(1).v4 : nodes.get(0).v4)));
        int lost = 0;
        for (WireGuardTestbed.PingStream ping : pings) {
            WireGuardTestbed.PingStats stats = ping.stop();
            assertTrue(stats.sent() > 20, "expected more than 20 pings to be sent");
            lost += stats.lost();
        }
        return lost;
    }

    private void setPairSlots(List<Node> nodes, List<Node> rotating, int slot) {
        for (Node node : rotating) {
            nodes.stream().filter(other -> other != node).forEach(other -> testbed.setPairSlot(node, other, slot));
        }
    }

    private static List<String> mainKeys(List<Node> nodes) {
        return nodes.stream()
                .map(node -> String.valueOf(node.backend().read().main().publicKey()))
                .toList();
    }
}

package io.wgfabric.agent.internal.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.wireguard.IpRoute;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how many subprocesses the WireGuard backend starts. Covers reading and applying state with a cold cache. */
@Timeout(180)
@Tag("host")
class BackendSubprocessCountTest {
    private static final List<String> SINGLE_IP_CALL = List.of("ip");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path tempDir;

    @AutoClose
    private final WireGuardTestbed testbed = WireGuardTestbed.open();

    private Path commandLog() {
        return tempDir.resolve("started");
    }

    private Node addLoggedNode() {
        Node node = testbed.add("a");
        String logScript = "echo \"$5\" >> " + commandLog() + "; exec \"$@\"";
        List<String> prefix = List.of("sh", "-c", logScript, "sh", "ip", "netns", "exec", node.namespace);
        node.useBackend(WireGuardBackendFactory.open(node.interfaceName, node.ownKeys, prefix));
        return node;
    }

    /** Returns the subprocesses that an action starts. The node's {@code ip monitor} is stopped first. */
    private List<String> startedBy(Node node, Runnable action) throws IOException {
        node.backend().release();
        Files.deleteIfExists(commandLog());
        action.run();
        return Files.exists(commandLog()) ? Files.readAllLines(commandLog()) : List.of();
    }

    @Test
    void reconcilePassStartsOneSubprocessEvenWhenAddingPeer() throws IOException {
        Node node = addLoggedNode();
        testbed.add("b");
        node.reconcile();
        assertEquals(
                SINGLE_IP_CALL,
                startedBy(node, () -> assertEquals(List.of(), node.reconcile().changes())));
        testbed.add("c");
        assertEquals(
                SINGLE_IP_CALL,
                startedBy(node, () -> assertEquals(1, node.reconcile().changes().size())));
    }

    @Test
    void initialSetupStartsAtMostNineSubprocesses() throws IOException {
        Node node = addLoggedNode();
        testbed.add("b");

        List<String> started = startedBy(node, node::reconcile);

        assertTrue(started.size() <= 9, started.toString());
    }

    @Test
    void filteredReadMatchesFullRead() {
        Node node = testbed.add("a");
        List.of("b", "c", "d").forEach(testbed::add);
        node.reconcile();
        ObservedWireGuardState all = node.backend().read();
        assertEquals(3, all.main().peers().size());

        for (PublicKey key : all.main().peers().keySet()) {
            ObservedInterfaceState filtered = node.backend().read(Set.of(key)).main();

            assertEquals(Set.of(key), filtered.peers().keySet());
            assertEquals(all.main().publicKey(), filtered.publicKey());
            assertEquals(allowedIps(all.filterPeers(Set.of(key)).main()), allowedIps(filtered));
        }
    }

    private static List<Set<Prefix>> allowedIps(ObservedInterfaceState iface) {
        return iface.peers().values().stream()
                .map(ObservedPeerState::allowedIps)
                .toList();
    }

    @Test
    void readAndRouteMigrationStartOneSubprocessEach() throws IOException {
        Node node = addLoggedNode();
        testbed.add("b");
        node.spare = node.newKey(51821);
        node.reconcile();
        ObservedWireGuardState before = node.backend().read();
        assertTrue(before.spare().exists());
        assertEquals(2, before.main().routes().size(), before.main().routes().toString());
        assertEquals(SINGLE_IP_CALL, startedBy(node, node.backend()::read));
        Prefix v4Prefix = Address.parse("100.64.0.77").toPrefix();
        Prefix v6Prefix = Address.parse("fd77:1::77").toPrefix();
        List<WireGuardChange> moves = List.of(
                new WireGuardChange.PutRoute(ObservedWireGuardState.SPARE, v4Prefix, node.v4, 0),
                new WireGuardChange.PutRoute(ObservedWireGuardState.SPARE, v6Prefix, node.v6, 0),
                new WireGuardChange.PutRoute(ObservedWireGuardState.MAIN, v4Prefix, node.v4, 0),
                new WireGuardChange.RemoveRoute(ObservedWireGuardState.MAIN, v4Prefix));
        assertEquals(SINGLE_IP_CALL, startedBy(node, () -> node.backend().apply(moves)));
        ObservedWireGuardState after = node.backend().read();
        assertEquals(before.main().routes(), after.main().routes());
        assertEquals(Set.of(v4Prefix, v6Prefix), after.spare().routes().keySet());
        assertEquals(new IpRoute(v6Prefix, node.v6, 0), after.spare().routes().get(v6Prefix));
    }
}

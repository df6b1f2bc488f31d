package io.wgfabric.agent.internal.backend;

import static io.wgfabric.agent.internal.TestFixtures.assertFailsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.ReconcilePlan;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the kernel backend, which uses {@code ip} and {@code wg}. If the kernel lacks WireGuard, a wrapper script
 * creates the link with {@code wireguard-go}, which {@code wg} configures in the same way.
 */
@Timeout(120)
@Tag("host")
class KernelWireGuardBackendTest {
    private static final String SCRIPT = """
            #!/bin/sh
            namespace="$1"
            shift
            if [ "$1 $2 $3 $6 $7" = "ip link add type wireguard" ]; then
              ip netns exec "$namespace" "$@" 2>/dev/null || exec ip netns exec "$namespace" wireguard-go "$5"
            else
              exec ip netns exec "$namespace" "$@"
            fi
            """;

    @TempDir
    private Path tempDir = Path.of("");

    @AutoClose
    private final WireGuardTestbed testbed = WireGuardTestbed.open();

    private Node addNode(String id) throws IOException {
        Node node = testbed.add(id);
        useKernelBackend(node);
        return node;
    }

    private void useKernelBackend(Node node) throws IOException {
        Path script = tempDir.resolve("with-wireguard");
        Files.writeString(script, SCRIPT);
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        List<String> prefix = List.of(script.toString(), node.namespace);
        WireGuardBackend backend = WireGuardBackendFactory.open(node.interfaceName, node.ownKeys, prefix);
        assertInstanceOf(KernelWireGuardBackend.class, backend);
        node.useBackend(backend);
    }

    @Test
    void connectsNodesAndReconcilesIdempotently() throws IOException {
        Node a = addNode("a");
        Node b = addNode("b");
        Node c = testbed.add("c");
        testbed.converge();
        a.awaitPing(b.v4);
        b.awaitPing(c.v6);
        c.awaitPing(a.v4);
        ReconcilePlan secondPlan = a.reconcile();
        assertEquals(new ReconcilePlan(List.of(), Set.of()), secondPlan);
        testbed.remove(c);
        assertEquals(1, a.reconcile().changes().size());
        assertEquals(0, a.countLostPings(20, b.v4));
    }

    @Test
    void rotatesKeyWithoutPacketLoss() throws IOException {
        Node a = addNode("a");
        Node b = addNode("b");
        testbed.converge();
        a.awaitPing(b.v4);
        WireGuardTestbed.PingStream forward = a.startPing(b.v4);
        WireGuardTestbed.PingStream reverse = b.startPing(a.v4);
        a.spare = a.newKey(51821);
        b.spare = b.newKey(51821);
        testbed.applyAll();
        testbed.setPairSlot(a, b, ObservedWireGuardState.SPARE);
        testbed.converge();
        a.main = a.newKey(51820);
        testbed.converge();
        testbed.setPairSlot(a, b, ObservedWireGuardState.MAIN);
        testbed.converge();
        a.spare = null;
        b.spare = null;
        testbed.converge();
        a.reconcileAfterSessionExpiry();
        assertFalse(a.backend().read().spare().exists());
        assertEquals(0, a.countLostPings(20, b.v4));
        assertEquals(0, forward.stop().lost());
        assertEquals(0, reverse.stop().lost());
    }

    @Test
    void reportsPortInUseAndDeletesNewInterface() throws IOException {
        Node a = addNode("a");
        testbed.converge();
        Node other = testbed.addInSameNamespace(a, "x");
        useKernelBackend(other);
        assertFailsWith(NetworkConfigException.class, "UDP port 51820", other::reconcile);
        assertFalse(other.backend().read().main().exists());
    }

    @Test
    void rejectsForeignInterface() throws IOException {
        Node a = addNode("a");
        testbed.converge();
        a.ownKeys.clear();
        Executable open = () -> WireGuardBackendFactory.open(a.interfaceName, Set.of(), a.prefix());
        assertFailsWith(NetworkConfigException.class, "does not belong to this node", open);
    }
}

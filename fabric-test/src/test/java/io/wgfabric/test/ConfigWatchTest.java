package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.core.ConfigWatch;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ConfigWatchTest extends InMemoryFabricTestBase {
    private final NodeSummary box = join("box");
    private final BlockingQueue<NodeConfig> received = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> unblocked = new CompletableFuture<>();

    @AfterEach
    void unblock() {
        unblocked.complete(null);
    }

    /** Starts a watch and consumes its first configuration. */
    private ConfigWatch watch(NodeSummary node) throws InterruptedException {
        ConfigWatch watch = fabric.configs().watch(node.id(), received::add);
        assertEquals(config(node), received.take());
        return watch;
    }

    /** Starts a watch, and returns once its listener is blocked in the first call. */
    private ConfigWatch blockedWatch() throws InterruptedException {
        ConfigWatch watch = fabric.configs().watch(box.id(), config -> {
            received.add(config);
            unblocked.join();
        });
        received.take();
        return watch;
    }

    /** Renames a node and waits until a separate watch has seen it. */
    private void renameAndObserve(NodeSummary node, String name) {
        submit(new RenameNode(node.id(), new NodeName(name)));
        CompletableFuture<NodeConfig> seen = new CompletableFuture<>();
        ConfigWatch watch = fabric.configs().watch(node.id(), seen::complete);
        assertEquals(name, seen.join().name().text());
        watch.close();
    }

    @Test
    void deliversOnlyChangesThatAffectTheNode() throws InterruptedException {
        joinHub();
        NodeSummary tenantNode = joinTenant("acme", "acme-1");
        watch(tenantNode);
        NodeSummary foreign = joinTenant("globex", "globex-1");
        renameAndObserve(foreign, "globex-2");
        submit(new RenameNode(tenantNode.id(), new NodeName("acme-2")));
        assertEquals("acme-2", received.take().name().text());
    }

    @Test
    void deliversNewSignatureAfterKeyRotation() throws InterruptedException {
        watch(box);
        rotate(SigningKeyType.NETMAP);
        assertEquals(config(box), received.take());
    }

    @Test
    void deliversConcurrentChangesInOrderAndEndsWithTheLatest() throws InterruptedException {
        watch(box);
        NodeConfig previous = config(box);
        IntStream.range(0, 30).parallel().forEach(number -> join("peer-" + number));
        while (previous.peers().size() < 30) {
            NodeConfig next = received.take();
            assertTrue(previous.version().isBefore(next.version()));
            assertNotEquals(previous.peers(), next.peers());
            previous = next;
        }
    }

    @Test
    void blockedListenerDelaysNobodyAndSkipsToTheLatest() throws InterruptedException {
        blockedWatch();
        List.of("a", "b", "c").forEach(name -> renameAndObserve(box, name));
        assertEquals(List.of(), List.copyOf(received));
        unblock();
        assertEquals("c", received.take().name().text());
    }

    @Test
    void closeEndsDeliveries() throws InterruptedException {
        ConfigWatch watch = watch(box);
        watch.close();
        await(watch.ended());
        renameAndObserve(box, "renamed");
        assertEquals(List.of(), List.copyOf(received));
    }

    @Test
    void endsForUnknownNode() {
        assertRejected(
                Reason.NODE_UNKNOWN,
                "not a member",
                fabric.configs().watch(NodeId.of(7), received::add).ended());
    }

    @Test
    void endsWhenNodeIsRemoved() throws InterruptedException {
        ConfigWatch watch = watch(box);
        submit(new RemoveNode(box.id(), "returned"));
        assertRejected(Reason.NODE_UNKNOWN, "removed", watch.ended());
    }

    @Test
    void endsWhenNodeIsQuarantined() throws InterruptedException {
        ConfigWatch watch = watch(box);
        submit(new QuarantineNode(box.id(), "suspicious"));
        assertRejected(Reason.NODE_WRONG_STATE, "quarantined", watch.ended());
    }

    @Test
    void endsWhenFabricClosesEvenIfListenerIsBlocked() throws InterruptedException {
        ConfigWatch watch = blockedWatch();
        fabric.close();
        assertFails(UnavailableException.class, "closed", watch.ended());
    }

    @Test
    void endsWhenReplicaHalts() throws InterruptedException {
        ConfigWatch watch = watch(box);
        halt();
        assertFails(UnavailableException.class, "halted", watch.ended());
    }

    @Test
    void endsWithTheExceptionOfItsListener() {
        ConfigWatch watch = fabric.configs().watch(box.id(), config -> config.toWgQuick("relative"));
        assertFails(IllegalArgumentException.class, "absolute path", watch.ended());
    }
}

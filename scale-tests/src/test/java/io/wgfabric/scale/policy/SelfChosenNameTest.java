package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies with real nodes that a guest gains nothing from the name that it chooses. */
@Tag("policy")
final class SelfChosenNameTest extends NamespaceTestBase {
    private static final int PORT = 5432;

    private final NodeDriver manager = cluster.manager();

    SelfChosenNameTest() {
        super(1, "event", "time");
    }

    /** Starts a peer with a token for any name, and waits until it has either given up or reached the manager. */
    private NodeDriver tryJoin(String name) {
        NodeDriver guest = cluster.createNode(NodeRole.PEER, addHost(name));
        guest.launch(cluster.peerToken());
        await(name + " to join or give up", () -> !guest.isRunning() || guest.reaches(manager.v4()));
        return guest;
    }

    private static void assertOutput(NodeDriver node, String expected) {
        String output = node.tailOutput(10).toString();
        assertTrue(output.contains(expected), output);
    }

    @Test
    void reservedNameIsNotPublished() {
        NodeDriver guest = tryJoin("localhost");

        assertTrue(receivesNetmapUpdate(cluster.managers()));
        assertFalse(
                manager.host().readFile("/etc/hosts").contains("localhost.fabric.internal"),
                "the guest is published as localhost");
        assertOutput(guest, "the name localhost is reserved");
    }

    @Test
    void onlyTokenForTheNameGetsItsAccess() {
        Path policy = TestFileUtils.write(
                network.directory().resolve("policy.yaml"),
                "rules: [{from: ['node:laptop-2'], to: ['*'], ports: [tcp/%d]}]".formatted(PORT));
        cluster.runCliJson("policy", "set", policy.toString());

        NodeDriver guest = tryJoin("laptop-2");

        assertFalse(guest.host().isConnectionRefused(manager.v4(), PORT), "the guest has the access of laptop-2");
        assertOutput(guest, "fabric token create --role peer --name laptop-2");
        assertEquals(1, cluster.runCliJson("node", "list").size());

        NodeDriver laptop = cluster.createNode(NodeRole.PEER, addHost("new-host"));
        laptop.launch(cluster.createToken(NodeRole.PEER, 1, "--name", "laptop-2"));
        table.addRow(
                "named peer connects",
                await("laptop-2 to connect", () -> laptop.host().isConnectionRefused(manager.v4(), PORT)));
    }
}

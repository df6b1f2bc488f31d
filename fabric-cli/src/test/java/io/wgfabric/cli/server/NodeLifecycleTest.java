package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.cli.output.ErrorMessageFormatter;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.server.TestPeer;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests the CLI commands that approve, quarantine and remove a node. */
@Timeout(120)
@Tag("slow")
class NodeLifecycleTest extends ClusterTestBase {
    @BeforeEach
    void start() throws IOException {
        cluster.init("m1");
    }

    private String runCli(int expectedExit, String... arguments) {
        CapturedCliResult result = CapturedCliResult.executeIn(cluster.dataDirectory("m1"), arguments);
        assertExitCode(expectedExit, result);
        return result.out() + result.err();
    }

    private JsonNode json(String... arguments) {
        return Json.mapper().readTree(runCli(0, CapturedCliResult.concat(arguments, "-o", "json")));
    }

    @Test
    void nodeStaysPendingUntilApproved() throws Exception {
        JsonNode token = json("token", "create", "--role", "peer", "--needs-approval");
        assertTrue(token.path("needsApproval").asBoolean());
        TestPeer peer = TestPeer.join(root.resolve("web-1"), token.path("token").asString());

        ControlPlaneException pendingError = assertThrows(ControlPlaneException.class, peer::fetchNetmap);
        assertEquals("node-pending", pendingError.slug());
        assertTrue(ErrorMessageFormatter.oneLine(pendingError).endsWith("approve it with 'fabric node approve web-1'"));
        assertEquals("pending", json("node", "show", "web-1").path("status").asString());
        assertTrue(runCli(0, "status").contains("1 pending"));

        assertEquals("Approved node web-1.\n", runCli(0, "node", "approve", "web-1"));

        assertTrue(peer.restarted()
                .acceptNetmap(peer.fetchNetmap())
                .member(peer.id())
                .isPresent());
        assertTrue(runCli(1, "node", "approve", "web-1").contains("is not pending approval"));
    }

    @Test
    void timedQuarantineExpires() throws Exception {
        JsonNode token = json("token", "create", "--role", "peer");
        TestPeer peer = TestPeer.join(root.resolve("web-1"), token.path("token").asString());

        runCli(0, "node", "quarantine", "web-1", "--reason", "suspicious traffic", "--for", "2s");

        assertEquals(
                "node-quarantined",
                assertThrows(ControlPlaneException.class, peer::fetchNetmap).slug());
        await().atMost(Duration.ofSeconds(30))
                .until(() ->
                        !json("node", "show", "web-1").path("status").asString().equals("quarantined"));
        assertTrue(runCli(0, "audit").contains("end-quarantine"));
    }

    @Test
    void removedNodeIsListedWithReason() throws Exception {
        JsonNode token = json("token", "create", "--role", "peer", "--ephemeral", "--grace", "10m");
        assertEquals(600, token.path("graceSeconds").asInt());
        TestPeer.join(root.resolve("web-1"), token.path("token").asString());

        runCli(0, "node", "remove", "web-1", "--reason", "disk failure");

        assertEquals(1, json("node", "list").size());
        assertEquals(2, json("node", "list", "--all").size());
        JsonNode row = json("node", "show", "web-1");
        assertEquals("removed", row.path("status").asString());
        assertEquals("disk failure", row.path("cause").asString());
        JsonNode tokenRow = json("token", "show", token.path("id").asString());
        assertEquals("web-1", tokenRow.at("/joinedNodes/0/name").asString());
    }

    /** Tests that removing a node revokes its join token by default. A stolen machine must not be able to rejoin. */
    @Test
    void removalRevokesJoinTokenUnlessKept() throws Exception {
        JsonNode token = json("token", "create", "--role", "peer", "--uses", "5");
        String tokenText = token.path("token").asString();
        TestPeer.join(root.resolve("web-1"), tokenText);
        TestPeer.join(root.resolve("web-2"), tokenText);

        assertTrue(runCli(0, "node", "remove", "web-1", "--keep-token").startsWith("Removed node web-1.\n"));
        TestPeer.join(root.resolve("again"), tokenText);

        runCli(0, "node", "remove", "web-2", "--reason", "stolen");
        assertEquals(
                "token-revoked",
                assertThrows(ControlPlaneException.class, () -> TestPeer.join(root.resolve("web-2b"), tokenText))
                        .slug());
        assertEquals(2, json("node", "list").size());
    }

    @Test
    void tokenCreatePrintsNotBeforeTime() {
        String notBefore = "2126-03-01T09:00:00+01:00";
        String text = runCli(0, "token", "create", "--role", "peer", "--not-before", notBefore, "--needs-approval");

        assertTrue(text.contains("from 2126-03-01T08:00:00Z until "), text);
        assertTrue(text.contains("fabric node approve NODE"), text);
        assertTrue(runCli(2, "token", "create", "--role", "peer", "--not-before", "tomorrow")
                .contains("2026-03-01T08:00:00Z"));
        assertTrue(runCli(1, "token", "create", "--role", "mgmt", "--needs-approval")
                .contains("a manager token cannot require approval"));
    }

    @Test
    void firstManagerCannotHaveReservedName() {
        Exception error = assertThrows(IllegalArgumentException.class, () -> cluster.init("localhost"));

        assertTrue(String.valueOf(error.getMessage()).contains("localhost is reserved"));
    }

    @Test
    void resumedJoinKeepsItsKeysWhileNoManagerIsReachable() throws Exception {
        ManagerServer manager = cluster.init("stopped");
        String token = TestCluster.issueToken(manager, NodeRole.PEER, 1);
        manager.close();
        var store = new LocalNodeStore(cluster.dataDirectory("p1"));
        // The cluster may have admitted this attempt, whose response was lost.
        var unused = store.beginJoin(
                Bytes.sha256(token.getBytes(StandardCharsets.UTF_8)).hex());
        NodePublicKeys keys = store.publicKeys();

        assertThrows(ControlPlaneException.class, () -> TestCluster.joinAsPeer(store, "p1", token));

        assertEquals(keys, store.publicKeys());
    }
}

package io.wgfabric.cli.keys;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SigningKeyCommandTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private CapturedCliResult run(String... arguments) {
        return CapturedCliResult.executeIn(root.resolve("m1"), arguments);
    }

    private String row(String key) {
        return run("key", "list")
                .out()
                .lines()
                .filter(line -> line.startsWith(key))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void retiringCaRequiresYesWhileNodesHaveOldCertificates() throws Exception {
        ManagerServer manager = cluster.init("m1");
        TestCluster.joinAsPeer(
                new LocalNodeStore(root.resolve("p1")), "p1", TestCluster.issueToken(manager, NodeRole.PEER, 1));
        assertTrue(run("key", "list").out().lines().findFirst().orElseThrow().matches("KEY +STATE .* OUTDATED NODES"));

        assertExitCode(0, run("key", "rotate", "ca"));
        CapturedCliResult concurrentRotation = run("key", "rotate", "netmap");
        assertExitCode(1, concurrentRotation);
        assertTrue(
                concurrentRotation.err().contains("CA and the netmap signing key cannot be rotated"),
                concurrentRotation.err());
        // The manager switches to the new CA automatically; the peer does not, because it has no agent.
        await().atMost(TIMEOUT).until(() -> row("ca").matches("ca +retiring +2 +1 +2 .* 1"));
        CapturedCliResult unconfirmed = run("key", "retire", "ca");
        assertExitCode(1, unconfirmed);
        String warning = ": retiring the old CA may lock out 1 node(s); wait until they renew their certificates";
        assertTrue(unconfirmed.err().contains(warning), unconfirmed.err());
        assertTrue(row("ca").contains("retiring"));

        CapturedCliResult retired = run("key", "retire", "ca", "--yes");
        assertExitCode(0, retired);
        await().atMost(TIMEOUT).until(() -> row("ca").matches("ca +stable +2 +2 +2 .* 1"));
        assertTrue(row("token").matches("token +stable .* -"));
    }
}

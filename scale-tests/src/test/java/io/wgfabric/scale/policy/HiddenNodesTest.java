package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies with real agents that the nodes of a team connect directly, and that a policy hides nodes without disturbing others. */
@Tag("policy")
final class HiddenNodesTest extends NamespaceTestBase {
    private static final String TEAM_RULE = "{from: ['tag:team:a'], to: ['tag:team:a']}";

    HiddenNodesTest() {
        super(1);
    }

    @Test
    void policyHidesAndRevealsPeersWithoutInterruptingATeam() {
        NodeDriver guest = addPeer("guest");
        NodeDriver colleague = addPeer("colleague");
        NodeDriver payroll = addPeer("payroll");
        List.of(guest, colleague).forEach(node -> cluster.runCliJson("node", "tag", node.name(), "+team:a"));
        guest.host().awaitPing(payroll.v4());
        guest.host().awaitPing(colleague.v4());

        try (ContinuousPing pings = guest.startPing(colleague.v4(), Duration.ofMillis(10))) {
            pings.awaitReplies(10);
            setPolicy(TEAM_RULE);
            assertHidden(guest, payroll);
            assertHidden(payroll, guest);
            assertTrue(guest.isDirect(colleague));

            setPolicy(TEAM_RULE, "{from: ['tag:team:a'], to: [%s], ports: [tcp/443]}".formatted(payroll.v4()));
            guest.host().awaitPing(payroll.v4());
            assertTrue(knowledgeOf(guest).contains(payroll.name()));
            assertEquals(2, resolve(guest, payroll).lines().count());

            setPolicy(TEAM_RULE);
            assertHidden(guest, payroll);
            assertEquals(0, pings.stop().lost());
        }
    }

    private void assertHidden(NodeDriver observer, NodeDriver hidden) {
        String knowledge = knowledgeOf(observer);
        Stream.concat(
                        Stream.of(
                                hidden.name(),
                                cluster.runCliJson("node", "show", hidden.name())
                                        .path("id")
                                        .asString(),
                                hidden.v4().toString()),
                        cluster.publicKeys(hidden).stream())
                .forEach(detail -> assertFalse(knowledge.contains(detail), () -> detail + " in " + knowledge));
        assertEquals("", resolve(observer, hidden));
        assertFalse(observer.reaches(hidden.v4()));
    }

    /** Returns the answers of a node's DNS server for the name and for the address of another node. */
    private static String resolve(NodeDriver observer, NodeDriver target) {
        return observer.host()
                .sh(
                        "dig +short -p$1 @$2 $3.fabric.internal -x $4",
                        ClusterServices.DNS_PORT,
                        observer.v4(),
                        target.name(),
                        target.v4());
    }

    /** Returns a node's data files, decoded netmap, host names, WireGuard peers and status. */
    private static String knowledgeOf(NodeDriver node) {
        String stored = TestFileUtils.read(node.host().dataDirectory().resolve("netmap.jws"), 0);
        String payload = new String(Base64.getUrlDecoder().decode(stored.split("\\.", -1)[1]), StandardCharsets.UTF_8);
        return payload
                + node.host()
                        .sh("grep -rhI . $1 /etc/hosts; wg show", node.host().dataDirectory())
                + node.runCli("peer", "status");
    }
}

package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that an unprivileged user on a node cannot keep a removal, a policy or a key rotation from taking effect. */
@Tag("policy")
final class HostileLocalUserTest extends NamespaceTestBase {
    private static final int PORT = 5432;

    /** Binds a range of UDP ports. If the agent has one, it takes that port on many other loopback addresses. */
    private static final String HOLD_PORTS = """
            use IO::Socket::INET;
            sub hold { my $s = IO::Socket::INET->new(Proto => 'udp', LocalAddr => $_[0], LocalPort => $_[1]); push @held, $s; $s }
            for $port ($ARGV[0] .. $ARGV[1]) { hold('0.0.0.0', $port) or map { hold("127.81.0.$_", $port) } 1 .. 20 }
            print STDERR "holding";
            sleep 600
            """;

    private final NodeDriver db = addPeer("db");
    private final NodeDriver web = addPeer("web");

    HostileLocalUserTest() {
        super(1);
        // Otherwise, the sender would enforce the policy in place of db.
        ignorePolicy(web);
    }

    private Process holdPorts(int first, int last) {
        Path log = db.host().disk().resolve("hold-" + first);
        // Each process stays below the usual limit of 1,024 open files.
        Process holder = db.host()
                .spawn(
                        Map.of(),
                        log,
                        List.of(
                                "setpriv",
                                "--reuid",
                                "nobody",
                                "perl",
                                "-e",
                                HOLD_PORTS,
                                Integer.toString(first),
                                Integer.toString(last)));
        await("the user to hold the ports", () -> TestFileUtils.read(log, 0).contains("holding"));
        return holder;
    }

    private String listenersOn(int port) {
        return db.host().sh("ss -Hlunp sport $1", port);
    }

    private boolean connects(NodeDriver from) {
        return from.host().isConnectionRefused(db.v4(), PORT);
    }

    /** The laptop's agent is stopped first, as a thief would do, so that it keeps its tunnel. */
    private void assertRevocationsTakeEffect(NodeDriver laptop) {
        await("the laptop to connect", () -> connects(laptop) && laptop.isDirect(db));
        laptop.kill();
        assertTrue(connects(laptop));

        cluster.runCliJson("node", "remove", laptop.name(), "--keep-token");
        assertFalse(connects(laptop));
        assertTrue(connects(web));

        setPolicy();
        assertFalse(connects(web));
        removePolicy();
    }

    private String reconcileError() {
        return cluster.restClient().get("/v1/nodes/db").path("reconcileError").asString("");
    }

    @Order(1)
    @Test
    void holdingTheAgentsPortsBlocksNothing() {
        NodeDriver laptop = addPeer("laptop-1");
        laptop.host().awaitPing(db.v4());
        for (int first = 61_000; first < 65_000; first += 800) {
            holdPorts(first, first + 799);
        }
        // For as long as this node is a member, db needs another port.
        addPeer("newcomer");

        assertRevocationsTakeEffect(laptop);
        assertEquals("", reconcileError());
    }

    @Order(2)
    @Test
    void holdingTheSparePortDoesNotStallKeyRotation() {
        int spare = cluster.restClient()
                .get("/v1/nodes/db")
                .requiredAt("/endpoints/sparePort")
                .asInt();
        await(
                "the agent to reserve the port",
                () -> listenersOn(spare).contains("pid=" + db.machine().pid() + ","));

        db.kill();
        await("the port to be free", () -> listenersOn(spare).isBlank());
        holdPorts(spare, spare);
        assertTrue(listenersOn(spare).contains("perl"));
        cluster.restart(List.of(db));
        web.host().awaitPing(db.v4());
        ContinuousPing ping = web.startPing(db.v4());
        assertEquals(0, ping.measureDuring(() -> cluster.rotateKeys(db)).lost());
        assertEquals(
                spare,
                Integer.parseInt(web.host().sh("wg show wgf1 listen-port").strip()),
                "the other agent should release its reservation");
    }

    @Order(3)
    @Test
    void netmapThatCannotBeStoredIsEnforcedAndReported() {
        Path netmap = db.host().dataDirectory().resolve("netmap.jws");
        // The agent can neither append to an immutable file nor replace it, so every update fails as on a full disk.
        db.host().sh("chattr +i \"$1\"", netmap);
        try {
            assertRevocationsTakeEffect(addPeer("laptop-2"));
            assertTrue(reconcileError().startsWith("cannot write"), reconcileError());
            assertTrue(cluster.manager().runCli("node", "list").contains("online,degraded"));
            assertEquals(
                    1, cluster.runCliJson("status").required("degradedNodes").asInt());
            assertTrue(db.runCli("peer", "status").contains("cannot apply its configuration"));

        } finally {
            db.host().sh("chattr -i \"$1\"", netmap);
        }
        await("the agent to recover", () -> reconcileError().isEmpty());
    }

    @Order(4)
    @Test
    void rolloutListsNodeThatHasNotAppliedTheChange() {
        db.pause();
        try {
            cluster.restClient().sendWithRetry("PUT", "/v1/policy", Map.of("rules", List.of()));
            await("only db to be pending", () -> pendingNodes().equals(List.of("db")));
        } finally {
            db.unpause();
        }
        await("all nodes to confirm", () -> pendingNodes().isEmpty());
    }

    @Order(5)
    @Test
    void loopbackNeedsACredentialForMetrics() {
        assertEquals(
                "401",
                cluster.manager()
                        .host()
                        .sh("env -i curl -sk -o /dev/null -w '%{http_code}' https://127.0.0.1:7443/metrics")
                        .strip());
    }

    @Order(6)
    @Test
    void holdingTheMainPortKeepsTheTunnelDownAndIsReported() {
        removePolicy();
        web.host().awaitPing(db.v4());
        db.kill();
        db.host().sh("ip link delete wgf0");
        await("the port to be free", () -> listenersOn(51_820).isBlank());
        Process holder = holdPorts(51_820, 51_820);
        db.relaunch();

        await("the agent to name the port", () -> db.tailOutput(5).toString().contains("51820"));
        assertFalse(web.reaches(db.v4()));

        holder.destroyForcibly().onExit().join();
        db.kill();
        db.restart();
        web.host().awaitPing(db.v4());
    }

    private List<String> pendingNodes() {
        return cluster.restClient().get("/v1/rollout").required("pending").findValuesAsString("name");
    }
}

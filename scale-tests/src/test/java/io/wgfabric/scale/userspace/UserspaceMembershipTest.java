package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.scale.policy.FlowDriver.Flow;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that a userspace peer uses routes and DNS, and handles faults, like any other node. Requires dnsmasq. */
@Tag("userspace")
final class UserspaceMembershipTest extends ThreePeerTestBase {
    private static final String SUBNETS = "10.3.1.0/24,fd00:3::/64";
    private static final Duration INTERVAL = Duration.ofMillis(20);

    private final NamespaceTestHost printer = network.addBehind(agent.host(), "printer", "10.3.1.2");

    private static void serveName(NamespaceTestHost server, String name, Address address) {
        server.sh("dnsmasq -R -h -u root -x /run/dnsmasq.pid --local=/#/ --host-record=$1,$2", name, address);
    }

    @Order(1)
    @Test
    void doctorChecksPairsWithUserspacePeers() {
        for (NodeDriver other : others(app1)) {
            String report = cluster.manager().runCli("doctor", app1, other).replaceAll("\\s+", " ");
            assertTrue(
                    report.contains(app1 + " reaches " + other) && report.contains(other + " reaches " + app1), report);
        }
    }

    @Order(2)
    @Test
    void usesApprovedSubnetRoute() {
        Address v6 = Address.parse("fd00:3::2");
        network.addAddress(printer, v6);
        agent.machine().awaitPing(v6);
        assertEquals("unroutable", request(app1, "tcp", printer.address(), 631));
        advertiseAndApprove(agent, SUBNETS);
        awaitReachable(app1, printer.address());
        List<Flow> opened = open(app1, printer, List.of(printer.address(), v6), 631);
        assertExchange(opened);
        rotations.rotate(List.of(app1, agent));
        assertExchange(opened);
    }

    @Order(3)
    @Test
    void resolvesSplitDnsThroughSubnetRoute() {
        serveName(printer, "printer.corp.example", printer.address());
        change("dns", "upstream", "corp.example", printer.address().toString());
        awaitReachable(app1, "printer.corp.example");
        assertEquals("unknown", request(app1, "resolve", "missing.corp.example"));
    }

    @Order(4)
    @Test
    void usesExitNodeForTrafficAndDns() {
        // Only the exit node has a route to this host, and knows its name.
        NamespaceTestHost website = network.addBehind(agent.host(), "website", "192.0.2.77");
        serveName(website, "www.example.org", website.address());
        agent.host().sh("echo nameserver $1 >/etc/resolv.conf", website.address());
        agent.runCli("peer", "advertise-routes", SUBNETS + ",0.0.0.0/0");
        change("node", "routes", agent.name(), "--approve", SUBNETS + ",0.0.0.0/0");
        assertEquals("unroutable", request(app1, "tcp", website.address(), 80));

        assertEquals("ok", request(app1, "exit-node", agent));
        awaitReachable(app1, website.address());
        awaitReachable(app1, "www.example.org");
        List<Flow> opened = open(app1, website, List.of(website.address()), 80);
        assertExchange(opened);
        rotations.rotate(List.of(app1, agent));
        assertExchange(opened);

        assertEquals("ok", request(app1, "exit-node", "off"));
        awaitResult("unroutable", app1, "tcp", website.address(), 80);
    }

    @Order(5)
    @Test
    void quarantineIsolatesPeerUntilRelease() {
        List<Flow> all = new ArrayList<>(openAll(80));
        assertExchange(all);
        cluster.runCliJson("node", "quarantine", "--no-wait", app1.name(), "--reason", "suspicious traffic");
        awaitResult("unroutable", app1, "tcp", agent.v4(), 80);
        all.addAll(openAll(80));
        assertExchange(all.stream()
                .filter(flow -> flow.client() != app1.host() && flow.server() != app1.host())
                .toList());
        flows.closeFlows();

        change("node", "release", app1.name());
        awaitConnected(pairs);
        assertExchange(openAll(80));
    }

    @Order(6)
    @Test
    void recoversFromKilledHelperWhileOnlyRemoteNodeSends() {
        assertRecovers("direct", PathPhase.DIRECT);
        network.backbone().nft(BLOCK_DIRECT_PATHS);
        try {
            assertRecovers("relayed", PathPhase.RELAYED);
        } finally {
            network.backbone().nft("flush ruleset");
        }
    }

    private void assertRecovers(String scenario, PathPhase path) {
        for (NodeDriver application : others(agent)) {
            ContinuousPing traffic = agent.startPing(application.v4(), INTERVAL);
            awaitPath(new NodePair(agent, application), path);
            traffic.awaitReplies(10);
            ProcessHandle helper = helperOf(application);
            helper.destroyForcibly();
            await("the helper to exit", () -> !helper.isAlive());
            table.addRow(
                    "helper of " + application + " killed, " + scenario,
                    agent.machine().awaitPing(application.v4()));
            traffic.stop();
            // The application's listeners predate the helper.
            assertExchange(open(agent, application.host(), application.overlayAddresses(), 80));
            flows.closeFlows();
        }
    }

    @Order(7)
    @Test
    void otherLocalUsersCannotUseThePeer() {
        assertFalse(app1.reaches(agent.v4()), "the host's own stack");
        assertTrue(canOpenHelperSocket("nobody"));
        assertFalse(canOpenHelperSocket("daemon"));
    }

    private boolean canOpenHelperSocket(String user) {
        ProcessHandle helper = helperOf(app1);
        String socket = helper.info().arguments().orElseThrow()[0] + "/socket";
        String script = "nsenter -m -t $0 setpriv --reuid $1 --regid nogroup --clear-groups test -w $2";
        return app1.run("sh", "-c", script, Long.toString(helper.pid()), user, socket)
                .ok();
    }

    @Order(8)
    @Test
    void keepsWorkingAndRestartsWithoutManagers() {
        assertLossless(
                "all managers killed",
                pairs,
                INTERVAL,
                () -> assertStreamsSurvive(() -> {
                    awaitPaths(PathPhase.DIRECT);
                    cluster.manager().host().powerOff();
                    assertExchange(openAll(80));
                }));
        flows.closeAll();

        ProcessHandle helper = helperOf(app1);
        app1.kill();
        await("the helper to exit with its JVM", () -> !app1.host().processes().contains(helper));
        app1.restart();
        others(app1).forEach(other -> awaitReachable(app1, other.name()));
        assertExchange(openAll(80));
    }
}

package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.scale.policy.FlowDriver.Flow;
import io.wgfabric.scale.policy.RecordedFlows;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares real traffic of userspace peers with {@code policy explain} and with a hand-written expectation. */
@Tag("userspace")
final class UserspacePolicyTest extends ThreePeerTestBase {
    private static final int[] PORTS = {80, 5432};

    /** The connections that {@link #setMixedPolicy} allows. An address selects its node in both families. */
    private static final Set<String> ALLOWED = Set.of(
            "agent app1 tcp/80",
            "agent app2 udp/5432",
            "app1 agent udp/80",
            "app1 agent udp/5432",
            "app1 app2 tcp/5432",
            "app1 app2 udp/5432",
            "app2 agent tcp/80",
            "app2 app1 udp/80");

    private boolean hasHub;

    UserspacePolicyTest() {
        peers.forEach(peer -> cluster.runCliJson("node", "tag", peer.name(), "+" + peer));
        change("mesh", "set", "--flow-logs", "on");
        // The userspace peers must enforce the policy alone, as clients and as servers.
        ignorePolicy(agent);
        awaitConnected(pairs);
    }

    private static String rule(Object from, Object to, String ports) {
        return "{from: ['%s'], to: ['%s'], ports: [%s]}".formatted(from, to, ports);
    }

    private void setMixedPolicy() {
        setPolicy(
                rule("tag:agent", "tag:app1", "tcp/80-81, udp/81"),
                rule("role:peer", "tag:app2", "udp/5000-6000"),
                rule("tag:app1", "tag:agent", "udp"),
                rule("tag:app1", "tag:app2", "tcp/5432"),
                rule("tag:app2", "tag:agent", "tcp/1-1024"),
                rule(app2.v6(), "tag:app1", "udp/80, tcp/81"));
    }

    private boolean mixedPolicyAllows(Flow flow) {
        return ALLOWED.contains(flow.client() + " " + flow.server() + " " + flow.port());
    }

    @Order(1)
    @Test
    void enforcesPolicyOnDirectPaths() {
        assertEnforced("direct", this::setMixedPolicy, this::mixedPolicyAllows);
        awaitPaths(PathPhase.DIRECT);
        assertPings("direct", (from, to) -> true);
    }

    @Order(2)
    @Test
    void deniedPortIsSilentAndAllowedClosedPortRefuses() {
        for (Address address : app1.overlayAddresses()) {
            for (String protocol : List.of("tcp", "udp")) {
                awaitResult("refused", agent, protocol, address, 81);
                assertEquals("silent", request(agent, protocol, address, 82));
            }
            assertEquals("silent", request(agent, "tcp", address, 5432), "a port with a listener");
        }
        assertEquals("unroutable", request(app2, "tcp", app1.v4(), 82));
        awaitResult("refused", app2, "tcp", app1.v4(), 81);
    }

    @Order(3)
    @Test
    void removingRuleCutsEstablishedFlows() {
        String remaining = rule("role:peer", "role:peer", "tcp/80, udp/80");
        setPolicy(remaining, rule("role:peer", "role:peer", "tcp/5432, udp/5432"));
        assertEnforced(
                "rule removed", () -> setPolicy(remaining), flow -> flow.port().first() == 80);
    }

    @Order(4)
    @Test
    void enforcesPolicyThroughRelay() {
        removePolicy();
        network.backbone().nft(BLOCK_DIRECT_PATHS);
        assertEnforced("relayed", this::setMixedPolicy, this::mixedPolicyAllows);
        awaitPaths(PathPhase.RELAYED);
        assertPings("relayed", (from, to) -> true);
    }

    @Order(5)
    @Test
    void enforcesPolicyAndResolvesSpokesThroughHub() {
        removePolicy();
        change("mesh", "set", "--topology", "hub");
        hasHub = true;
        assertEnforced("hub-and-spoke", this::setMixedPolicy, this::mixedPolicyAllows);
        assertPings("hub-and-spoke", (from, to) -> true);
        others(app1).forEach(spoke -> awaitResult(spoke.overlayAddresses().toString(), app1, "resolve", spoke));
    }

    @Order(6)
    @Test
    void teamsCanNeitherReachNorResolveEachOther() {
        setPolicy("{from: ['tag:team:a'], to: ['tag:team:a']}", "{from: ['tag:team:b'], to: ['tag:team:b']}");
        peers.forEach(peer -> cluster.runCliJson("node", "tag", peer.name(), "+team:a"));
        awaitReachable(app1, app2.name());
        assertEnforced(
                "teams",
                () -> change("node", "tag", app2.name(), "-team:a", "+team:b"),
                flow -> flow.client() != app2.host() && flow.server() != app2.host());
        assertPings("teams", (from, to) -> from != app2 && to != app2);
        awaitReachable(app1, agent.name());
        awaitResult("unknown", app1, "resolve", app2);
        awaitResult("unknown", app2, "resolve", agent);
        cluster.manager().machine().awaitPing(app2.v4());
    }

    @Order(7)
    @Test
    void enforcesSelectorsOfOwnersAndServices() {
        List.of("ann", "ben").forEach(user -> cluster.runCliJson("token", "create", "--role", "peer", "--owner", user));
        cluster.runCliJson("service", "set", "files", "--tag", app2.name());
        Runnable restriction = () ->
                setPolicy(rule("user:*", "self", "tcp/5432, udp/5432"), rule("user:*", "service:files", "tcp/80"));
        for (String topology : List.of("hub", "mesh")) {
            flows.closeFlows();
            removePolicy();
            change("mesh", "set", "--topology", topology);
            hasHub = topology.equals("hub");
            // Each time, a different pair has the same owner.
            NodeDriver partner = hasHub ? app2 : agent;
            peers.forEach(
                    peer -> change("node", "set-owner", peer.name(), peer == app1 || peer == partner ? "ann" : "ben"));
            awaitConnected(pairs);
            Set<NamespaceTestHost> own = Set.of(app1.host(), partner.host());
            assertEnforced(
                    "owners and services, " + topology,
                    restriction,
                    flow -> flow.port().first() == 5432
                            ? own.contains(flow.client()) && own.contains(flow.server())
                            : flow.server() == app2.host() && flow.port().protocol() == PortRange.Protocol.TCP);
        }
    }

    /** Checks a restriction on flows that were established before it, and on new ones. */
    private void assertEnforced(String scenario, Runnable restriction, Predicate<Flow> isAllowed) {
        List<Flow> all = new ArrayList<>(openAll(PORTS));
        assertExchange(all);
        restriction.run();
        all.forEach(flow ->
                assertEquals(isAllowed.test(flow), explain(flow.from(), flow.to(), flow.port()), flow.toString()));
        // The server sends first, so that no denied packet of the client can be what closes the flow.
        flows.push(all.stream().filter(isAllowed).toList());
        var recorded = new RecordedFlows(cluster);
        all.addAll(openAll(PORTS));
        List<Flow> allowed = all.stream().filter(isAllowed).toList();
        assertExchange(allowed);
        for (Flow flow : all) {
            // Only the compromised agent sends denied packets, which a hub stops before they reach their server.
            boolean reachesServer = isAllowed.test(flow) || (flow.client() == agent.host() && !hasHub);
            recorded.expect(
                    flow.from(),
                    flow,
                    isAllowed.test(flow),
                    reachesServer ? List.of(flow.client(), flow.server()) : List.of(flow.client()));
        }
        recorded.assertMatches(Set.of(agent.name()));
        table.addRow(scenario, all.size() + " flows, " + allowed.size() + " allowed");
    }

    private void assertPings(String scenario, BiPredicate<NodeDriver, NodeDriver> isAllowed) {
        int count = 0;
        for (NodeDriver from : peers) {
            for (NodeDriver to : others(from)) {
                assertPing(from, from.v4(), to.v4(), isAllowed.test(from, to));
                assertPing(from, from.v6(), to.v6(), isAllowed.test(from, to));
                count += 2;
            }
        }
        table.addRow(scenario, count + " pings");
    }

    /** An application cannot send ICMP, so a userspace peer pings the TCP echo port. */
    private void assertPing(NodeDriver node, Address from, Address to, boolean isAllowed) {
        String name = "a ping from " + node + " to " + to;
        assertEquals(isAllowed, explain(from, to, node == agent ? "icmp" : "tcp/" + ClusterServices.ECHO_PORT), name);
        BooleanSupplier isAnswered = () -> node == agent
                ? node.reaches(to)
                : request(node, "tcp", to, ClusterServices.ECHO_PORT).equals("refused");
        assertEquals(isAllowed, Await.poll(isAllowed ? TIMEOUT : Duration.ZERO, isAnswered), name);
    }

    private boolean explain(Address from, Address to, Object port) {
        return policyAllows("/v1/policy/explain?from=%s&to=%s&port=%s".formatted(from, to, port));
    }
}

package io.wgfabric.manager.internal.configs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.dns.DnsCommands.ChangeDns;
import io.wgfabric.core.internal.dns.DnsCommands.SetDnsUpstream;
import io.wgfabric.core.internal.identity.IdentityCommands.SetUserGroups;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.manager.internal.policy.ConnectionExplainer;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.SubnetRouteFilter;
import io.wgfabric.protocol.internal.peering.RoutePlan;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a node learns of exactly the nodes to which the access policy connects it. */
class ScopedNetmapTest extends ManagerTestBase {
    private static final int NODES = 12;

    /** Also the names of the users and their groups, which must not be confused with each other. */
    private static final List<String> TAGS = List.of("a", "b", "c", "d");

    /** Node N routes the Nth of these. The policy can name a host in each, and its last one makes an exit node. */
    private static final List<String> ROUTES = List.of("192.168.1.0/24", "192.168.2.0/24", "0.0.0.0/0");

    private static final List<String> ROUTED_HOSTS = List.of("192.168.1.9", "192.168.2.9", "internet");

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void netmapsAgreeWithExplainUnderRandomChanges(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < NODES; i++) {
            var token = CreateTokenRequest.builder();
            manager.addPeer(NodeId.of(i), (i % 3 == 0 ? token : token.owner(TAGS.get(i % TAGS.size()))).build());
            manager.submit(new ApproveNode(NodeId.of(i)));
        }
        for (int i = 0; i < ROUTES.size(); i++) {
            List<Prefix> routes = List.of(Prefix.parse(ROUTES.get(i)));
            manager.submit(new AdvertiseRoutes(NodeId.of(i), routes));
            manager.submit(new ApproveRoutes(NodeId.of(i), routes));
        }
        for (int step = 0; step < 80; step++) {
            manager.submit(step % 4 == 0 ? randomPolicy(random) : randomLabels(random));
            var explainer = new ConnectionExplainer(manager.view(), manager.context.presence());
            // Skipping nodes leaves cached netmaps of different ages.
            random.ints(NODES / 2, 0, NODES).forEach(node -> checkNetmap(explainer, node));
        }
    }

    private void checkNetmap(ConnectionExplainer explainer, int node) {
        Netmap netmap = netmapOf(NodeId.of(node)).netmap();
        Netmap complete = Netmap.of(manager.view()).orElseThrow();
        Set<NodeId> expected = new TreeSet<>(Set.of(manager.context.self(), NodeId.of(node)));
        IntStream.range(0, NODES)
                .filter(other -> reaches(explainer, node, other) || reaches(explainer, other, node))
                .forEach(other -> expected.add(NodeId.of(other)));
        String context = "node " + node + " under " + complete.rules();

        assertEquals(
                complete.filterMembers(member -> expected.contains(member.id())).members(), netmap.members(), context);
        String json = Json.mapper().writeValueAsString(netmap);
        complete.members()
                .forEach(member -> assertEquals(
                        expected.contains(member.id()),
                        json.contains(member.name().text()),
                        context));
        // The complete policy also gives an exit node rules for private ranges, to which it never forwards.
        if (node != ROUTES.size() - 1) {
            Netmap.Member self = netmap.member(NodeId.of(node)).orElseThrow();
            assertEquals(complete.filterRulesFor(self), netmap.filterRulesFor(self), context);
        }
    }

    private static boolean reaches(ConnectionExplainer explainer, int from, int to) {
        return partiesOf(from)
                .anyMatch(source -> partiesOf(to)
                        .anyMatch(target -> explainer
                                        .explain(source, target, PortRange.parse("tcp/80"))
                                        .rule()
                                != null));
    }

    private static Stream<String> partiesOf(int node) {
        return Stream.concat(
                Stream.of(NodeId.of(node).text()),
                ROUTED_HOSTS.stream().skip(node).limit(1));
    }

    private static Command randomLabels(Random random) {
        SortedSet<String> names =
                TAGS.stream().filter(tag -> random.nextInt(3) == 0).collect(Collectors.toCollection(TreeSet::new));
        return random.nextInt(3) == 0
                ? new SetUserGroups(User.idOf("", randomName(random)), names)
                : new TagNode(NodeId.of(random.nextInt(NODES)), names);
    }

    private static String randomName(Random random) {
        return TAGS.get(random.nextInt(TAGS.size()));
    }

    private Command randomPolicy(Random random) {
        List<AccessRule> rules = Stream.generate(
                        () -> new AccessRule(randomSelectors(random, 2), randomSelectors(random, 3), null))
                .limit(1 + random.nextInt(4))
                .toList();
        return new SetPolicy(new AccessPolicy(new TreeMap<>(), rules, List.of()));
    }

    private List<PolicySelector> randomSelectors(Random random, int routedHosts) {
        return random.ints(1 + random.nextInt(2), 0, NODES)
                .mapToObj(node -> manager.view().node(NodeId.of(node)).orElseThrow())
                .map(node -> switch (random.nextInt(16)) {
                    case 0 -> random.nextBoolean() ? "*" : "role:peer";
                    case 1, 2 -> "node:" + node.name();
                    case 3 -> random.nextBoolean() ? node.addresses().get(0).toString() : rangeOf(node);
                    case 4, 5, 6 -> ROUTED_HOSTS.get(random.nextInt(routedHosts));
                    case 7, 8 -> "user:" + randomName(random);
                    case 9, 10, 11 -> "group:" + randomName(random);
                    default -> "tag:" + randomName(random);
                })
                .map(PolicySelector::parse)
                .toList();
    }

    /** Returns the range of four addresses that contains the node's. */
    private static String rangeOf(Node node) {
        String address = node.addresses().get(0).toString();
        int lastByte = address.lastIndexOf('.') + 1;
        return address.substring(0, lastByte) + (Integer.parseInt(address.substring(lastByte)) & ~3) + "/30";
    }

    @Test
    void changeIsSignedOnlyForTheAudiencesThatSeeIt() {
        setPolicy("tag:a", "tag:a", "tag:b", "tag:b");
        for (int i = 0; i < NODES; i++) {
            manager.addPeer(NodeId.of(i));
            tag(NodeId.of(i), TAGS.get(i % 2));
        }
        PublishedNetmap unaffected = netmapOf(NodeId.of(1));
        assertSame(netmapOf(NodeId.of(0)), netmapOf(NodeId.of(2)));

        manager.submit(new RenameNode(NodeId.of(0), new NodeName("renamed")));

        assertEquals(
                "renamed",
                netmapOf(NodeId.of(2))
                        .netmap()
                        .member(NodeId.of(0))
                        .orElseThrow()
                        .name()
                        .text());
        assertSame(netmapOf(NodeId.of(0)), netmapOf(NodeId.of(2)));
        assertSame(unaffected, netmapOf(NodeId.of(3)));
    }

    @Test
    void tunnelReportsListHiddenNodes() throws Exception {
        setPolicy("tag:web", "tag:db");
        NodeId left = manager.join("left").id();
        NodeId right = manager.join("right").id();

        Set<String> pairs = new TreeSet<>();
        for (var item : get("/v1/mesh/tunnels").path("items")) {
            item.path("hidden").forEach(other -> pairs.add(item.path("node").asString() + " " + other.asString()));
        }

        assertEquals(Set.of(left + " " + right, right + " " + left), pairs);
    }

    @Test
    void guestLearnsNothingAboutAHiddenNode() throws Exception {
        setPolicy("tag:guest", "tag:guest");
        NodeId secret = manager.join("payroll").id();
        manager.submit(new ApproveNode(secret));
        Node hidden = manager.view().node(secret).orElseThrow();
        String address = hidden.addresses().get(0).toString();
        // The shared netmap has listed the node before the guest joins.
        tag(secret, "guest");
        assertTrue(netmapOf(secret).isShared());
        tag(secret, "server");
        manager.submit(new ChangeDns(
                null,
                List.of(
                        new DnsRecord(new NodeName("alias"), "payroll"),
                        new DnsRecord(new NodeName("direct"), address),
                        new DnsRecord(new NodeName("service"), "0 0 443 payroll"),
                        new DnsRecord(new NodeName("printer"), "192.168.1.9")),
                List.of()));
        var guest = manager.join(
                "guest",
                NodeRole.PEER,
                manager.issueToken(CreateTokenRequest.builder().tags("guest").build())
                        .text());
        TestRestClient client = manager.clientFor(guest);
        manager.context
                .presence()
                .recordHeartbeat(
                        secret,
                        Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                                .build());
        client.send(
                "POST",
                "/v1/heartbeat",
                Heartbeat.builder(1, Revision.ZERO, Revision.ZERO, "1", "test")
                        .tunnels(List.of(TunnelStatus.unreachable(secret)))
                        .build());

        SignedNetmap stored = Objects.requireNonNull(guest.joinResponse().signedNetmap());
        StringBuilder seen = new StringBuilder(payload(stored.base())
                + stored.deltas()
                + payload(client.send("GET", "/v1/netmap").body()));
        for (String path :
                List.of("status", "nodes", "dns", "policy", "callers/" + address, "nodes/" + guest.id() + "/tunnels")) {
            seen.append(client.send("GET", "/v1/" + path).body());
        }

        var probe = manager.operatorClient().send("POST", "/v1/nodes/guest/probe", Map.of("peer", "payroll"));
        assertEquals("{\"reachable\":false}", probe.body(), "the manager should answer without asking the guest");
        assertTrue(seen.indexOf("printer") >= 0, seen::toString);
        for (Object detail :
                List.of(secret, hidden.name(), address, hidden.keys().main())) {
            assertEquals(-1, seen.indexOf(detail.toString()), () -> detail + " in " + seen);
        }
    }

    private static String payload(String jws) {
        return new String(Base64.getUrlDecoder().decode(jws.split("\\.", -1)[1]), StandardCharsets.UTF_8);
    }

    private PublishedNetmap netmapOf(NodeId node) {
        return manager.context
                .netmaps()
                .at(manager.view(), node, StateVersion.NONE)
                .orElseThrow();
    }

    private void tag(NodeId node, String tag) {
        manager.submit(new TagNode(node, new TreeSet<>(Set.of(tag))));
    }

    /** Sets one rule for each pair of a source and a destination. */
    private void setPolicy(String... selectors) {
        List<AccessRule> rules = IntStream.range(0, selectors.length / 2)
                .mapToObj(i -> new AccessRule(
                        List.of(PolicySelector.parse(selectors[2 * i])),
                        List.of(PolicySelector.parse(selectors[2 * i + 1])),
                        null))
                .toList();
        manager.submit(new SetPolicy(new AccessPolicy(new TreeMap<>(), rules, List.of())));
    }

    @Test
    void nodeThatEntersAnUnchangedAudienceGetsALaterRevision() {
        NodeId staying = NodeId.of(0);
        NodeId moving = NodeId.of(1);
        for (NodeId node : List.of(staying, moving)) {
            manager.addPeer(node);
            tag(node, "a");
        }
        String address =
                manager.view().node(moving).orElseThrow().addresses().get(0).toString();
        setPolicy("tag:a", "tag:a", "role:manager", address);
        StateVersion before = netmapOf(moving).stateVersion();
        assertEquals(before, netmapOf(staying).stateVersion());

        setPolicy("tag:a", "tag:a");

        assertTrue(before.isBefore(netmapOf(moving).stateVersion()));
    }

    @Test
    void routeToAnUpstreamDnsServerDoesNotRevealItsRouter() {
        NodeId router = NodeId.of(0);
        NodeId guest = NodeId.of(1);
        List.of(router, guest).forEach(manager::addPeer);
        setPolicy("tag:a", "tag:a");
        manager.submit(new SetDnsUpstream(new DnsUpstream("corp.example", List.of(Endpoint.parse("192.168.1.53:53")))));
        assertNull(netmapOf(guest).netmap().hiddenRoutes());

        List<Prefix> routes = ROUTES.stream().map(Prefix::parse).toList();
        manager.submit(new AdvertiseRoutes(router, routes));
        manager.submit(new ApproveRoutes(router, routes));

        Netmap netmap = netmapOf(guest).netmap();
        assertEquals(Optional.empty(), netmap.member(router));
        assertEquals(
                List.of(netmap.pools().get(0), routes.get(0)),
                new RoutePlan(netmap, netmap.member(guest).orElseThrow(), null, List.of(), null).routedPrefixes());
    }

    @Test
    void spokeDoesNotTreatPublicSubnetOfVisibleRouterAsInternet() {
        NodeId router = NodeId.of(0);
        NodeId guest = NodeId.of(1);
        List.of(router, guest).forEach(manager::addPeer);
        List<Prefix> routes = Stream.of("203.0.113.0/24", "192.168.1.0/24", "0.0.0.0/0")
                .map(Prefix::parse)
                .toList();
        manager.submit(new AdvertiseRoutes(router, routes));
        manager.submit(new ApproveRoutes(router, routes));
        manager.submit(new SetMeshSettings(MeshSettings.DEFAULT.withTopology(Topology.HUB)));

        setPolicy("role:peer", "internet");
        Netmap netmap = netmapOf(guest).netmap();
        assertNotNull(netmap.spoke());
        assertEquals(
                routes.subList(0, 1),
                SubnetRouteFilter.unusableRoutes(netmap, netmap.member(guest).orElseThrow()));
        assertNull(netmapOf(router).netmap().hiddenRoutes());

        setPolicy("role:peer", "internet", "role:peer", "203.0.113.9");
        assertNull(netmapOf(guest).netmap().hiddenRoutes());
    }
}

package io.wgfabric.core.internal.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.dns.DnsCommands.ChangeDns;
import io.wgfabric.core.internal.identity.IdentityCommands.SetNodeOwner;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.nodes.NodeResolver;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.services.ServiceCommands.RemoveService;
import io.wgfabric.core.internal.services.ServiceCommands.SetNodeServices;
import io.wgfabric.core.internal.services.ServiceCommands.SetService;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.protocol.internal.access.FilterRule;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapFactory;
import io.wgfabric.protocol.internal.netmap.NetmapFactory.Audience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.pcollections.TreePSet;

/** Tests the netmaps and packet filters that {@code self}, {@code user:*} and {@code service:NAME} result in. */
final class OwnerAndServiceSelectorTest {
    private static final NodeName ORDERS = new NodeName("orders");
    private static final List<String> SOURCES = List.of("*", "user:*", "user:ann", "tag:red", "service:orders");
    private static final List<String> TARGETS =
            List.of("self", "self", "user:*", "user:ben", "tag:red", "service:orders");
    private static final List<PortRange> PORTS = List.of(PortRange.parse("tcp/22"), PortRange.parse("tcp/443"));

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/16");
    private long lastId = 1;

    private record Rule(String from, String to, PortRange port) {}

    @BeforeEach
    void addManager() {
        machine.joinManager(machine.token(1, NodeRole.MGMT, 1), 1).orThrow();
    }

    @ParameterizedTest
    @EnumSource(Topology.class)
    @Tag("extended")
    void everyNetmapAgreesWithTheModel(Topology topology) {
        machine.commit(new SetMeshSettings(MeshSettings.DEFAULT.withTopology(topology)));
        for (String owner : new String[] {"ann", "ben", null}) {
            join(owner);
            join(owner, "red");
            join(owner, "blue");
        }
        var random = new Random(54);
        var factory = new NetmapFactory(view());
        Map<NodeId, Netmap> netmaps = new HashMap<>();
        List<Rule> rules = setRandomRules(random);

        for (int round = 0; round < 300; round++) {
            StateVersion before = factory.stateVersion();
            switch (random.nextInt(3)) {
                case 0 -> rules = setRandomRules(random);
                case 1 -> machine.commit(new SetService(ORDERS, pick(random, List.of("red", "blue"))));
                default ->
                    machine.commit(new SetNodeOwner(
                            NodeId.of(2L + random.nextInt(9)),
                            random.nextInt(3) == 0 ? null : pick(random, List.of("ann", "ben"))));
            }
            factory.advance(view());
            for (Node node : view().nodes()) {
                Audience audience = factory.audienceOf(node.id()).orElseThrow();
                Netmap netmap = factory.netmap(audience);
                Netmap previous = netmaps.put(node.id(), netmap);
                assertEquals(new NetmapFactory(view()).netmap(audience), netmap);
                assertTrue(
                        previous == null || factory.mayHaveChanged(audience, before) || previous.contentEquals(netmap));
                check(node, netmap, rules);
            }
        }
    }

    private void check(Node self, Netmap netmap, List<Rule> rules) {
        List<FilterRule> filter =
                netmap.filterRulesFor(netmap.member(self.id()).orElseThrow()).orElseThrow();
        boolean forwards = netmap.isHubAndSpoke() && self.isHub();
        for (Node other : view().nodes()) {
            if (other.equals(self)) {
                continue;
            }
            boolean isConnected = PORTS.stream()
                    .anyMatch(port -> allows(rules, self, other, port) || allows(rules, other, self, port));
            assertEquals(
                    self.isManager() || other.isManager() || (isConnected && !netmap.isHubAndSpoke()),
                    netmap.member(other.id()).isPresent(),
                    () -> self.name() + " sees " + other.name() + ": " + rules);
            for (Node to : forwards ? view().nodes() : List.of(self)) {
                for (PortRange port : to.equals(other) ? List.<PortRange>of() : PORTS) {
                    String flow =
                            other.name() + " and " + to.name() + " at " + self.name() + " on " + port + ": " + rules;
                    // WireGuard drops the packets of a node that the netmap omits, unless a hub forwards them.
                    if (isConnected
                            || netmap.isHubAndSpoke()
                            || netmap.member(other.id()).isPresent()) {
                        assertEquals(allows(rules, other, to, port), passes(filter, self, other, to, port), flow);
                        assertEquals(allows(rules, to, other, port), passes(filter, self, to, other, port), flow);
                    }
                }
            }
        }
    }

    private static boolean passes(List<FilterRule> filter, Node self, Node from, Node to, PortRange port) {
        return filter.stream()
                .filter(rule -> rule.ports() == null || port.isCoveredBy(rule.ports()))
                .filter(rule -> rule.from().stream()
                        .anyMatch(prefix -> prefix.contains(from.addresses().get(0))))
                .anyMatch(rule -> rule.to() == null
                        ? self.equals(to)
                        : rule.to().stream()
                                .anyMatch(
                                        prefix -> prefix.contains(to.addresses().get(0))));
    }

    private boolean allows(List<Rule> rules, Node from, Node to, PortRange port) {
        return rules.stream()
                .anyMatch(rule ->
                        rule.port().equals(port) && matches(rule.from(), from, from) && matches(rule.to(), to, from));
    }

    private boolean matches(String selector, Node node, Node source) {
        String serviceTag = view().cluster().orElseThrow().dns().services().get(ORDERS);
        return switch (selector) {
            case "*" -> true;
            case "self" -> node.owner() != null && ownerOf(node).equals(ownerOf(source));
            case "user:*" -> node.owner() != null;
            case "tag:red" -> node.tags().contains("red");
            case "service:orders" -> serviceTag != null && node.tags().contains(serviceTag);
            default -> selector.equals("user:" + ownerOf(node));
        };
    }

    private static String ownerOf(Node node) {
        return node.owner() == null ? "" : Objects.requireNonNull(node.owner()).name();
    }

    private List<Rule> setRandomRules(Random random) {
        List<Rule> rules = new ArrayList<>();
        AccessPolicy policy = AccessPolicy.EMPTY;
        for (int remaining = random.nextInt(4); remaining >= 0; remaining--) {
            var rule = new Rule(pick(random, SOURCES), pick(random, TARGETS), pick(random, PORTS));
            rules.add(rule);
            policy = policy.allow(rule.from(), rule.to(), rule.port().toString());
        }
        machine.commit(new SetPolicy(policy));
        return rules;
    }

    @Test
    @Tag("extended")
    void joinAmongAThousandUsersChangesOnlyTheNetmapsOfItsOwnerAndTheManagers() {
        machine.commit(TestStateMachine.allow("user:*", "self"));
        Set<NodeId> expected = new HashSet<>(Set.of(NodeId.of(1)));
        for (int user = 0; user < 1_000; user++) {
            List<NodeId> own = List.of(join("user" + user), join("user" + user));
            if (user == 500) {
                expected.addAll(own);
            }
        }
        var factory = new NetmapFactory(view());
        StateVersion before = factory.stateVersion();
        Map<NodeId, Netmap> netmaps =
                view().nodes().stream().collect(Collectors.toMap(Node::id, node -> netmap(factory, node.id())));

        NodeId joined = join("user500");
        factory.advance(view());

        netmaps.forEach((id, previous) -> {
            assertEquals(
                    expected.contains(id),
                    factory.mayHaveChanged(factory.audienceOf(id).orElseThrow(), before));
            assertEquals(expected.contains(id), !previous.contentEquals(netmap(factory, id)));
        });
        expected.add(joined);
        assertEquals(
                expected,
                netmap(factory, joined).members().stream()
                        .map(Netmap.Member::id)
                        .collect(Collectors.toSet()));
        Netmap complete = netmap(factory, NodeId.of(1));
        assertEquals(
                List.of(),
                complete.filterRulesFor(complete.member(NodeId.of(1)).orElseThrow())
                        .orElseThrow(),
                "a manager forwards nothing in a mesh, so its filter must not grow with the users");
    }

    @Test
    void netmapOmitsOwnersUnlessARuleNeedsThem() {
        NodeId laptop = join("ann");
        machine.commit(TestStateMachine.allow("*", "*"));

        assertEquals(
                null,
                netmap(new NetmapFactory(view()), laptop)
                        .member(laptop)
                        .orElseThrow()
                        .owner());
    }

    @Test
    void aliasOfAServiceReachesOnlyNodesThatSeeAReplica() {
        NodeId client = join("ann");
        NodeId stranger = join(null);
        NodeId replica = join(null, "red");
        machine.commit(new SetService(ORDERS, "red"));
        machine.commit(new SetNodeServices(replica, List.of(ORDERS)));
        machine.commit(new ChangeDns(null, List.of(new DnsRecord(new NodeName("shop"), "orders")), List.of()));
        machine.commit(TestStateMachine.allow("user:*", "service:orders"));
        var factory = new NetmapFactory(view());

        assertEquals(
                List.of(1, 1, 0),
                List.of(client, replica, stranger).stream()
                        .map(id -> netmap(factory, id).dnsOrDefault().records().size())
                        .toList());

        machine.commit(new RemoveService(ORDERS));
        factory.advance(view());
        assertFalse(netmap(factory, client).member(replica).isPresent(), "a rule for a removed service grants nothing");
    }

    @Test
    void dnsRecordIsNotReportedAsAnUnknownNode() {
        machine.commit(new ChangeDns(null, List.of(new DnsRecord(new NodeName("shop"), "192.0.2.1")), List.of()));

        String message = assertThrows(RuntimeException.class, () -> new NodeResolver(view()).require("shop"))
                .toString();

        assertTrue(message.contains("shop is a DNS record, not a node"), message);
    }

    @Test
    void rejectsTheWrongKindOfName() {
        NodeId node = join(null);
        machine.commit(new SetService(ORDERS, "red"));

        Map.of("node:orders", "service:orders", "service:node2", "node:node2", "node:" + node, "node:node2")
                .forEach((wrong, right) -> assertEquals(
                        wrong + " can never match; write " + right,
                        TestStateMachine.messageOf(
                                machine.apply(TestStateMachine.SYSTEM, TestStateMachine.allow("*", wrong)))));
    }

    @Test
    void nodeThatTakesTheNameOfAFutureServiceDoesNotBlockChanges() {
        machine.commit(TestStateMachine.allow("*", "service:node2"));
        join(null);

        machine.commit(TestStateMachine.allow("tag:red", "service:node2"));
    }

    private NodeId join(@Nullable String owner, String... tags) {
        TokenId token = TokenId.of(++lastId);
        machine.commit(new CreateToken(
                token,
                NodeRole.PEER,
                null,
                Duration.ofHours(1),
                1,
                TreePSet.of(tags),
                null,
                false,
                false,
                null,
                null,
                null,
                owner,
                null,
                null));
        machine.join(token, lastId).orThrow();
        return NodeId.of(lastId);
    }

    private static Netmap netmap(NetmapFactory factory, NodeId node) {
        return factory.netmap(factory.audienceOf(node).orElseThrow());
    }

    private FabricStateView view() {
        return new ReplicatedStateView(machine.state);
    }

    private static <T> T pick(Random random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}

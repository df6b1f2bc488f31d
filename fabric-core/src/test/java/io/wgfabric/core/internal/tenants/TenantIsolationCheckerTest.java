package io.wgfabric.core.internal.tenants;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static io.wgfabric.core.internal.state.TestStateMachine.STAFF;
import static io.wgfabric.core.internal.state.TestStateMachine.messageOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.identity.IdentityCommands.RenameUser;
import io.wgfabric.core.internal.identity.IdentityCommands.SetUserGroups;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.state.ClusterStateFixtures;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tenants.TenantCommands.AddTenant;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.pcollections.TreePSet;

class TenantIsolationCheckerTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    private void createTenants(String... names) {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        for (int i = 1; i <= names.length; i++) {
            machine.commit(new AddTenant("tenant:" + names[i - 1]));
            machine.join(token, i).orThrow();
            if (machine.node(i).isSelfNamed()) {
                machine.commit(new ApproveNode(NodeId.of(i)));
            }
            machine.commit(tag(i, "tenant:" + names[i - 1], "box"));
        }
    }

    private static Command tag(int node, String... tags) {
        return new TagNode(NodeId.of(node), new TreeSet<>(List.of(tags)));
    }

    private static Command token(String... tags) {
        return namedToken(null, tags);
    }

    private static Command namedToken(@Nullable NodeName name, String... tags) {
        return new CreateToken(
                TokenId.of(9),
                NodeRole.PEER,
                null,
                Duration.ofHours(1),
                1,
                new TreeSet<>(List.of(tags)),
                null,
                false,
                false,
                null,
                name,
                null,
                null,
                null);
    }

    private Command addRule(String from, String to, boolean confirmed) {
        List<AccessRule> rules = new ArrayList<>(Objects.requireNonNull(machine.state.cluster())
                .accessPolicy()
                .orElseThrow()
                .rules());
        rules.add(new AccessRule(List.of(PolicySelector.parse(from)), List.of(PolicySelector.parse(to)), null));
        return new SetPolicy(new AccessPolicy(new TreeMap<>(), rules, List.of()), confirmed);
    }

    private void assertRejected(String expected, Command command) {
        FabricState before = machine.state;
        String message = messageOf(machine.apply(ADMIN, command));
        assertTrue(message.contains(expected), message);
        assertEquals(before, ClusterStateFixtures.withoutBookkeeping(machine.state, before));
    }

    @ParameterizedTest
    @CsvSource({
        "*, *",
        "tag:tenant:a, tag:tenant:b",
        "tag:tenant:a, role:peer",
        "tag:box, tag:box",
        "node:node1, 10.0.0.2",
        "tag:tenant:a, 10.0.0.9",
        "10.0.0.128/25, node:node2"
    })
    void ruleBetweenTenantsMustBeConfirmedOnce(String from, String to) {
        createTenants("a", "b");
        assertRejected("--merge-tenants", addRule(from, to, false));
        machine.commit(addRule(from, to, true));

        machine.commit(addRule("*", "tag:shared", false));
        machine.commit(addRule("role:manager", "*", false));
        machine.commit(new AddTenant("tenant:c"));
    }

    @Test
    void tenantKeepsItsRuleWhileItHasMembers() {
        createTenants("a");
        assertRejected("isolates tenant:a", new SetPolicy(new AccessPolicy(new TreeMap<>(), List.of(), List.of())));
        machine.commit(token("tenant:a"));
        machine.commit(new RemoveNode(NodeId.of(1), "left"));
        assertRejected("isolates tenant:a", new SetPolicy(null));
        machine.commit(new RevokeToken(TokenId.of(9), false));
        machine.commit(new SetPolicy(null));
    }

    @Test
    void tagsNamesRoutesAndHubsCannotConnectTenants() {
        createTenants("a", "b");
        List.of("tag:shared", "node:shared", "192.168.7.9").forEach(to -> machine.commit(addRule("*", to, false)));
        Prefix subnet = Prefix.parse("192.168.7.0/24");
        machine.commit(new AdvertiseRoutes(
                NodeId.of(1), List.of(subnet, Prefix.parse("10.0.0.0/24"), Prefix.parse("0.0.0.0/0"))));

        assertRejected("only one", tag(1, "tenant:a", "tenant:b"));
        assertRejected("only one", token("tenant:a", "tenant:b"));
        assertRejected("exit node none", new ApproveRoutes(NodeId.of(1), List.of(Prefix.parse("0.0.0.0/0"))));
        assertRejected("a hub or", new SetHub(NodeId.of(1), true));
        assertRejected("rule 3", tag(1, "tenant:a", "shared"));
        assertRejected("rule 3", token("tenant:a", "shared"));
        assertRejected("rule 4", new RenameNode(NodeId.of(1), new NodeName("shared")));
        assertRejected("rule 4", namedToken(new NodeName("shared"), "tenant:a"));
        assertRejected("rule 5", new ApproveRoutes(NodeId.of(1), List.of(subnet)));
        machine.commit(tag(1, "tenant:b"));
    }

    @Test
    void newPoolCannotBringTenantsUnderARule() {
        createTenants("a", "b");
        machine.commit(addRule("*", "10.1.0.9", false));
        assertRejected("rule 3", new AddPool(Prefix.parse("10.1.0.0/24")));
    }

    @Test
    void secondTenantIsRejectedUnderAllowAllRule() {
        createTenants("a");
        machine.commit(addRule("*", "*", false));
        assertRejected("restrict that rule", new AddTenant("tenant:b"));
    }

    @Test
    void rejectsTestThatChecksNothing() {
        createTenants("a", "b");
        var emptyTest = new AccessPolicy.AccessTest(PolicySelector.ANY, PolicySelector.ANY, List.of(), List.of());
        Command policy = new SetPolicy(new AccessPolicy(new TreeMap<>(), List.of(), List.of(emptyTest)));
        assertRejected("checks nothing", policy);
        machine.commit(new AddTenant("tenant:a"));
    }

    @Test
    void ownersGrantsAndJoinRulesCannotConnectTenants() {
        createTenants("a", "b");
        machine.commit(addRule("group:staff", "tag:tenant:b", false));
        machine.commit(addRule("user:root", "tag:tenant:b", false));
        assertRejected("rule 3", TestStateMachine.createOwnedToken(3, "alice", STAFF, "tenant:a"));
        machine.commit(TestStateMachine.createOwnedToken(3, "alice", TreePSet.singleton("sales"), "tenant:a"));
        machine.join(TokenId.of(3), 3).orThrow();
        machine.commit(new RevokeToken(TokenId.of(3), false));
        String alice = User.idOf("", "alice");

        assertRejected("rule 3", new SetUserGroups(alice, STAFF));
        assertRejected("rule 3", TestStateMachine.createOwnedToken(4, "alice", STAFF));
        assertRejected("rule 4", new RenameUser(alice, "root"));
        assertRejected("--merge-tenants", addRule("group:sales", "tag:tenant:b", false));
        assertRejected("only one", new GrantTag(NodeId.of(1), "tenant:b", Duration.ofHours(1), "support"));
        assertRejected("only one", TestStateMachine.setJoinRule("tenant:a", "tenant:b"));
    }
}

package io.wgfabric.core.internal.tenants;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tenants.TenantCommands.CreateTenant;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.pcollections.TreePSet;

/** Gives each test a state machine with a manager, an empty policy, and the tenants {@code acme} and {@code globex}. */
abstract class TenantTestBase {
    static final NodeId MANAGER = NodeId.of(1);

    final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/16", "fd00::/64");
    private long lastId = 1;

    @BeforeEach
    final void createTenants() {
        machine.joinManager(machine.token(1, NodeRole.MGMT, 1), 1).orThrow();
        machine.commit(new SetPolicy(AccessPolicy.EMPTY));
        machine.commit(new CreateTenant("acme"));
        machine.commit(new CreateTenant("globex"));
    }

    final CreateToken createToken(
            @Nullable String tenant, NodeRole role, @Nullable String name, @Nullable String owner, String... tags) {
        lastId++;
        return new CreateToken(
                TokenId.of(lastId),
                role,
                null,
                Duration.ofHours(1),
                0,
                TreePSet.of(tags),
                null,
                false,
                false,
                null,
                name == null ? null : NodeName.parse(name),
                null,
                owner,
                null,
                tenant);
    }

    final TokenId token(@Nullable String tenant, String... tags) {
        CreateToken command = createToken(tenant, NodeRole.PEER, null, null, tags);
        machine.commit(command);
        return command.token();
    }

    final CommandOutcome tryJoin(TokenId token, @Nullable String name) {
        lastId++;
        var endpoints = new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821);
        return machine.apply(
                new Actor(Actor.Kind.TOKEN, token.text(), "192.0.2.1"),
                new JoinNode(
                        token,
                        NodeId.of(lastId),
                        NodeRole.PEER,
                        name == null ? null : NodeName.parse(name),
                        TestStateMachine.keys(lastId),
                        endpoints,
                        null));
    }

    final Node join(@Nullable String tenant, @Nullable String name, String... tags) {
        tryJoin(token(tenant, tags), name).orThrow();
        return machine.node(lastId);
    }

    final FabricStateView view() {
        return new ReplicatedStateView(machine.state);
    }
}

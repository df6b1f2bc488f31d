package io.wgfabric.webui;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.cli.flows.SimulatedFlows;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.identity.IdentityCommands.CreateOperator;
import io.wgfabric.core.internal.keys.KeyCommands.AdvanceRotation;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.javalin.internal.RestServer;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.ReplicatedLogFactory;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.local.LocalApiServer;
import io.wgfabric.protocol.internal.node.AgentLauncher;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** An in-process cluster for browser tests. Its managers are real; its simulated nodes have no tunnels. */
final class BrowserTestCluster implements AutoCloseable {
    private static final List<Prefix> POOLS =
            List.of(Prefix.parse("100.64.0.0/10"), Prefix.parse("fd56:98c9:868b::/64"));

    private final Path root;
    final List<ManagerServer> managers = new ArrayList<>();
    final SimulatedNodes nodes;
    final SimulatedFlows flows;

    BrowserTestCluster(Path root, int count) throws IOException {
        this(root, count, (name, other, id) -> TunnelStatus.direct(id, 7L));
    }

    BrowserTestCluster(Path root, int count, SimulatedNodes.PairReporter pairReporter) throws IOException {
        this.root = root;
        nodes = new SimulatedNodes(root, pairReporter);
        ManagerDependencies environment = new ManagerDependencies(
                RestServer.FRONTEND,
                ReplicatedLogFactory::overTcp,
                FakeAgentLauncher::new,
                InstantSource.system(),
                line -> {});
        managers.add(ManagerServer.init(root.resolve("m1"), settings("m1"), POOLS, environment));
        flows = new SimulatedFlows(managers.get(0), root.resolve("nodes"));
        for (int number = 2; number <= count; number++) {
            String name = "m" + number;
            String token = TestCluster.issueToken(managers.get(0), NodeRole.MGMT, 1);
            managers.add(ManagerServer.join(root.resolve(name), settings(name), token, environment));
        }
    }

    private static ServerSettings settings(String name) {
        ServerSettings base = TestCluster.settings(name);
        return new ServerSettings(
                name,
                base.advertise(),
                base.advertisedPort(),
                base.bind(),
                base.port(),
                base.replicationPort(),
                base.wireguardPort(),
                base.sparePort(),
                base.interfaceName(),
                true);
    }

    /**
     * A fake agent launcher that creates no network interfaces. {@link SimulatedNodes} sends the manager's heartbeats.
     */
    private final class FakeAgentLauncher implements AgentLauncher {
        @Override
        public void requireWireGuard(String interfaceName) {}

        @Override
        public void requireUsable(String interfaceName, List<Prefix> pools) {}

        @Override
        public void withdrawNames(String interfaceName, List<String> endpoints) {}

        @Override
        public void tearDown(LocalNodeStore store) {}

        @Override
        public RunningAgent start(LocalNodeStore store, String localManager, LocalApiServer localApi)
                throws IOException {
            String name = store.identity().name().text();
            nodes.startHeartbeats(name, store);
            return new RunningAgent() {

                @Override
                public void close() {
                    nodes.stopHeartbeats(name);
                }
            };
        }
    }

    int port() {
        return managers.get(0).settings().port();
    }

    Path adminFile() {
        return root.resolve("m1").resolve("operator.json");
    }

    /** Creates an operator and returns its credential file. */
    Path createOperator(OperatorRole role) throws IOException {
        OperatorCredential credential = OperatorCredential.generate();
        submit(new CreateOperator(new Operator(credential.id(), role.text() + "-1", role, credential.hash())));
        return Files.writeString(
                root.resolve(role.text() + ".json"),
                Json.mapper().writeValueAsString(Map.of("credential", credential.reveal())));
    }

    void submit(Command command) {
        TestCluster.submit(managers.get(0), command);
    }

    FabricStateView view() {
        return managers.get(0).fabric().view();
    }

    NodeId nodeId(String name) {
        return view().node(new NodeName(name)).orElseThrow().id();
    }

    /** Replaces the cluster's access policy. The JSON may use single quotes in place of double quotes. */
    void setPolicy(String json) {
        submit(new SetPolicy(Json.mapper().readValue(json.replace('\'', '"'), AccessPolicy.class)));
    }

    void tag(NodeId node, String... tags) {
        submit(new TagNode(node, new TreeSet<>(List.of(tags))));
    }

    /** Completes a key rotation by submitting the commands that the agents would cause. */
    void rotateKeys(NodeId node) {
        submit(new RotateNodeKey(node));
        submit(new PublishKey(
                node,
                InterfaceSlot.SPARE,
                PrivateKey.generate(new SecureRandom()).publicKey()));
        submit(new AdvanceRotation(node, KeyRotationPhase.MOVE_OUT, false));
        submit(new PublishKey(
                node,
                InterfaceSlot.MAIN,
                PrivateKey.generate(new SecureRandom()).publicKey()));
        submit(new AdvanceRotation(node, KeyRotationPhase.MOVE_BACK, false));
    }

    String createToken(int uses) {
        return TestCluster.issueToken(managers.get(0), NodeRole.PEER, uses);
    }

    @Override
    public void close() {
        nodes.close();
        managers.forEach(ManagerServer::close);
    }
}

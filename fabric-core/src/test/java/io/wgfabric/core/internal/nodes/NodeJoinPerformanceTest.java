package io.wgfabric.core.internal.nodes;

import static io.wgfabric.core.internal.state.TestStateMachine.submitTo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.DynamicProxyStubs;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks how much work a manager does per node join. It counts commands, signatures and bytes, not time. */
@Tag("extended")
class NodeJoinPerformanceTest {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));
    private static final int SMALL_CLUSTER = 50;
    private static final int LARGE_CLUSTER = 500;

    /** The number of joins over which costs are averaged. */
    private static final int JOINS = 20;

    private static final int WATCHERS = 5;
    private static final Address PUBLIC_ADDRESS = Address.parse("192.0.2.7");
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final Bytes CERTIFICATE_REQUEST = Certificates.createCsr(KeyPairs.generateP256());

    /** The average cost of one join. */
    private record JoinCost(
            double commands,
            double commandBytes,
            double decodes,
            double signatures,
            double deltaBytes,
            double managerAllocation,
            double watcherAllocation) {}

    private int commands;
    private long commandBytes;
    private int joined;

    @AutoClose
    private final CoreServices fabric = CoreServices.open(
            countingLog(new InMemoryReplicatedLog()),
            POOLS,
            Bytes.of(SecretCipher.generateKey()),
            InstantSource.system());

    private final String token = fabric.tokens()
            .issue(
                    fabric.fabric().call(Actor.application("test"), new RequestId("token")),
                    CreateTokenRequest.of(NodeRole.PEER, Duration.ofHours(1), 0))
            .text();

    private ReplicatedLog countingLog(ReplicatedLog log) {
        return DynamicProxyStubs.stub(ReplicatedLog.class, (proxy, method, arguments) -> {
            if (method.getName().equals("append")) {
                commands++;
                commandBytes += ((byte[]) arguments[0]).length;
            }
            try {
                return method.invoke(log, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    private void growTo(int members) {
        while (joined < members) {
            join(List.of());
        }
    }

    private NodeId join(List<Address> endpoints) {
        joined++;
        JoinRequest request = new JoinRequest(
                new RequestId("join" + joined),
                token,
                NodeRole.PEER,
                new NodeName("peer-" + joined),
                new NodePublicKeys(key(2 * joined), key(2 * joined + 1)),
                new NodeEndpoints(endpoints, 51820, 51821),
                null,
                CERTIFICATE_REQUEST,
                FeatureLevels.LATEST);
        return fabric.admission().join(request, "192.0.2.1").node().id();
    }

    private static PublicKey key(int number) {
        byte[] bytes = new byte[PublicKey.BYTES];
        bytes[0] = (byte) number;
        bytes[1] = (byte) (number >> 8);
        bytes[2] = 1;
        return PublicKey.of(bytes);
    }

    private PublishedNetmap published() {
        FabricStateView view = fabric.fabric().view();
        return fabric.netmaps().at(view).orElseThrow();
    }

    /** Grows the cluster to the given size, then measures the average cost of further joins. */
    private JoinCost measureJoins(int members) throws Exception {
        growTo(members);
        NetmapVerifier verifier =
                new NetmapVerifier(fabric.keyring().cluster(), fabric.keyring()::trustBundle, InstantSource.system());
        VerifiedNetmap verified = verifier.verify(published().signed(), 1);
        int commandsBefore = commands;
        long commandBytesBefore = commandBytes;
        long signatures = fabric.keyring().signer().signatureCount();
        long decodes = StateCodec.decodeCount();
        long deltaBytes = 0;
        long managerAllocation = 0;
        long watcherAllocation = 0;
        for (int i = 0; i < JOINS; i++) {
            StateVersion previousVersion = published().stateVersion();
            long allocatedBefore = allocated();
            join(List.of());
            PublishedNetmap current = published();
            managerAllocation += allocated() - allocatedBefore;
            for (int watcher = 0; watcher < WATCHERS; watcher++) {
                current = published();
            }
            PublishedNetmap.PublishedDelta delta = Objects.requireNonNull(current.deltaSince(previousVersion));
            deltaBytes += delta.line().length;
            allocatedBefore = allocated();
            verified = verifier.applyDelta(verified, delta.text(), 1);
            watcherAllocation += allocated() - allocatedBefore;
        }
        assertEquals(joined, verified.netmap().members().size());
        return new JoinCost(
                (double) (commands - commandsBefore) / JOINS,
                (double) (commandBytes - commandBytesBefore) / JOINS,
                (double) (StateCodec.decodeCount() - decodes) / JOINS,
                (double) (fabric.keyring().signer().signatureCount() - signatures) / JOINS,
                (double) deltaBytes / JOINS,
                (double) managerAllocation / JOINS,
                (double) watcherAllocation / JOINS);
    }

    private static long allocated() {
        return THREADS.getCurrentThreadAllocatedBytes();
    }

    @Test
    void joinCostIsIndependentOfClusterSize() throws Exception {
        JoinCost small = measureJoins(SMALL_CLUSTER);
        JoinCost large = measureJoins(LARGE_CLUSTER);
        for (JoinCost cost : List.of(small, large)) {
            assertEquals(1, cost.commands(), "log entries per join");
            assertEquals(3, cost.decodes(), "decodes per join: dry run, apply and outcome");
            // One signature per join, plus an occasional full netmap when the deltas outgrow the base.
            assertAtMost(
                    1 + 1.0 / JOINS, cost.signatures(), "netmap signatures per join with " + WATCHERS + " watchers");
            assertAtMost(600, cost.commandBytes(), "log bytes per join");
            assertAtMost(600, cost.deltaBytes(), "delta bytes per watcher");
            assertAtMost(1 << 20, cost.managerAllocation(), "bytes allocated by the manager");
            assertAtMost(160 << 10, cost.watcherAllocation(), "bytes allocated by a watcher");
        }
        assertAtMost(
                1.5 * small.managerAllocation(),
                large.managerAllocation(),
                "bytes allocated by the manager (small cluster: " + small.managerAllocation() + ")");
        assertAtMost(
                1.5 * small.watcherAllocation(),
                large.watcherAllocation(),
                "bytes allocated by a watcher (small cluster: " + small.watcherAllocation() + ")");
    }

    private void submit(Command command) {
        submitTo(fabric.fabric(), Actor.application("test"), "command" + commands, command);
    }

    /** Returns the average bytes that a manager allocates per join at the given cluster size. */
    private double allocationPerJoin(int members) {
        growTo(members);
        long allocatedBefore = allocated();
        growTo(joined + JOINS);
        return (double) (allocated() - allocatedBefore) / JOINS;
    }

    @Test
    void spokeJoinCostIsIndependentOfSpokeCount() {
        NodeId hub = join(List.of(PUBLIC_ADDRESS));
        submit(new AdvertiseRoutes(hub, POOLS));
        submit(new SetHub(hub, true));
        submit(new SetMeshSettings(MeshSettings.DEFAULT.withTopology(Topology.HUB)));
        double small = allocationPerJoin(SMALL_CLUSTER);
        double large = allocationPerJoin(LARGE_CLUSTER);
        assertAtMost(1.1 * small, large, "bytes allocated by the manager (small cluster: " + small + ")");
    }

    @Test
    void concurrentJoinsShareOneSignedNetmap() {
        NodeId node = join(List.of(PUBLIC_ADDRESS));
        submit(new AdvertiseRoutes(node, POOLS));
        FabricStateView earlier = fabric.fabric().view();
        PublishedNetmap published = published();
        submit(new SetHub(node, true));
        FabricStateView current = fabric.fabric().view();
        assertSame(
                published,
                fabric.netmaps().atLeast(earlier.stateVersion(), current, node).orElseThrow());
        assertNotSame(
                published,
                fabric.netmaps().atLeast(current.stateVersion(), current, node).orElseThrow());
    }

    /** Verifies that a policy change re-signs only the affected netmaps. Prints the cost. */
    @Test
    void policyChangeSignsOnlyAffectedNetmaps() {
        NodeId hub = join(List.of(PUBLIC_ADDRESS));
        submit(new AdvertiseRoutes(hub, POOLS));
        submit(new SetHub(hub, true));
        for (int size : new int[] {10, 100, 1_000}) {
            growTo(size);
            for (Topology topology : List.of(Topology.MESH, Topology.HUB)) {
                submit(new SetMeshSettings(MeshSettings.DEFAULT.withTopology(topology)));
                Map<NodeId, PublishedNetmap> before = allowPort("tcp/80");
                long signaturesBefore = fabric.keyring().signer().signatureCount();
                IntSummaryStatistics bytes = allowPort("tcp/443").entrySet().stream()
                        .flatMap(entry -> Stream.ofNullable(
                                entry.getValue().deltaFrom(before.getOrDefault(entry.getKey(), entry.getValue()))))
                        .mapToInt(delta -> delta.line().length)
                        .summaryStatistics();
                long signatures = fabric.keyring().signer().signatureCount() - signaturesBefore;
                System.out.printf(
                        "figure: one rule change with %d nodes in a %s topology:"
                                + " %d signatures, %d bytes to each of %d nodes%n",
                        size, topology.text(), signatures, bytes.getMax(), bytes.getCount());
                // Both ends enforce the rule, and so does a hub that forwards.
                assertEquals(topology == Topology.MESH ? 2 : 3, bytes.getCount(), "nodes that receive a delta");
                // A full netmap is occasionally signed in addition to the delta.
                assertAtMost(topology == Topology.MESH ? 2 : 6, (double) signatures, "signatures");
                assertAtMost(800, bytes.getMax(), "delta bytes per node");
            }
        }
    }

    /** Sets an access policy that lets peer-2 reach one port of peer-3. Returns every node's netmap. */
    private Map<NodeId, PublishedNetmap> allowPort(String port) {
        AccessRule rule = new AccessRule(
                List.of(PolicySelector.parse("node:peer-2")),
                List.of(PolicySelector.parse("node:peer-3")),
                List.of(PortRange.parse(port)));
        AccessPolicy policy = new AccessPolicy(new TreeMap<>(), List.of(rule), List.of());
        policy.nodeNames()
                .flatMap(name -> fabric.fabric().view().node(name).stream())
                .filter(Node::isSelfNamed)
                .forEach(node -> submit(new ApproveNode(node.id())));
        submit(new SetPolicy(policy));
        FabricStateView view = fabric.fabric().view();
        fabric.netmaps().refresh(view);
        Map<NodeId, PublishedNetmap> netmaps = new HashMap<>();
        for (Node node : view.nodes()) {
            netmaps.put(
                    node.id(),
                    fabric.netmaps().at(view, node.id(), StateVersion.NONE).orElseThrow());
        }
        return netmaps;
    }

    private static void assertAtMost(double limit, double measured, String description) {
        assertTrue(measured <= limit, description + ": expected at most " + limit + ", but was " + measured);
    }
}

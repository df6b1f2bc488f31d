package io.wgfabric.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.SetHub;
import io.wgfabric.api.Command.SetMeshPolicy;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.Selector;
import io.wgfabric.api.StateVersion;
import io.wgfabric.api.Topology;
import io.wgfabric.core.codec.Codec;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.Keys;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.log.InProcessLog;
import io.wgfabric.core.log.Log;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.PublishedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.state.InternalCommand.OfferRoutes;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.NewToken;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Measures the cost of one more node in what can be counted: commands, decodings, signatures, bytes, and memory that is allocated.
 * None of it depends on how fast a machine is, so a change that makes the fabric slower for all is seen here, and not
 * only by measuring.
 */
class CostsTest {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));
    private static final int FEW = 50;
    private static final int MANY = 500;

    /** The number of joins that are counted together. */
    private static final int JOINS = 20;

    private static final int WATCHERS = 5;
    private static final Address REACH = Address.parse("192.0.2.7");
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final Bytes CERTIFICATE_REQUEST = Certificates.request(Keys.generateP256());

    /** The costs of one join, on average. */
    private record Costs(
            double commands,
            double commandBytes,
            double decodings,
            double signatures,
            double deltaBytes,
            double managed,
            double followed) {}

    private int commands;
    private long commandBytes;
    private int joined;

    private final EmbeddedFabric fabric = EmbeddedFabric.open(
            counting(new InProcessLog()), POOLS, Bytes.of(Sealer.generateKey()), InstantSource.system());
    private final String token = fabric.tokens()
            .issue(Actor.application("test"), new RequestId("token"), NewToken.of(Role.PEER, Duration.ofHours(1), 0))
            .toCompletableFuture()
            .join()
            .text();

    @AfterEach
    void close() {
        fabric.close();
    }

    private Log counting(Log log) {
        return (Log) Proxy.newProxyInstance(
                Log.class.getClassLoader(), new Class<?>[] {Log.class}, (proxy, method, arguments) -> {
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

    private void join() {
        join(List.of());
    }

    /** @return the node that joined and can be reached there */
    private NodeId join(List<Address> reach) {
        joined++;
        JoinRequest request = new JoinRequest(
                new RequestId("join" + joined),
                token,
                Role.PEER,
                new NodeName("peer-" + joined),
                new NodeKeys(key(2 * joined), key(2 * joined + 1)),
                new NodeEndpoints(reach, 51820, 51821),
                null,
                CERTIFICATE_REQUEST);
        return fabric.admission()
                .join(request, "192.0.2.1")
                .toCompletableFuture()
                .join()
                .node()
                .id();
    }

    private static PublicKey key(int number) {
        byte[] bytes = new byte[PublicKey.BYTES];
        bytes[0] = (byte) number;
        bytes[1] = (byte) (number >> 8);
        bytes[2] = 1;
        return PublicKey.of(bytes);
    }

    private PublishedNetmap published() {
        FabricView view = fabric.fabric().view();
        return fabric.netmaps().at(view).orElseThrow();
    }

    /** Lets nodes join until there are so many members, and counts what each of some more costs. */
    private Costs costsAmong(int members) throws Exception {
        while (joined < members) {
            join();
        }
        NetmapVerifier verifier =
                new NetmapVerifier(fabric.keyring().cluster(), fabric.keyring()::authorities, InstantSource.system());
        VerifiedNetmap followed = verifier.verify(published().signed(), 1);
        int commandsBefore = commands;
        long commandBytesBefore = commandBytes;
        long signatures = fabric.keyring().signer().signatures();
        long decodings = Codec.decodings();
        long deltaBytes = 0;
        long managed = 0;
        long following = 0;
        for (int i = 0; i < JOINS; i++) {
            StateVersion had = published().edition();
            long begun = allocated();
            join();
            PublishedNetmap now = published();
            managed += allocated() - begun;
            for (int watcher = 0; watcher < WATCHERS; watcher++) {
                now = published();
            }
            PublishedNetmap.Delta delta = Objects.requireNonNull(now.after(had));
            deltaBytes += delta.line().length;
            begun = allocated();
            followed = verifier.follow(followed, delta.text(), 1);
            following += allocated() - begun;
        }
        assertEquals(joined, followed.netmap().members().size());
        return new Costs(
                (double) (commands - commandsBefore) / JOINS,
                (double) (commandBytes - commandBytesBefore) / JOINS,
                (double) (Codec.decodings() - decodings) / JOINS,
                (double) (fabric.keyring().signer().signatures() - signatures) / JOINS,
                (double) deltaBytes / JOINS,
                (double) managed / JOINS,
                (double) following / JOINS);
    }

    private static long allocated() {
        return THREADS.getCurrentThreadAllocatedBytes();
    }

    @Test
    void aJoinCostsTheSameHoweverManyThereAre() throws Exception {
        Costs few = costsAmong(FEW);
        Costs many = costsAmong(MANY);
        for (Costs each : List.of(few, many)) {
            assertEquals(1, each.commands(), "commands in the log");
            assertEquals(3, each.decodings(), "decodings: the command when it is tried and applied, and the outcome");
            // There is one signature for each join, and now and then one of a whole configuration, when the changes
            // have become longer than that.
            assertAtMost(
                    1 + 1.0 / JOINS,
                    each.signatures(),
                    "signatures of the configuration, for " + WATCHERS + " watchers");
            assertAtMost(600, each.commandBytes(), "bytes in the log");
            assertAtMost(600, each.deltaBytes(), "bytes to each watcher");
            assertAtMost(1 << 20, each.managed(), "bytes that the manager allocates");
            assertAtMost(160 << 10, each.followed(), "bytes that a watcher allocates");
        }
        assertAtMost(1.5 * few.managed(), many.managed(), "bytes that the manager allocates, beside " + few.managed());
        assertAtMost(1.5 * few.followed(), many.followed(), "bytes that a watcher allocates, beside " + few.followed());
    }

    private void decide(Command command) {
        var unused = fabric.fabric()
                .submit(Actor.application("test"), new RequestId("command" + commands), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    /** Returns the bytes that a manager allocates for a join, on average of some, while there are so many nodes. */
    private double allocatedForAJoinAmong(int members) {
        while (joined < members) {
            join();
        }
        long begun = allocated();
        for (int i = 0; i < JOINS; i++) {
            join();
        }
        return (double) (allocated() - begun) / JOINS;
    }

    @Test
    void aSpokeCostsNothingForOtherSpokes() {
        NodeId hub = join(List.of(REACH));
        decide(new OfferRoutes(hub, POOLS));
        decide(new SetHub(hub, true));
        decide(new SetMeshPolicy(new MeshSettings(Topology.HUB, null)));
        double few = allocatedForAJoinAmong(FEW);
        double many = allocatedForAJoinAmong(MANY);
        assertAtMost(1.1 * few, many, "bytes that the manager allocates, beside " + few);
    }

    @Test
    void whoJoinTogetherAreToldBySomethingSignedOnce() {
        NodeId node = join(List.of(REACH));
        decide(new OfferRoutes(node, POOLS));
        FabricView then = fabric.fabric().view();
        PublishedNetmap published = published();
        decide(new SetHub(node, true));
        FabricView now = fabric.fabric().view();
        assertSame(
                published,
                fabric.netmaps().since(then.stateVersion(), now, node).orElseThrow());
        assertNotSame(
                published, fabric.netmaps().since(now.stateVersion(), now, node).orElseThrow());
    }

    /** Prints the table of docs/POLICY.md. */
    @Test
    void aPolicyCostsASignatureForEachConfigurationThatItChanges() {
        NodeId hub = join(List.of(REACH));
        decide(new OfferRoutes(hub, POOLS));
        decide(new SetHub(hub, true));
        for (int size : new int[] {10, 100, 1_000}) {
            while (joined < size) {
                join();
            }
            for (Topology topology : List.of(Topology.MESH, Topology.HUB)) {
                decide(new SetMeshPolicy(new MeshSettings(topology, null)));
                Map<NodeId, PublishedNetmap> before = open("tcp/80");
                long signed = fabric.keyring().signer().signatures();
                IntSummaryStatistics bytes = open("tcp/443").entrySet().stream()
                        .flatMap(each -> Stream.ofNullable(each.getValue()
                                .after(before.getOrDefault(each.getKey(), each.getValue())
                                        .edition())))
                        .mapToInt(delta -> delta.line().length)
                        .summaryStatistics();
                long signatures = fabric.keyring().signer().signatures() - signed;
                System.out.printf(
                        "figure: a rule among %d in a %s: %d signatures, %d bytes to each of %d%n",
                        size, topology.text(), signatures, bytes.getMax(), bytes.getCount());
                assertEquals(topology == Topology.MESH ? size : 2, bytes.getCount(), "nodes that are told");
                // Now and then a whole configuration is signed beside the change.
                assertAtMost(topology == Topology.MESH ? 2 : 4, (double) signatures, "signatures");
                assertAtMost(800, bytes.getMax(), "bytes to each");
            }
        }
    }

    /** Opens a port of one node to another, and returns what each node is told then. */
    private Map<NodeId, PublishedNetmap> open(String port) {
        AccessRule rule = new AccessRule(
                List.of(Selector.parse("node:peer-2")),
                List.of(Selector.parse("node:peer-3")),
                List.of(PortRange.parse(port)));
        decide(new Command.SetPolicy(new AccessPolicy(null, List.of(rule), null)));
        FabricView view = fabric.fabric().view();
        return view.nodes().stream()
                .collect(Collectors.toMap(
                        Node::id,
                        node -> fabric.netmaps()
                                .at(view, node.id(), StateVersion.NONE)
                                .orElseThrow()));
    }

    private static void assertAtMost(double limit, double measured, String what) {
        assertTrue(measured <= limit, what + ": " + measured + ", and at most " + limit + " were expected");
    }
}

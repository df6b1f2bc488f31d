package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.Watch;
import io.wgfabric.api.audit.EventBatch;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.rest.InProcessTransport;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Prepares clusters for tests of the Java API, with access to the internals that only an agent or a leader would drive. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class FabricTestBase {
    static final String POOL = "10.20.0.0/16";

    /** The implementation under test. Each of its results is checked for null collections. */
    final Fabric fabric;

    final RestApiDependencies internals;

    private final List<Watch> watches = new ArrayList<>();

    /** @param local the same cluster, in the process of its manager */
    FabricTestBase(Fabric fabric, Fabric local) {
        this.fabric = ResultChecker.wrap(fabric);
        internals = InProcessTransport.contextOf(local);
    }

    @AfterEach
    final void closeWatches() {
        watches.forEach(Watch::close);
    }

    static FabricException assertFails(ProblemType type, String text, Executable call) {
        return assertProblem(type, text, assertThrows(FabricException.class, call));
    }

    static FabricException assertProblem(ProblemType type, String text, Throwable thrown) {
        FabricException failure = assertInstanceOf(FabricException.class, thrown);
        assertEquals(type, failure.type(), failure::getMessage);
        assertTrue(String.valueOf(failure.getMessage()).contains(text), failure::getMessage);
        return failure;
    }

    /** Runs each task on its own thread, because a parallel stream is sequential on a small machine. */
    static void runConcurrently(int tasks, IntConsumer task) {
        IntStream.range(0, tasks)
                .mapToObj(number ->
                        CompletableFuture.runAsync(() -> task.accept(number), work -> new Thread(work).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    static List<String> names(List<NodeInfo> nodes) {
        return nodes.stream().map(node -> node.name().text()).sorted().toList();
    }

    final NodeInfo join(String name) {
        return new TestPeer(name).join(fabric);
    }

    final NodeInfo join(String name, String endpoint) {
        return new TestPeer(name, Address.parse(endpoint)).join(fabric);
    }

    /** Joins a node that, unlike a {@link TestPeer}, runs an agent. */
    final NodeInfo joinAgent(String name, String endpoint) {
        String token = fabric.tokens().issue(options -> options.name(name)).token();
        var endpoints = new NodeEndpoints(List.of(Address.parse(endpoint)), 51820, 51821);
        internals.admission().join(joinRequest(token, endpoints), endpoint);
        return fabric.nodes().get(name);
    }

    static JoinRequest joinRequest(String token, NodeEndpoints endpoints) {
        return new JoinRequest(
                newRequestId(),
                token,
                NodeRole.PEER,
                null,
                WireGuardKeys.generate().publicKeys(),
                endpoints,
                null,
                Certificates.createCsr(KeyPairs.generateP256()),
                FeatureLevels.LATEST);
    }

    final NodeInfo joinHub() {
        submit(new AdvertiseRoutes(joinAgent("hub", "192.0.2.1").id(), List.of(Prefix.parse(POOL))));
        return fabric.routes().setHub("hub", true);
    }

    final NodeInfo joinTenant(String tenant, String name) {
        fabric.policy().update(policy -> policy);
        fabric.tenants().create(tenant);
        return new TestPeer(name)
                .join(
                        fabric,
                        fabric.tokens().issue(token -> token.tenant(tenant)).token());
    }

    final NodeConfig config(NodeInfo node) {
        return fabric.configs().get(node.id().text());
    }

    /** Returns the names of the WireGuard peers in a configuration, without the manager. */
    static List<String> peerNames(NodeConfig config) {
        return config.peers().stream()
                .map(peer -> peer.name().text())
                .filter(name -> !name.equals("manager"))
                .sorted()
                .toList();
    }

    final Watch closeAfterTest(Watch watch) {
        watches.add(watch);
        return watch;
    }

    /** Starts to watch a configuration, and consumes the first one. */
    final RecordingListener<NodeConfig> watchConfig(NodeInfo node) {
        var listener = new RecordingListener<NodeConfig>();
        closeAfterTest(fabric.configs().watch(node.name().text(), listener));
        assertEquals(node.id(), listener.next().node());
        return listener;
    }

    final RecordingListener<EventBatch> watchEvents() {
        var listener = new RecordingListener<EventBatch>();
        closeAfterTest(fabric.audit().watch(listener));
        return listener;
    }

    final RecordingListener<EventBatch> watchEvents(String cursor) {
        var listener = new RecordingListener<EventBatch>();
        closeAfterTest(fabric.audit().watch(cursor, listener));
        return listener;
    }

    final void submit(Command command) {
        trySubmit(command).orThrow();
    }

    final CommandOutcome trySubmit(Command command) {
        return internals
                .fabric()
                .submit(Actor.application("test"), newRequestId(), command)
                .toCompletableFuture()
                .join();
    }

    private static RequestId newRequestId() {
        return new RequestId(UUID.randomUUID().toString());
    }
}

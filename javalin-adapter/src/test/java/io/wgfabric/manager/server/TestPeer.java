package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.agent.JoinClient;
import io.wgfabric.agent.NodeClientFactory;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.agent.VerifiedNetmapStore;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A peer without an interface: it joins, asks for configurations, and believes what an agent would. */
final class TestPeer {
    private final NodeStore store;
    private final VerifiedNetmapStore guard;

    private TestPeer(NodeStore store) throws IOException {
        this.store = store;
        NodeStore.Identity identity = store.identity();
        guard = new VerifiedNetmapStore(
                store,
                identity.node(),
                new NetmapVerifier(identity.cluster(), store::trustedCas, InstantSource.system()));
    }

    /** @param folder the node's folder, after which it is named */
    static TestPeer join(Path folder, String token) throws IOException {
        NodeStore store = new NodeStore(folder);
        JoinClient.join(
                store,
                new JoinClient.JoinOptions(
                        token,
                        Role.PEER,
                        new NodeName(String.valueOf(folder.getFileName())),
                        null,
                        TestCluster.freePort(),
                        TestCluster.freePort(),
                        "127.0.0.1",
                        null));
        return new TestPeer(store);
    }

    /** Returns the same node after a restart of its agent. */
    TestPeer restarted() throws IOException {
        return new TestPeer(store);
    }

    /** Returns the node's own files. */
    NodeStore store() {
        return store;
    }

    NodeId id() throws IOException {
        return store.identity().node();
    }

    Netmap admit(String compact) throws IOException {
        return guard.accept(compact);
    }

    /** Returns the configuration that the managers offer the node. */
    String ask() throws IOException {
        return ask(NodeClientFactory.of(store));
    }

    /**
     * Returns the configuration that the managers offer the node. It asks until one answers, since this machine may be
     * busy.
     */
    String offered() throws IOException {
        return patiently(NodeClientFactory.of(store));
    }

    /** Returns the configuration that the manager at this place offers the node. */
    String offered(String api) throws IOException {
        return patiently(NodeClientFactory.of(store, List.of(api)));
    }

    private static String ask(ControlClient client) {
        return client.call("GET", "/v1/netmap", null, String.class);
    }

    /** Asks again under the same request id as long as no manager answers: this machine may be busy. */
    static <T> T patiently(ControlClient client, String method, String path, @Nullable Object body, Class<T> answer) {
        String request = UUID.randomUUID().toString();
        return patiently(() -> client.call(method, path, body, answer, request));
    }

    /** Tries again as long as no manager answers. */
    static <T> T patiently(Callable<T> call) {
        return await().atMost(Duration.ofMinutes(2))
                .ignoreExceptionsMatching(e -> e instanceof ControlException unanswered && !unanswered.isRejection())
                .until(call, Objects::nonNull);
    }

    private static String patiently(ControlClient client) {
        return await().atMost(Duration.ofSeconds(60))
                .ignoreExceptionsMatching(e -> e instanceof ControlException unanswered && !unanswered.isRejection())
                .until(() -> ask(client), text -> !text.isEmpty());
    }

    /** Returns a configuration of another edition, signed with the cluster's key. */
    static String late(FabricServer server, byte[] sealingKey, Netmap like, long epoch, Revision revision) {
        return ClusterKeyring.open(server.fabric().view(), new Sealer(sealingKey))
                .signer()
                .sign(new Netmap(like.cluster(), epoch, revision, like.mtu(), like.pools(), like.members()));
    }

    static void delete(Path top) throws IOException {
        try (Stream<Path> tree = Files.walk(top)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}

package io.wgfabric.manager.internal.server;

import static org.awaitility.Awaitility.await;

import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.agent.internal.netmap.VerifiedNetmapStore;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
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

/** A test peer without a WireGuard interface. It joins, fetches netmaps and verifies them as an agent would. */
public final class TestPeer {
    private final LocalNodeStore store;
    private final VerifiedNetmapStore guard;

    private TestPeer(LocalNodeStore store) throws IOException {
        this.store = store;
        IdentityStore.Identity identity = store.identity();
        guard = new VerifiedNetmapStore(
                store,
                identity.node(),
                new NetmapVerifier(identity.cluster(), store.identityStore()::trustedCas, InstantSource.system()));
    }

    /** Joins a cluster as a peer that is named after its data directory. */
    public static TestPeer join(Path directory, String token) throws IOException {
        LocalNodeStore store = new LocalNodeStore(directory);
        TestCluster.joinAsPeer(store, String.valueOf(directory.getFileName()), token);
        return new TestPeer(store);
    }

    /** Returns this peer as if its agent had restarted. */
    public TestPeer restarted() throws IOException {
        return new TestPeer(store);
    }

    public LocalNodeStore store() {
        return store;
    }

    public NodeId id() throws IOException {
        return store.identity().node();
    }

    public Netmap acceptNetmap(String signedNetmap) throws IOException {
        return guard.accept(signedNetmap);
    }

    /** Fetches the latest netmap with retries, verifies it and stores it. */
    public Netmap syncNetmap() throws IOException {
        return acceptNetmap(awaitNetmap());
    }

    public TrustBundle trustBundle() throws IOException {
        return store.identityStore().trustBundle();
    }

    public int caGeneration() throws IOException {
        return trustBundle().generationOf(store.identityStore().certificate());
    }

    public String fetchNetmap() throws IOException {
        return fetchNetmap(NodeClientFactory.of(store));
    }

    /** Fetches the signed netmap from a manager. Retries, because the test machine may be busy. */
    public String awaitNetmap() throws IOException {
        return withRetry(NodeClientFactory.of(store));
    }

    public String awaitNetmap(String api) throws IOException {
        return withRetry(NodeClientFactory.of(store, List.of(api)));
    }

    private static String fetchNetmap(ControlPlaneClient client) {
        return client.call("GET", "/v1/netmap", null, String.class);
    }

    /** Retries a request until a manager responds. All attempts use the same request ID. */
    public static <T> T withRetry(
            ControlPlaneClient client, String method, String path, @Nullable Object body, Class<T> responseType) {
        String requestId = UUID.randomUUID().toString();
        return withRetry(() -> client.call(method, path, body, responseType, requestId));
    }

    public static <T> T withRetry(Callable<T> call) {
        return await().atMost(Duration.ofMinutes(2))
                .ignoreExceptionsMatching(e -> e instanceof ControlPlaneException error && !error.isRejection())
                .until(call, Objects::nonNull);
    }

    private static String withRetry(ControlPlaneClient client) {
        return await().atMost(Duration.ofSeconds(60))
                .ignoreExceptionsMatching(e -> e instanceof ControlPlaneException error && !error.isRejection())
                .until(() -> fetchNetmap(client), text -> !text.isEmpty());
    }

    /** Returns a copy of a netmap with the given version (epoch and revision), signed with the cluster's key. */
    public static String signNetmap(
            ManagerServer server, byte[] sealingKey, Netmap template, long epoch, Revision revision) {
        return ClusterKeyring.open(server.fabric().view(), new SecretCipher(sealingKey))
                .signer()
                .sign(new Netmap(
                        template.cluster(), epoch, revision, template.mtu(), template.pools(), template.members()));
    }

    public static void deleteRecursively(Path root) throws IOException {
        try (Stream<Path> tree = Files.walk(root)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}

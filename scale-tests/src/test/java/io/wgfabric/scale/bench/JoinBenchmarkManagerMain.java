package io.wgfabric.scale.bench;

import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.JdkHttpServerAdapter;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.internal.rest.InProcessTransport;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.BenchmarkRpcServer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;

/**
 * Runs an embedded manager for the join benchmark. It accepts joins over HTTPS on the JDK's HTTP server, and as library
 * calls through a {@link BenchmarkRpcServer}.
 */
public final class JoinBenchmarkManagerMain implements BenchmarkRpcServer.LogBackend {
    /** This manager's port. The standalone managers in the same run occupy the default ports. */
    static final int PORT = 7444;

    /** The secret that the members share. It protects nothing. */
    private static final String SECRET = "only this run has ever seen this cluster";

    private static final Actor ACTOR = Actor.application("bench");

    private final CoreServices fabric;
    private final String token;

    private JoinBenchmarkManagerMain(CoreServices fabric, String token) {
        this.fabric = fabric;
        this.token = token;
    }

    /** Starts the manager with the arguments from {@link BenchmarkMemberConfig#toArguments}. */
    public static void main(String[] arguments) throws Exception {
        BenchmarkMemberConfig config = BenchmarkMemberConfig.parse(arguments);
        List<String> members = config.peers().stream()
                .map(peer -> peer.getHostString() + ":" + PORT)
                .toList();
        System.setProperty("sun.net.httpserver.nodelay", "true");
        EmbeddedManager.Builder builder = EmbeddedManager.builder(config.dataDirectory())
                .members(members, SECRET)
                .withoutListener()
                .self(members.get(config.index()))
                .pools("100.64.0.0/10", "fd77:1::/48");
        EmbeddedManager manager = builder.start();
        HttpsServer server = HttpsServer.create(manager.address(), 1_000);
        server.setHttpsConfigurator(JdkHttpServerAdapter.tls(manager.tls().context()));
        server.setExecutor(Executors.newFixedThreadPool(8));
        server.createContext(RequestHandler.API_PREFIX, new JdkHttpServerAdapter(manager.handler()));
        server.start();
        manager.awaitReady(Duration.ofMinutes(10));
        CoreServices fabric =
                InProcessTransport.contextOf(manager.as("benchmark")).api();
        RequestId requestId = new RequestId(config.id());
        CreateTokenRequest request = CreateTokenRequest.builder()
                .unlimited()
                .ttl(Duration.ofHours(6))
                .build();
        String token = fabric.tokens()
                .issue(fabric.fabric().call(ACTOR, requestId), request)
                .text();
        MeshSettings policy =
                MeshSettings.DEFAULT.withTopology(Topology.parse(System.getProperty("bench.topology", "hub")));
        fabric.fabric()
                .submit(ACTOR, new RequestId("topology"), new SetMeshSettings(policy))
                .toCompletableFuture()
                .join()
                .orThrow();
        BenchmarkRpcServer.serve(config.clientAddress(), new JoinBenchmarkManagerMain(fabric, token));
    }

    @Override
    public CompletionStage<byte[]> append(byte[] request) {
        return CompletableFuture.supplyAsync(
                () -> {
                    fabric.admission().join(Json.mapper().readValue(request, JoinRequest.class), "127.0.0.1");
                    return new byte[0];
                },
                Thread::startVirtualThread);
    }

    @Override
    public String status() {
        RaftMemberStatus status = fabric.fabric().log().status();
        boolean allVotersJoined = status.voters().size() == BenchmarkCluster.DEFAULT_SIZE;
        return (allVotersJoined ? status.role().name().toLowerCase(Locale.ROOT) : "growing") + " " + status.term() + " "
                + token;
    }
}

package io.wgfabric.scale.bench;

import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.api.Actor;
import io.wgfabric.api.Command;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Topology;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.JdkHttpServerAdapter;
import io.wgfabric.manager.http.RequestHandler;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;

/** An application that embeds a manager. It takes joins over HTTPS in the JDK's server, and as calls from a {@link Front}. */
public final class JoinMember implements Front.Member {
    /** The standalone managers of the same run have the usual ports. */
    static final int PORT = 7444;

    private static final Actor BENCH = Actor.application("bench");

    private final EmbeddedFabric fabric;
    private final String token;

    private JoinMember(EmbeddedFabric fabric, String token) {
        this.fabric = fabric;
        this.token = token;
    }

    /** @param arguments {@link MemberPlan#arguments} */
    public static void main(String[] arguments) throws Exception {
        MemberPlan plan = MemberPlan.parse(arguments);
        List<String> members = plan.peers().stream()
                .map(peer -> peer.getHostString() + ":" + PORT)
                .toList();
        System.setProperty("sun.net.httpserver.nodelay", "true");
        EmbeddedManager manager = EmbeddedManager.builder(
                        plan.data(), members, "only this run has ever seen this cluster")
                .self(members.get(plan.number()))
                .pools(List.of(Prefix.parse("100.64.0.0/10"), Prefix.parse("fd77:1::/48")))
                .start();
        HttpsServer server = HttpsServer.create(manager.address(), 1_000);
        server.setHttpsConfigurator(JdkHttpServerAdapter.tls(manager.tls().context()));
        server.setExecutor(Executors.newFixedThreadPool(8));
        server.createContext(RequestHandler.API_PREFIX, new JdkHttpServerAdapter(manager.handler()));
        server.start();
        EmbeddedFabric fabric = manager.ready().join();
        RequestId request = new RequestId(plan.id());
        String token = fabric.tokens()
                .issue(
                        BENCH,
                        request,
                        CreateTokenRequest.builder()
                                .unlimited()
                                .ttl(Duration.ofHours(6))
                                .build())
                .toCompletableFuture()
                .join()
                .text();
        MeshSettings policy = new MeshSettings(Topology.parse(System.getProperty("bench.topology", "hub")), null);
        fabric.fabric()
                .submit(BENCH, new RequestId("topology"), new Command.SetMeshPolicy(policy))
                .toCompletableFuture()
                .join()
                .orThrow();
        Front.serve(plan.front(), new JoinMember(fabric, token));
    }

    @Override
    public CompletionStage<byte[]> append(byte[] request) {
        return fabric.admission()
                .join(Json.mapper().readValue(request, JoinRequest.class), "127.0.0.1")
                .thenApply(answer -> new byte[0]);
    }

    @Override
    public String status() {
        LogStatus status = ((ReplicatedFabric) fabric.fabric()).log().status();
        boolean whole = status.voters().size() == Members.COUNT;
        return (whole ? status.role().name().toLowerCase(Locale.ROOT) : "growing") + " " + status.term() + " " + token;
    }

    @Override
    public CompletionStage<Void> addVoter(String member) {
        return CompletableFuture.failedFuture(new IllegalStateException("these members find each other by themselves"));
    }
}

package io.wgfabric.scale.bench;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.Command.OfferRoutes;
import io.wgfabric.api.Command.SetHub;
import io.wgfabric.api.Command.SetMeshPolicy;
import io.wgfabric.api.MeshPolicy;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.Topology;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.NewToken;
import io.wgfabric.jgroups.JGroupsLog;
import io.wgfabric.scale.agents.JoinedNode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The process of an application that embeds the fabric: whole joins in the leader's own process, with no HTTP. */
public final class JoinMember {
    private static final int FIRST_PORT = 51_820;
    private static final Duration GROW_LIMIT = Duration.ofSeconds(50);
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/10"), Prefix.parse("fd77:1::/48"));

    /** The sealing key, the same for all members, since only one process of the run has ever seen the state. */
    private static final Bytes SEALING_KEY = Bytes.of(new byte[32]);

    private JoinMember() {}

    /** @param arguments {@link MemberPlan#arguments}; member 0 founds the cluster and gives out the token */
    public static void main(String[] arguments) throws Exception {
        MemberPlan plan = MemberPlan.parse(arguments);
        JGroupsLog.Builder builder = JGroupsLog.builder()
                .cluster("bench-joins")
                .self(plan.id())
                .bind(plan.bind())
                .directory(plan.data())
                .members(plan::peers)
                .tls(Authority.context(plan.keys(), plan.id()));
        if (plan.number() == 0) {
            builder.bootstrap();
        }
        try (JGroupsLog log = builder.build()) {
            if (plan.number() == 0) {
                found(plan, log);
            } else {
                follow(plan, log);
            }
        }
    }

    private static void found(MemberPlan plan, JGroupsLog log) throws Exception {
        try (EmbeddedFabric fabric = EmbeddedFabric.open(log, POOLS, SEALING_KEY, InstantSource.system())) {
            Actor actor = Actor.application("bench");
            String token = fabric.tokens()
                    .issue(actor, new RequestId("bench-token"), NewToken.of(Role.PEER, Duration.ofHours(6), 0))
                    .toCompletableFuture()
                    .join()
                    .text();
            if (System.getProperty("bench.topology", "hub").equals("hub")) {
                JoinRequest first = new JoinRequests(token).next(JoinedNode.endpoints(1, FIRST_PORT));
                NodeId hub = fabric.admission()
                        .join(first, "127.0.0.1")
                        .toCompletableFuture()
                        .join()
                        .node()
                        .id();
                submit(fabric, "bench-offer", new OfferRoutes(hub, POOLS));
                submit(fabric, "bench-hub", new SetHub(hub, true));
                submit(fabric, "bench-topology", new SetMeshPolicy(new MeshPolicy(Topology.HUB, null)));
            }
            Front.serve(plan.front(), new Faced(log, fabric, token));
            Thread.currentThread().join();
        }
    }

    private static void submit(EmbeddedFabric fabric, String request, Command command) {
        var unused = fabric.fabric()
                .submit(Actor.application("bench"), new RequestId(request), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    /** Replicates only, as a manager that does not lead has to do for a join of the leader's. */
    private static void follow(MemberPlan plan, JGroupsLog log) throws Exception {
        var unused = CompletableFuture.supplyAsync(
                () -> EmbeddedFabric.open(log, POOLS, SEALING_KEY, InstantSource.system()));
        Front.serve(plan.front(), new Front.Member() {
            @Override
            public CompletionStage<byte[]> append(byte[] command) {
                return CompletableFuture.failedFuture(new IllegalStateException("this one does not lead"));
            }

            @Override
            public String status() {
                return JoinMember.status(log);
            }

            @Override
            public CompletionStage<Void> addVoter(String member) {
                return CompletableFuture.failedFuture(new IllegalStateException("this one does not lead"));
            }
        });
        Thread.currentThread().join();
    }

    private static String status(JGroupsLog log) {
        LogStatus status = log.status();
        return status.role().name().toLowerCase(Locale.ROOT) + " " + status.term();
    }

    private record Faced(JGroupsLog log, EmbeddedFabric fabric, String token) implements Front.Member {
        @Override
        public CompletionStage<byte[]> append(byte[] request) {
            return fabric.admission()
                    .join(Json.mapper().readValue(request, JoinRequest.class), "127.0.0.1")
                    .thenApply(answer -> new byte[0]);
        }

        @Override
        public String status() {
            return JoinMember.status(log) + " " + token;
        }

        @Override
        public CompletionStage<Void> addVoter(String member) {
            return log.addVoter(member, GROW_LIMIT);
        }
    }
}

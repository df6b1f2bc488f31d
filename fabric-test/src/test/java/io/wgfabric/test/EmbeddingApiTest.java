package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.AuditLogCursor;
import io.wgfabric.api.ChangeEvent;
import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.EventBatch;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.identity.IdentityCommands.RemoveUser;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.service.DefaultEmbeddedFabric;
import io.wgfabric.protocol.internal.access.FilterRule;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the API for embedding the library in an application, using an in-memory cluster. */
@Timeout(120)
class EmbeddingApiTest {
    private static final Actor SHOP = Actor.application("shop");

    private final TestClock clock = new TestClock();
    private final DefaultEmbeddedFabric fabric =
            DefaultEmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")), clock);

    @AfterEach
    void close() {
        fabric.close();
    }

    private static RequestId newRequestId() {
        return new RequestId(UUID.randomUUID().toString());
    }

    private static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private TokenIssuer.IssuedToken issueToken(String tenant) {
        CreateTokenRequest request = CreateTokenRequest.builder().unlimited().build();
        return await(fabric.tenant(tenant).issue(SHOP, newRequestId(), request));
    }

    private CommandOutcome submit(Command command) {
        return await(fabric.fabric().submit(SHOP, newRequestId(), command));
    }

    private static CommandRejection.Reason rejectionReason(TestPeer peer, DefaultEmbeddedFabric fabric, String token) {
        return assertThrows(CommandRejectedException.class, () -> peer.join(fabric, token))
                .rejection()
                .reason();
    }

    private String signedPayload(NodeId node) {
        String payload = await(fabric.configs().get(node)).signedText().split("\\.", -1)[1];
        return new String(Base64.getUrlDecoder().decode(payload), StandardCharsets.UTF_8);
    }

    @Test
    void rejectsExpiredToken() {
        String token = issueToken("acme").text();
        clock.advance(Duration.ofDays(1));
        assertEquals(CommandRejection.Reason.TOKEN_EXPIRED, rejectionReason(new TestPeer("box-1"), fabric, token));
    }

    @Test
    void isolatesTenants() {
        String acme = issueToken("acme").text();
        String globex = issueToken("globex").text();
        TestPeer first = new TestPeer("acme-1");
        Set<Prefix> tenantAddresses = Stream.of(first, new TestPeer("acme-2"))
                .map(peer -> peer.join(fabric, acme).addresses().get(0).toPrefix())
                .collect(Collectors.toSet());
        NodeId firstId = first.join(fabric, acme).id();
        String payloadBefore = signedPayload(firstId);
        IntStream.range(0, 20).forEach(number -> new TestPeer("globex-" + number).join(fabric, globex));

        String json = signedPayload(firstId);
        Netmap netmap = Json.mapper().readValue(json, Netmap.class);
        assertFalse(json.contains("globex"), json);
        assertTrue(Json.mapper().readValue(payloadBefore, Netmap.class).contentEquals(netmap));
        List<FilterRule> filter =
                netmap.filterRulesFor(netmap.member(firstId).orElseThrow()).orElseThrow();
        assertEquals(
                List.of(tenantAddresses, tenantAddresses),
                filter.stream()
                        .map(rule -> Set.copyOf(Objects.requireNonNullElse(rule.to(), rule.from())))
                        .toList());
        assertEquals(2, fabric.tenant("acme").nodes().size());
        assertFalse(netmap.isHubAndSpoke());
    }

    @Test
    void concurrentlyCreatedTenantsEachGetOneRule() {
        IntStream.range(0, 40).parallel().forEach(number -> issueToken("t" + number % 20));
        Cluster cluster = fabric.fabric().view().cluster().orElseThrow();
        assertEquals(20, cluster.accessPolicy().orElseThrow().rules().size());
    }

    @Test
    void tenantTokenAdmitsOnlyItsOwnPeers() {
        var manager = CreateTokenRequest.builder().role(NodeRole.MGMT);
        var foreign = CreateTokenRequest.builder().tags("tenant:globex");
        for (CreateTokenRequest.Builder builder : List.of(manager, foreign)) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> fabric.tenant("acme").issue(SHOP, newRequestId(), builder.build()));
        }
        CreateTokenRequest.Builder builder = CreateTokenRequest.builder();
        assertThrows(IllegalArgumentException.class, () -> builder.uses(0));
    }

    @Test
    void streamsEventsAfterCursor() {
        TokenIssuer.IssuedToken token = issueToken("acme");
        EventBatch first = fabric.audit().changesAfter(AuditLogCursor.START).join();
        assertEquals(List.of(new ChangeEvent.TokenCreated(token.token().id())), first.events());

        CompletableFuture<EventBatch> pending =
                fabric.audit().changesAfter(AuditLogCursor.parse(first.next().toString()));
        NodeId nodeId = new TestPeer("box-1").join(fabric, token.text()).id();
        assertEquals(
                List.of(new ChangeEvent.TokenUsed(token.token().id(), nodeId), new ChangeEvent.NodeJoined(nodeId)),
                pending.join().events());

        submit(new RenameNode(nodeId, new NodeName("box-2")));
        submit(new ReleaseNode(NodeId.of(7)));
        submit(new RemoveNode(nodeId, "returned"));
        EventBatch last = fabric.audit().changesAfter(pending.join().next()).join();
        assertEquals(List.of(new ChangeEvent.NodeChanged(nodeId), new ChangeEvent.NodeRemoved(nodeId)), last.events());

        CompletableFuture<EventBatch> unresolved = fabric.audit().changesAfter(last.next());
        fabric.close();
        assertInstanceOf(
                UnavailableException.class,
                assertThrows(CompletionException.class, unresolved::join).getCause());
    }

    @Test
    void removalOfUserReportsTheirNodesAndTokens() {
        EventBatch batch = removeUserWithNodes(1);

        FabricStateView view = fabric.fabric().view();
        assertEquals(
                Set.of(
                        new ChangeEvent.NodeRemoved(
                                view.removedNodes().iterator().next().id()),
                        new ChangeEvent.TokenRevoked(
                                view.tokens().iterator().next().id())),
                Set.copyOf(batch.events()));
    }

    @Test
    void sideEffectsBeyondTheAuditEntryAreReportedAsMissed() {
        assertTrue(removeUserWithNodes(40).missed());
    }

    private EventBatch removeUserWithNodes(int count) {
        var request = CreateTokenRequest.builder().owner("alice").unlimited().build();
        String token =
                await(fabric.tokens().issue(SHOP, newRequestId(), request)).text();
        IntStream.range(0, count).forEach(number -> new TestPeer("box-" + number).join(fabric, token));
        AuditLogCursor cursor =
                fabric.audit().changesAfter(AuditLogCursor.START).join().next();
        submit(new RemoveUser(
                fabric.fabric().view().users().iterator().next().id(), false));
        return fabric.audit().changesAfter(cursor).join();
    }

    @Test
    void expiredCursorReportsMissedEvents() {
        IntStream.range(0, ClusterLimits.MAX_AUDIT_ENTRIES)
                .forEach(number -> submit(new ReleaseNode(NodeId.of(7))));
        EventBatch changes = fabric.audit().changesAfter(AuditLogCursor.START).join();
        assertTrue(changes.missed());
        issueToken("acme");
        assertEquals(
                1, fabric.audit().changesAfter(changes.next()).join().events().size());
    }

    @Test
    void authorizerDeniesAndFailsClosed() {
        TokenIssuer.IssuedToken unpaid = issueToken("unpaid");
        String paid = issueToken("paid").text();
        fabric.setAuthorizer(attempt -> attempt.action().equals("remove-node")
                ? CompletableFuture.failedFuture(new IOException("database is unavailable"))
                : CompletableFuture.completedFuture(!attempt.tags().contains("tenant:unpaid")));

        assertEquals(
                CommandRejection.Reason.NOT_ALLOWED, rejectionReason(new TestPeer("box-1"), fabric, unpaid.text()));
        assertThrows(CompletionException.class, () -> issueToken("unpaid"));
        NodeId nodeId = new TestPeer("box-2").join(fabric, paid).id();
        Throwable failure = assertThrows(CompletionException.class, () -> submit(new RemoveNode(nodeId, "no")))
                .getCause();
        assertFalse(assertInstanceOf(UnavailableException.class, failure).isInDoubt());
        assertEquals(
                List.of(nodeId),
                fabric.nodes().listLocal().stream().map(NodeSummary::id).toList());
        assertTrue(fabric.rejections().pendingCount() > 0);

        Actor sameNameActor = Actor.application(nodeId.text());
        Command remove = new RemoveNode(nodeId, "no");
        assertThrows(
                CompletionException.class, () -> await(fabric.fabric().submit(sameNameActor, newRequestId(), remove)));
    }

    /** Checks that a join runs on worker threads, by recording which threads read the clock. */
    @Test
    void joinDoesNoWorkOnCallerThread() {
        Set<Thread> workers = ConcurrentHashMap.newKeySet();
        InstantSource recordingClock = () -> {
            workers.add(Thread.currentThread());
            return clock.instant();
        };
        try (DefaultEmbeddedFabric other =
                DefaultEmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")), recordingClock)) {
            CreateTokenRequest request = CreateTokenRequest.builder().build();
            String token =
                    await(other.tokens().issue(SHOP, newRequestId(), request)).text();
            workers.clear();
            new TestPeer("box-1").join(other, token);
            assertFalse(workers.isEmpty() || workers.contains(Thread.currentThread()), workers::toString);
        }
    }
}

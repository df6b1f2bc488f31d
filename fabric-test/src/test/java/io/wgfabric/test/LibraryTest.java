package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ChangeBatch;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Cursor;
import io.wgfabric.api.Event;
import io.wgfabric.api.Limits;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.wire.CreateTokenRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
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

/** Tests the library as an application meets it, in memory. */
@Timeout(120)
class LibraryTest {
    private static final Actor SHOP = Actor.application("shop");

    private final TestClock clock = new TestClock();
    private final EmbeddedFabric fabric = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")), clock);

    @AfterEach
    void close() {
        fabric.close();
    }

    private static RequestId fresh() {
        return new RequestId(UUID.randomUUID().toString());
    }

    private static <T> T await(CompletionStage<T> answer) {
        return answer.toCompletableFuture().join();
    }

    private TokenIssuer.IssuedToken sell(String tenant) {
        return await(fabric.tenant(tenant)
                .issue(SHOP, fresh(), CreateTokenRequest.builder().unlimited().build()));
    }

    private Outcome submit(Command command) {
        return await(fabric.fabric().submit(SHOP, fresh(), command));
    }

    private static Rejection.Reason refusal(TestPeer peer, EmbeddedFabric fabric, String token) {
        return assertThrows(RejectedException.class, () -> peer.join(fabric, token))
                .rejection()
                .reason();
    }

    @Test
    void aTokenOfYesterdayAdmitsNobody() {
        String token = sell("acme").text();
        clock.advance(Duration.ofDays(1));
        assertEquals(Rejection.Reason.TOKEN_EXPIRED, refusal(new TestPeer("box-1"), fabric, token));
    }

    @Test
    void aTenantHearsOfNoOtherAndLetsInItsOwnAlone() {
        String acme = sell("acme").text();
        String globex = sell("globex").text();
        TestPeer box = new TestPeer("acme-1");
        Set<Prefix> own = Stream.of(box, new TestPeer("acme-2"))
                .map(peer -> peer.join(fabric, acme).addresses().get(0).toPrefix())
                .collect(Collectors.toSet());
        int before = Json.mapper()
                .writeValueAsString(box.netmap(fabric).orElseThrow())
                .length();
        IntStream.range(0, 20).forEach(number -> new TestPeer("globex-" + number).join(fabric, globex));

        Netmap netmap = box.netmap(fabric).orElseThrow();
        String told = Json.mapper().writeValueAsString(netmap);
        assertFalse(told.contains("globex"), told);
        assertEquals(before, told.length());
        List<FilterRule> filter =
                Objects.requireNonNull(Objects.requireNonNull(netmap.spoke()).filter());
        assertEquals(
                List.of(own),
                filter.stream().map(rule -> Set.copyOf(rule.from())).toList());
        assertEquals(2, fabric.tenant("acme").nodes().size());
        assertInstanceOf(Outcome.Rejected.class, submit(new Command.SetMeshPolicy(MeshSettings.DEFAULT)));
    }

    @Test
    void tenantsThatComeAtOnceAllGetTheirRule() {
        IntStream.range(0, 40).parallel().forEach(number -> sell("t" + number % 20));
        assertEquals(
                20,
                fabric.fabric()
                        .view()
                        .cluster()
                        .flatMap(Cluster::accessPolicy)
                        .orElseThrow()
                        .rules()
                        .size());
    }

    @Test
    void theTokenOfATenantIsForItsPeersAlone() {
        for (CreateTokenRequest.Builder wish : List.of(
                CreateTokenRequest.builder().role(Role.MGMT),
                CreateTokenRequest.builder().tags("tenant:globex"))) {
            assertThrows(
                    IllegalArgumentException.class, () -> fabric.tenant("acme").issue(SHOP, fresh(), wish.build()));
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> CreateTokenRequest.builder().uses(0));
    }

    @Test
    void eventsFollowACursor() {
        TokenIssuer.IssuedToken token = sell("acme");
        ChangeBatch first = fabric.fabric().changesAfter(Cursor.START).join();
        assertEquals(List.of(new Event.TokenCreated(token.token().id())), first.events());

        CompletableFuture<ChangeBatch> waiting =
                fabric.fabric().changesAfter(Cursor.parse(first.next().toString()));
        NodeId box = new TestPeer("box-1").join(fabric, token.text()).id();
        assertEquals(
                List.of(new Event.TokenUsed(token.token().id(), box), new Event.NodeJoined(box)),
                waiting.join().events());

        submit(new Command.RenameNode(box, new NodeName("box-2")));
        submit(new Command.ReleaseNode(NodeId.of(7)));
        submit(new Command.RemoveNode(box, "returned"));
        ChangeBatch last = fabric.fabric().changesAfter(waiting.join().next()).join();
        assertEquals(List.of(new Event.NodeChanged(box), new Event.NodeLeft(box)), last.events());

        CompletableFuture<ChangeBatch> never = fabric.fabric().changesAfter(last.next());
        fabric.close();
        assertInstanceOf(
                UnavailableException.class,
                assertThrows(CompletionException.class, never::join).getCause());
    }

    @Test
    void aCursorThatIsTooOldSaysSo() {
        IntStream.range(0, Limits.MAX_AUDIT_ENTRIES).forEach(number -> submit(new Command.ReleaseNode(NodeId.of(7))));
        ChangeBatch changes = fabric.fabric().changesAfter(Cursor.START).join();
        assertTrue(changes.missed());
        sell("acme");
        assertEquals(
                1, fabric.fabric().changesAfter(changes.next()).join().events().size());
    }

    @Test
    void theApplicationsRightsRefuseAndFailClosed() {
        TokenIssuer.IssuedToken unpaid = sell("unpaid");
        String paid = sell("paid").text();
        fabric.setAuthorizer(attempt -> attempt.action().equals("remove-node")
                ? CompletableFuture.failedFuture(new IOException("the database is gone"))
                : CompletableFuture.completedFuture(!attempt.tags().contains("tenant:unpaid")));

        assertEquals(Rejection.Reason.NOT_ALLOWED, refusal(new TestPeer("box-1"), fabric, unpaid.text()));
        assertThrows(CompletionException.class, () -> sell("unpaid"));
        NodeId box = new TestPeer("box-2").join(fabric, paid).id();
        Throwable failure = assertThrows(CompletionException.class, () -> submit(new Command.RemoveNode(box, "no")))
                .getCause();
        assertFalse(assertInstanceOf(UnavailableException.class, failure).isInDoubt());
        assertEquals(
                List.of(box),
                fabric.fabric().view().nodes().stream().map(Node::id).toList());
        assertTrue(fabric.rejections().pendingCount() > 0);

        Actor namesake = Actor.application(box.text());
        assertThrows(
                CompletionException.class,
                () -> await(fabric.fabric().submit(namesake, fresh(), new Command.RemoveNode(box, "no"))));
    }

    /** Each signature is made or checked at a time, so the threads that ask the clock are those that do the work. */
    @Test
    void aJoinDoesNoWorkOnTheCallersThread() {
        Set<Thread> workers = ConcurrentHashMap.newKeySet();
        InstantSource watched = () -> {
            workers.add(Thread.currentThread());
            return clock.instant();
        };
        try (EmbeddedFabric other = EmbeddedFabric.inMemory(List.of(Prefix.parse("10.20.0.0/16")), watched)) {
            String token = await(other.tokens()
                            .issue(SHOP, fresh(), CreateTokenRequest.builder().build()))
                    .text();
            workers.clear();
            new TestPeer("box-1").join(other, token);
            assertFalse(workers.isEmpty() || workers.contains(Thread.currentThread()), workers::toString);
        }
    }
}

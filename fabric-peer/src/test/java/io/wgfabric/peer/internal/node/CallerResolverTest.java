package io.wgfabric.peer.internal.node;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.wire.CallerResponse;
import io.wgfabric.protocol.internal.wire.CallerResponse.CallingNode;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class CallerResolverTest {
    private static final Address ADDRESS = Address.parse("10.120.0.2");
    private static final NodeName NAME = new NodeName("web");
    private static final CallingNode FIRST = new CallingNode(NodeId.of(1), NAME, true, List.of("a"));
    private static final CallingNode SECOND = new CallingNode(NodeId.of(2), NAME, true, List.of("b"));
    private static final Optional<CallingNode> UNCONFIRMED =
            Optional.of(new CallingNode(FIRST.id(), NAME, false, List.of()));
    private static final Revision REVISION = new Revision(7);
    private static final Netmap SPOKE = netmap(List.of(), new Netmap.SpokeConfig(NodeId.of(9), List.of()));
    private static final Netmap MESH = meshWith(FIRST);

    private final AtomicInteger requests = new AtomicInteger();
    private volatile Instant now = Instant.EPOCH;
    private volatile Supplier<CallerResponse> manager = () -> response(FIRST);

    @AutoClose
    private final CallerCache cache = new CallerCache(
            address -> {
                requests.incrementAndGet();
                return manager.get();
            },
            () -> now);

    private final AddressOwners owners = new AddressOwners();
    private final CallerResolver resolver = new CallerResolver(owners, cache);

    private static CallerResponse response(CallingNode node) {
        return new CallerResponse(REVISION, node, 1_000);
    }

    private static Netmap netmap(List<Member> members, Netmap.@Nullable SpokeConfig spoke) {
        return new Netmap(
                ClusterId.of(1),
                1,
                REVISION,
                Netmap.DEFAULT_MTU,
                List.of(Prefix.parse("10.120.0.0/16")),
                members,
                1,
                null,
                null,
                spoke);
    }

    private static Netmap meshWith(CallingNode node) {
        var keys = new NodePublicKeys(
                PrivateKey.generate(new SecureRandom()).publicKey(),
                PrivateKey.generate(new SecureRandom()).publicKey());
        var endpoints = new NodeEndpoints(List.of(), 51820, 51821);
        return netmap(
                List.of(new Member(node.id(), NAME, NodeRole.PEER, List.of(ADDRESS), keys, endpoints, null, null)),
                null);
    }

    private Optional<CallingNode> resolve(Netmap netmap) {
        owners.beforeApply(netmap, now);
        return resolver.resolve(netmap, ADDRESS, now);
    }

    private void expireCache() {
        now = Instant.EPOCH.plus(CallerCache.TTL);
    }

    @Test
    void asksOncePerCachePeriod() {
        IntStream.range(0, 100).parallel().forEach(i -> assertEquals(Optional.of(FIRST), resolve(MESH)));
        assertEquals(1, requests.get());
        manager = () -> new CallerResponse(REVISION, null, 0);
        expireCache();
        assertEquals(Optional.empty(), resolve(MESH));
    }

    @Test
    void subnetHostIsNobody() {
        assertEquals(Optional.empty(), resolver.resolve(SPOKE, Address.parse("192.168.7.2"), now));
        assertEquals(Optional.empty(), resolver.resolve(MESH, Address.parse("192.168.7.2"), now));
        assertEquals(0, requests.get());
    }

    @Test
    void spokeRejectsANodeThatIsYoungerThanTheConnection() {
        assertEquals(Optional.of(FIRST), resolve(SPOKE));
        assertEquals(Optional.empty(), resolver.resolve(SPOKE, ADDRESS, now.minusSeconds(2)));
    }

    @Test
    void newOwnerCountsOnlyOnceWireGuardHasDroppedTheOldOne() {
        manager = () -> response(SECOND);
        assertEquals(Optional.empty(), resolve(MESH));
        Netmap replaced = meshWith(SECOND);
        assertEquals(Optional.empty(), resolve(replaced));
        owners.afterApply(now.plusMillis(1));
        assertEquals(Optional.empty(), resolve(replaced));
        assertEquals(Optional.of(SECOND), resolver.resolve(replaced, ADDRESS, now.plusMillis(1)));
    }

    @Test
    void ignoresAManagerThatIsBehindTheNetmap() {
        manager = () -> new CallerResponse(Revision.ZERO, FIRST, 0);
        assertEquals(UNCONFIRMED, resolve(MESH));
        assertEquals(Optional.empty(), resolve(SPOKE));
    }

    @Test
    void usesTheNetmapUntilAManagerAnswersAgain() {
        manager = () -> {
            throw new ControlPlaneException(404, "not-found", "no such resource");
        };
        assertEquals(UNCONFIRMED, resolve(MESH));

        var pending = new CompletableFuture<CallerResponse>();
        manager = pending::join;
        expireCache();
        IntStream.range(0, 1_000).forEach(i -> assertEquals(UNCONFIRMED, resolve(MESH)));
        pending.complete(response(FIRST));
        await().until(() -> resolve(MESH).equals(Optional.of(FIRST)));
        assertEquals(2, requests.get());
    }
}

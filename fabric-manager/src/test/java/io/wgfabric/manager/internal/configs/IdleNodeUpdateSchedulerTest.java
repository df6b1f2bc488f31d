package io.wgfabric.manager.internal.configs;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.manager.internal.configs.IdleNodeUpdateScheduler.Deferral;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts from a cluster of 200 peers, in which an update waits for 10 seconds. */
class IdleNodeUpdateSchedulerTest {
    private static final long SECOND = 1_000_000_000L;

    private final IdleNodeUpdateScheduler scheduler = new IdleNodeUpdateScheduler();
    private final Map<NodeId, Member> members = new TreeMap<>();
    private @Nullable PublishedNetmap published;
    private int mtu = Netmap.DEFAULT_MTU;
    private long revision;

    @BeforeEach
    void deliverFirstNetmap() {
        IntStream.range(0, 200).forEach(number -> put(number, NodeRole.PEER, 0, null));
        assertEquals(Optional.empty(), publishAt(0));
    }

    private void put(int number, NodeRole role, int keyVersion, @Nullable KeyRotationPhase phase) {
        var keys = new NodePublicKeys(key(number, keyVersion), key(-number - 1, 0));
        NodeId id = NodeId.of(number);
        members.put(
                id,
                new Member(
                        id,
                        new NodeName("n" + number),
                        role,
                        List.of(),
                        keys,
                        new NodeEndpoints(List.of(), 51820, 51821),
                        null,
                        phase == null ? null : new KeyRotation(phase, Instant.EPOCH, new Revision(1))));
    }

    private static PublicKey key(int number, int version) {
        return PublicKey.of(ByteBuffer.allocate(PublicKey.BYTES)
                .putInt(number + 1_000)
                .putInt(version)
                .array());
    }

    private Optional<Deferral> publishAt(long seconds) {
        var netmap =
                new Netmap(ClusterId.of(1), 1, new Revision(++revision), mtu, List.of(), List.copyOf(members.values()));
        published = published == null
                ? PublishedNetmap.of(netmap, NetmapStreamTest.SIGNER)
                : published.next(netmap, NetmapStreamTest.SIGNER);
        return scheduler.defer(published, seconds * SECOND);
    }

    private Optional<Long> joinAt(long seconds, int number) {
        put(number, NodeRole.PEER, 0, null);
        return publishAt(seconds).map(deferral -> deferral.untilNanos() / SECOND);
    }

    @Test
    void batchesAllButTheFirstOfASeriesOfJoins() {
        assertEquals(Optional.empty(), joinAt(1, 300));
        assertEquals(Optional.of(11L), joinAt(2, 301));
        assertEquals(Optional.of(11L), joinAt(10, 302));
        assertEquals(Optional.empty(), publishAt(11));
        assertEquals(Optional.of(21L), joinAt(12, 303));
        assertEquals(Optional.empty(), publishAt(21));
        assertEquals(Optional.empty(), joinAt(31, 304));
    }

    @Test
    void waitsLessInASmallCluster() {
        IntStream.range(18, 200).forEach(number -> members.remove(NodeId.of(number)));
        assertEquals(Optional.empty(), publishAt(0));

        assertEquals(Optional.empty(), joinAt(1, 300));
        assertEquals(Optional.of(3L), joinAt(1, 301));
    }

    @Test
    void keyRotationReachesIdleNodesOnlyWhenTunnelsMove() {
        PublishedNetmap base = requireNonNull(published);
        put(7, NodeRole.PEER, 0, KeyRotationPhase.REKEY_SPARE);
        Deferral deferral = publishAt(1).orElseThrow();
        assertEquals(11 * SECOND, deferral.untilNanos());
        assertTrue(deferral.appliesTo(NodeId.of(8), base));
        assertFalse(deferral.appliesTo(NodeId.of(7), base));
        put(7, NodeRole.PEER, 0, KeyRotationPhase.MOVE_OUT);
        assertEquals(Optional.empty(), publishAt(2));
        put(7, NodeRole.PEER, 0, KeyRotationPhase.REKEY_MAIN);
        assertEquals(Optional.of(13 * SECOND), publishAt(3).map(Deferral::untilNanos));
        put(7, NodeRole.PEER, 1, KeyRotationPhase.MOVE_BACK);
        assertEquals(Optional.empty(), publishAt(4));
        put(7, NodeRole.PEER, 1, null);
        assertEquals(Optional.of(15 * SECOND), publishAt(5).map(Deferral::untilNanos));
    }

    @Test
    void nodeThatHasWaitedGetsAChangeOfItsOwnEntryAtOnce() {
        assertEquals(Optional.empty(), joinAt(1, 300));
        PublishedNetmap base = requireNonNull(published);
        put(301, NodeRole.PEER, 0, null);
        assertTrue(publishAt(2).orElseThrow().appliesTo(NodeId.of(7), base));

        put(7, NodeRole.PEER, 0, KeyRotationPhase.REKEY_SPARE);
        Deferral deferral = publishAt(3).orElseThrow();

        assertFalse(deferral.appliesTo(NodeId.of(7), base));
        assertTrue(deferral.appliesTo(NodeId.of(8), base));
    }

    @ParameterizedTest
    @ValueSource(strings = {"removal", "new key"})
    void nodeThatAlreadyKnowsANewPeerGetsItsChangesAtOnce(String change) {
        assertEquals(Optional.empty(), joinAt(1, 300));
        PublishedNetmap withoutPeer = requireNonNull(published);
        assertEquals(Optional.of(11L), joinAt(2, 301));
        PublishedNetmap withPeer = requireNonNull(published);
        put(302, NodeRole.PEER, 0, null);
        assertTrue(publishAt(3).orElseThrow().appliesTo(NodeId.of(8), withPeer));

        if (change.equals("removal")) {
            members.remove(NodeId.of(301));
        } else {
            put(301, NodeRole.PEER, 1, null);
        }

        Deferral deferral = publishAt(4).orElseThrow();
        assertTrue(deferral.appliesTo(NodeId.of(7), withoutPeer));
        assertFalse(deferral.appliesTo(NodeId.of(8), withPeer));
    }

    @ParameterizedTest
    @ValueSource(strings = {"removal", "new key", "new manager", "new settings"})
    void otherChangesEndTheWait(String change) {
        assertEquals(Optional.empty(), joinAt(1, 300));
        assertEquals(Optional.of(11L), joinAt(2, 301));

        switch (change) {
            case "removal" -> members.remove(NodeId.of(7));
            case "new key" -> put(7, NodeRole.PEER, 1, null);
            case "new manager" -> put(302, NodeRole.MGMT, 0, null);
            default -> mtu--;
        }

        assertEquals(Optional.empty(), publishAt(3));
    }
}

package io.wgfabric.agent.internal.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.reconcile.ChangedPeerTracker.Activity;
import io.wgfabric.agent.internal.reconcile.ChangedPeerTracker.ActivityCounters;
import io.wgfabric.agent.internal.reconcile.ChangedPeerTracker.PeerSubset;
import io.wgfabric.agent.internal.system.ReconcileScheduler;
import io.wgfabric.agent.internal.wireguard.InterfaceCounters;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which peers a reconcile pass covers after a change. Nodes join in numerical order. */
class ChangedPeerTrackerTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int HUBS = 3;

    private Optional<ActivityCounters> counters = Optional.empty();
    private final ChangedPeerTracker scope = new ChangedPeerTracker(() -> counters);
    private final Member self = member(5, null);
    private final List<Member> members = new ArrayList<>();
    private int mtu = 1420;
    private @Nullable List<AccessRule> rules;
    private long now;

    private static Member member(int number, @Nullable List<Prefix> routes) {
        return new Member(
                NodeId.of(number),
                new NodeName("n" + number),
                number <= HUBS ? NodeRole.MGMT : NodeRole.PEER,
                List.of(Address.parse("10.9." + number / 256 + "." + number % 256)),
                new NodePublicKeys(key(2 * number), key(2 * number + 1)),
                new NodeEndpoints(List.of(Address.parse("198.18." + number / 256 + "." + number % 256)), 51820, 51821),
                null,
                null,
                null,
                routes);
    }

    private static PublicKey key(int number) {
        return PublicKey.of(ByteBuffer.allocate(PublicKey.BYTES).putInt(number).array());
    }

    private void convergeWith(int size) {
        IntStream.rangeClosed(1, size).forEach(number -> members.add(member(number, null)));
        assertNull(next(), "the first pass must be a full pass");
    }

    /** Simulates a successful reconcile pass. Returns the peers that the pass covered. */
    private @Nullable PeerSubset next(NodeId... unstable) {
        members.sort(Comparator.comparing(Member::id));
        Netmap netmap = new Netmap(
                ClusterId.of(1),
                1,
                new Revision(1),
                mtu,
                List.of(),
                members,
                1,
                null,
                null,
                null,
                rules,
                null,
                null,
                null,
                null,
                null);
        PeerSubset subset = scope.next(netmap, self, Set.of(unstable), Activity.IDLE, now);
        scope.markConverged(netmap);
        return subset;
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100, 1_000})
    void newPeerReadsOnlyItsEntry(int size) {
        convergeWith(size);
        Member newPeer = member(size + 1, null);
        members.add(newPeer);

        PeerSubset subset = Objects.requireNonNull(next());

        assertEquals(List.of(newPeer), subset.reconciled().members());
        assertEquals(1, subset.keys(subset.evaluated()).size());
    }

    @Test
    void policyChangeUpdatesHostWithoutReadingPeers() {
        convergeWith(100);
        rules = List.of();

        PeerSubset subset = Objects.requireNonNull(next());

        assertTrue(subset.affectsHost());
        assertEquals(List.of(), subset.evaluated().members());
    }

    @Test
    void policyChangeThatAffectsRoutesNeedsFullPass() {
        members.add(member(11, List.of(Prefix.parse("192.168.7.0/24"))));
        convergeWith(10);
        rules = List.of();

        assertNull(next());
    }

    @Test
    void newKeysDoNotAffectHostButNewAddressesDo() {
        convergeWith(100);
        Member old = member(50, null);
        Member other = member(200, null);

        replace(old, old.addresses(), other.keys());
        assertFalse(Objects.requireNonNull(next()).affectsHost());
        replace(old, other.addresses(), old.keys());
        assertTrue(Objects.requireNonNull(next()).affectsHost());
    }

    private void replace(Member old, List<Address> addresses, NodePublicKeys keys) {
        members.removeIf(member -> member.id().equals(old.id()));
        members.add(
                new Member(old.id(), old.name(), old.role(), addresses, keys, old.endpoints(), null, null, null, null));
    }

    @Test
    void removedPeerIsReadButNotDesired() {
        convergeWith(100);
        Member removed = member(50, null);
        members.remove(removed);

        PeerSubset subset = Objects.requireNonNull(next());

        assertEquals(List.of(), subset.reconciled().members());
        assertEquals(Set.of(removed.keys().main()), subset.keys(subset.reconciled()));
    }

    @Test
    void reconcilesUnstablePeerWithoutNetmapChange() {
        convergeWith(100);

        PeerSubset subset = Objects.requireNonNull(next(NodeId.of(70)));
        assertEquals(List.of(member(70, null)), subset.reconciled().members());
    }

    @Test
    void changeAffectingOtherPeersTriggersFullPass() {
        convergeWith(10);
        Member router = member(11, List.of(Prefix.parse("192.168.7.0/24")));

        members.add(router);
        assertNull(next(), "full pass expected after a subnet router joins");
        members.remove(router);
        assertNull(next(), "full pass expected after a subnet router leaves");
        members.remove(member(1, null));
        assertNull(next(), "full pass expected after a hub leaves");
        mtu--;
        assertNull(next(), "full pass expected after the netmap header changes");
        members.remove(member(4, null));
        assertTrue(next() != null);
        members.add(member(4, null));
        assertTrue(next() != null);
        scope.requestFullPass();
        assertNull(next(), "full pass expected after an external interface change");
    }

    @Test
    void incrementalPassesDoNotDelayFullPass() {
        convergeWith(10);
        int fullPasses = 0;

        for (int second = 1; second <= 20; second++) {
            now += SECOND;
            members.add(member(10 + second, null));
            fullPasses += next() == null ? 1 : 0;
        }

        assertEquals(20 / ReconcileScheduler.RESYNC_INTERVAL.toSeconds(), fullPasses);
    }

    @Test
    void unconvergedPassIsFollowedByFullPass() {
        convergeWith(10);
        Netmap netmap = new Netmap(ClusterId.of(1), 1, new Revision(1), mtu, List.of(), members);

        assertTrue(scope.next(netmap, self, Set.of(), Activity.IDLE, now) != null);
        assertNull(scope.next(netmap, self, Set.of(), Activity.IDLE, now));
    }

    private void setCounters(long received, long sent, long bytes) {
        counters = Optional.of(new ActivityCounters(new InterfaceCounters(received, sent, bytes), 0));
    }

    private Netmap idleMeshOf(int size) {
        setCounters(7, 9, 1_000);
        IntStream.rangeClosed(1, size).forEach(number -> members.add(member(number, null)));
        Netmap netmap = new Netmap(ClusterId.of(1), 1, new Revision(1), mtu, List.of(), members);
        assertNull(resync(netmap));
        return netmap;
    }

    private @Nullable PeerSubset resync(Netmap netmap) {
        return resync(netmap, true);
    }

    private @Nullable PeerSubset resync(Netmap netmap, boolean pathsIdle) {
        now += ReconcileScheduler.RESYNC_INTERVAL.toNanos();
        PeerSubset subset = scope.next(netmap, self, Set.of(), pathsIdle ? Activity.IDLE : Activity.ACTIVE, now);
        scope.markConverged(netmap);
        return subset;
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100, 1_000})
    void idleMeshIsReadOnceInHalfAnHour(int size) {
        Netmap netmap = idleMeshOf(size);
        int reads = 0;
        for (int round = 1; round <= 360; round++) {
            PeerSubset subset = resync(netmap);
            reads += subset == null || !subset.idle() ? 1 : 0;
        }
        assertEquals(1, reads);
    }

    @Test
    void trafficOrSettingChangeEndsIdleState() {
        Netmap netmap = idleMeshOf(100);
        setCounters(7, 10, 1_060);
        assertNull(resync(netmap), "full pass expected after a packet gets no reply");
        setCounters(107, 110, 21_060);
        assertNull(resync(netmap), "full pass expected after application traffic");
        setCounters(0, 3, 0);
        assertNull(resync(netmap), "full pass expected after the interface is recreated");
        counters = Optional.of(new ActivityCounters(new InterfaceCounters(0, 3, 0), 1));
        assertNull(resync(netmap), "full pass expected after a host setting changes");
        assertTrue(Objects.requireNonNull(resync(netmap)).idle());
        counters = Optional.empty();
        assertNull(resync(netmap), "full pass expected when the counters are unavailable");
    }

    @ParameterizedTest
    @CsvSource({"10,24", "30,8", "100,3", "1000,3"})
    void activeNodeRunsFewerFullPassesInALargerCluster(int size, int inTwoMinutes) {
        Netmap netmap = idleMeshOf(size);
        int fullPasses = 0;
        for (int round = 0; round < 24; round++) {
            fullPasses += resync(netmap, false) == null ? 1 : 0;
        }
        assertEquals(inTwoMinutes, fullPasses);
        assertTrue(Objects.requireNonNull(scope.next(netmap, self, Set.of(), Activity.ACTIVE, now + SECOND))
                .idle());
    }

    @Test
    void failureOrResolverChangeDoesNotWaitForTheLongerInterval() {
        Netmap netmap = idleMeshOf(100);
        assertNotNull(resync(netmap, false));
        counters = Optional.of(new ActivityCounters(new InterfaceCounters(7, 9, 1_000), 1));
        assertNull(resync(netmap, false));
        now += ReconcileScheduler.RESYNC_INTERVAL.toNanos();
        assertNull(scope.next(netmap, self, Set.of(), Activity.OUT_OF_DATE, now));
    }
}

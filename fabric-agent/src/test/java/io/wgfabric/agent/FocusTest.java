package io.wgfabric.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.wireguard.Packets;
import io.wgfabric.api.Address;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.nio.ByteBuffer;
import java.time.Instant;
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

/** Counts the entries that an agent looks at for a change. Nodes join in the order of their numbers. */
class FocusTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int HUBS = 3;

    private Optional<Focus.Signs> signs = Optional.empty();
    private final Focus focus = new Focus(() -> signs);
    private final Member self = member(5, null);
    private final List<Member> members = new ArrayList<>();
    private int mtu = 1420;
    private long now;

    private static Member member(int number, @Nullable List<Prefix> routes) {
        return new Member(
                NodeId.of(number),
                new NodeName("n" + number),
                number <= HUBS ? Role.MGMT : Role.PEER,
                List.of(Address.parse("10.9." + number / 256 + "." + number % 256)),
                new NodeKeys(key(2 * number), key(2 * number + 1)),
                new NodeEndpoints(List.of(Address.parse("198.18." + number / 256 + "." + number % 256)), 51820, 51821),
                Instant.EPOCH.plusSeconds(number),
                null,
                null,
                null,
                routes);
    }

    private static PublicKey key(int number) {
        return PublicKey.of(ByteBuffer.allocate(PublicKey.BYTES).putInt(number).array());
    }

    private void settleAmong(int size) {
        IntStream.rangeClosed(1, size).forEach(number -> members.add(member(number, null)));
        assertNull(next(), "the first comparison is of all");
    }

    /** Compares, and finds nothing left to do. */
    private Focus.@Nullable Part next(NodeId... restless) {
        members.sort(Comparator.comparing(Member::id));
        Netmap netmap = new Netmap(ClusterId.of(1), 1, new Revision(1), mtu, List.of(), members);
        Focus.Part part = focus.next(netmap, self, Set.of(restless), Set.of(), now);
        focus.settle(netmap);
        return part;
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100, 1_000})
    void aNewcomerCostsItsOwnEntryAndThoseOfTheHubs(int size) {
        settleAmong(size);
        Member newcomer = member(size + 1, null);
        members.add(newcomer);

        Focus.Part part = Objects.requireNonNull(next());

        assertEquals(List.of(newcomer), part.mended().members());
        assertEquals(HUBS + 1, part.keys(part.looked()).size());
    }

    @Test
    void theEntryOfWhoLeftIsReadAndNotWanted() {
        settleAmong(100);
        Member left = member(50, null);
        members.remove(left);

        Focus.Part part = Objects.requireNonNull(next());

        assertEquals(List.of(), part.mended().members());
        assertEquals(Set.of(left.keys().main()), part.keys(part.mended()));
    }

    @Test
    void aPairWhosePathNeedsAttentionIsComparedWithoutAChange() {
        settleAmong(100);

        assertEquals(
                List.of(member(70, null)),
                Objects.requireNonNull(next(NodeId.of(70))).mended().members());
    }

    @Test
    void whatOthersDependOnHasAllCompared() {
        settleAmong(10);
        Member router = member(11, List.of(Prefix.parse("192.168.7.0/24")));

        members.add(router);
        assertNull(next(), "a router came");
        members.remove(router);
        assertNull(next(), "it went");
        members.remove(member(1, null));
        assertNull(next(), "a hub went");
        mtu--;
        assertNull(next(), "the header changed");
        members.remove(member(4, null));
        assertTrue(next() != null);
        members.add(member(4, null));
        assertNull(next(), "this node begins the handshake with an older one");
        focus.widen();
        assertNull(next(), "somebody changed the interface");
    }

    @Test
    void changesDoNotPutOffTheComparisonOfAll() {
        settleAmong(10);
        int ofAll = 0;

        for (int second = 1; second <= 20; second++) {
            now += SECOND;
            members.add(member(10 + second, null));
            ofAll += next() == null ? 1 : 0;
        }

        assertEquals(20 / Pace.REPAIR.toSeconds(), ofAll);
    }

    @Test
    void aComparisonThatLeftSomethingToDoIsFollowedByOneOfAll() {
        settleAmong(10);
        Netmap netmap = new Netmap(ClusterId.of(1), 1, new Revision(1), mtu, List.of(), members);

        assertTrue(focus.next(netmap, self, Set.of(), Set.of(), now) != null);
        assertNull(focus.next(netmap, self, Set.of(), Set.of(), now));
    }

    private void count(long received, long sent, long bytes) {
        signs = Optional.of(new Focus.Signs(new Packets(received, sent, bytes), 0));
    }

    private Netmap restAmong(int size) {
        count(7, 9, 1_000);
        IntStream.rangeClosed(1, size).forEach(number -> members.add(member(number, null)));
        Netmap netmap = new Netmap(ClusterId.of(1), 1, new Revision(1), mtu, List.of(), members);
        assertNull(round(netmap));
        return netmap;
    }

    private Focus.@Nullable Part round(Netmap netmap, NodeId... unmet) {
        now += Pace.REPAIR.toNanos();
        Focus.Part part = focus.next(netmap, self, Set.of(), Set.of(unmet), now);
        focus.settle(netmap);
        return part;
    }

    @ParameterizedTest
    @CsvSource({"10, 12", "33, 3", "100, 2", "1000, 2"})
    void atRestALargerMeshIsReadLessOften(int size, int inAMinute) {
        Netmap netmap = restAmong(size);
        int read = 0;
        for (int round = 1; round <= 12; round++) {
            count(7 + round, 9 + round, 1_000 + 88 * round);
            Focus.Part part = round(netmap);
            read += part == null || !part.idle() ? 1 : 0;
        }
        assertEquals(inAMinute, read);
    }

    @Test
    void trafficOrAChoiceOfTheHostEndsTheRest() {
        Netmap netmap = restAmong(100);
        count(7, 10, 1_060);
        assertNull(round(netmap), "a packet got no answer");
        count(107, 110, 1_061 + 100 * Focus.ECHO_BYTES);
        assertNull(round(netmap), "two nodes talk");
        count(0, 3, 0);
        assertNull(round(netmap), "the interface is a new one");
        signs = Optional.of(new Focus.Signs(new Packets(0, 3, 0), 1));
        assertNull(round(netmap), "the administrator has chosen an exit node");
        assertTrue(Objects.requireNonNull(round(netmap)).idle());
        signs = Optional.empty();
        assertNull(round(netmap), "changes may go unheard");
    }

    @Test
    void aPairWithoutASessionIsComparedInEachRound_butNotWithEachChange() {
        Netmap netmap = restAmong(100);
        assertEquals(
                List.of(member(70, null)),
                Objects.requireNonNull(round(netmap, NodeId.of(70))).mended().members());
        assertTrue(Objects.requireNonNull(focus.next(netmap, self, Set.of(), Set.of(NodeId.of(70)), now + SECOND))
                .idle());
    }
}

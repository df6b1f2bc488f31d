package io.wgfabric.protocol.internal.netmap;

import static io.wgfabric.protocol.internal.netmap.TestNetmaps.SIGNER;
import static io.wgfabric.protocol.internal.netmap.TestNetmaps.mesh;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NetmapDeltaTest {

    @Test
    void joinDeltaContainsOnlyNewMember() {
        NetmapWithDigest before = NetmapWithDigest.of(mesh(10, 100));
        NetmapWithDigest after = before.next(mesh(11, 101));

        NetmapDelta delta = NetmapDelta.between(before, after);

        assertEquals(List.of(TestNetmaps.member(100, 0)), delta.changed());
        assertEquals(List.of(), delta.removed());
        assertNull(delta.header());
        assertEquals(after.netmap(), before.apply(delta).netmap());
    }

    @Test
    void joinDeltaIsSmall() {
        NetmapWithDigest before = NetmapWithDigest.of(mesh(1_000, 100));
        NetmapWithDigest after = before.next(mesh(1_001, 101));

        String line = SIGNER.sign(NetmapDelta.between(before, after)).line();

        assertTrue(line.length() + 1 <= 600, line.length() + ": " + line);
    }

    @Test
    void changedHeaderIsSentInFull() {
        Netmap old = mesh(10, 3);
        Netmap changed = new Netmap(
                old.cluster(), 1, new Revision(11), 1280, List.of(Prefix.parse("10.0.0.0/8")), old.members());
        NetmapWithDigest before = NetmapWithDigest.of(old);

        NetmapDelta delta = NetmapDelta.between(before, before.next(changed));

        assertEquals(changed, before.apply(delta).netmap());
        assertEquals(List.of(), delta.changed());
        assertEquals(changed.header(), delta.header());
    }

    @Test
    void digestCoversContentButNotRevision() {
        NetmapWithDigest mesh = NetmapWithDigest.of(mesh(10, 5));

        assertEquals(mesh.digest(), NetmapWithDigest.of(mesh(99, 5)).digest());
        NetmapWithDigest grown = NetmapWithDigest.of(mesh(9, 4)).next(mesh(10, 5));
        assertEquals(mesh.digest(), grown.digest());
        assertNotEquals(mesh.digest(), NetmapWithDigest.of(mesh(10, 6)).digest());
        Netmap old = mesh.netmap();
        Netmap smallerMtu = new Netmap(old.cluster(), 1, old.revision(), 1280, old.pools(), old.members());
        assertFalse(mesh.digest().equals(NetmapWithDigest.of(smallerMtu).digest()));
    }

    /** A random sequence of netmaps, one per revision. */
    private static final class NetmapHistory {
        final List<Netmap> states = new ArrayList<>();

        NetmapHistory(SplittableRandom random) {
            TreeMap<NodeId, Member> members = new TreeMap<>();
            int mtu = Netmap.DEFAULT_MTU;
            for (int revision = 1; revision <= 40; revision++) {
                int number = random.nextInt(6);
                switch (random.nextInt(8)) {
                    case 0 -> members.remove(NodeId.of(number));
                    // Use few versions, so that many changes are reverted.
                    case 1, 2, 3, 4 -> members.put(NodeId.of(number), TestNetmaps.member(number, random.nextInt(2)));
                    case 5 -> mtu = 1280 + random.nextInt(2);
                    default -> {}
                }
                Netmap base = TestNetmaps.netmap(revision, members.values().stream());
                states.add(new Netmap(base.cluster(), 1, base.revision(), mtu, base.pools(), base.members()));
            }
        }

        Netmap at(Revision revision) {
            return states.get((int) revision.number() - 1);
        }
    }

    /** A fake manager that publishes a generated sequence of netmaps. It skips revisions at random. */
    private static final class FakeManager {
        private final NetmapHistory history;
        private PublishedNetmap published;
        private int position;

        FakeManager(NetmapHistory history, int first) {
            this.history = history;
            position = first;
            published = PublishedNetmap.of(history.states.get(first), SIGNER);
        }

        void poll(SplittableRandom random, Revision nodeRevision) {
            position = Math.min(history.states.size() - 1, position + random.nextInt(5));
            Netmap latest = history.states.get(position);
            boolean behindNode = published.netmap().revision().isBefore(nodeRevision)
                    && !latest.revision().isBefore(nodeRevision);
            if (!latest.contentEquals(published.netmap()) || behindNode) {
                published = published.next(latest, SIGNER);
            }
        }

        boolean isDone() {
            return position == history.states.size() - 1;
        }
    }

    /**
     * Tests a node that receives netmap deltas from two managers in turn. It must either apply each delta, or detect a
     * gap and fetch a full netmap.
     */
    @Test
    void interleavedDeltasFromTwoManagersConverge() {
        long seed = new SplittableRandom().nextLong();
        int gaps = 0;
        int deltas = 0;
        for (int run = 0; run < 25; run++) {
            SplittableRandom random = new SplittableRandom(seed + run);
            NetmapHistory history = new NetmapHistory(random);
            FakeManager[] managers = {
                new FakeManager(history, random.nextInt(3)), new FakeManager(history, random.nextInt(3))
            };
            NetmapVerifier verifier = TestNetmaps.verifier();
            VerifiedNetmap node = verifier.verify(managers[0].published.signed(), 1);
            while (!managers[0].isDone() || !managers[1].isDone()) {
                FakeManager manager = managers[random.nextInt(2)];
                manager.poll(random, node.netmap().revision());
                PublishedNetmap published = manager.published;
                while (node.stateVersion().isBefore(published.stateVersion())) {
                    PublishedNetmap.PublishedDelta delta = published.deltaSince(node.stateVersion());
                    try {
                        if (delta == null) {
                            throw new MissedNetmapDeltaException("the manager has no delta for this revision");
                        }
                        node = verifier.applyDelta(node, delta.text(), 1);
                        deltas++;
                    } catch (MissedNetmapDeltaException e) {
                        node = verifier.verify(published.signed(), 1);
                        gaps++;
                    }
                    Netmap expected = history.at(node.netmap().revision());
                    assertEquals(expected, node.netmap(), "netmap differs from the history, seed " + (seed + run));
                }
                assertEquals(
                        published.digest(),
                        published.digestAt(published.netmap().revision()).orElseThrow());
            }
            for (FakeManager manager : managers) {
                assertTrue(
                        manager.published.netmap().contentEquals(history.states.get(history.states.size() - 1)),
                        "final netmap differs from the history, seed " + (seed + run));
            }
        }
        assertTrue(
                deltas > gaps,
                "expected more deltas than gaps, but got " + deltas + " deltas and " + gaps + " gaps, seed " + seed);
        assertTrue(gaps > 0, "expected a reverted change to cause at least one gap, seed " + seed);
    }

    @Test
    void deltaMustAdvanceRevision() {
        NetmapWithDigest mesh = NetmapWithDigest.of(mesh(5, 1));
        assertThrows(IllegalArgumentException.class, () -> NetmapDelta.between(mesh, mesh));
        assertEquals(
                List.of(NodeId.of(0)),
                NetmapDelta.between(mesh, mesh.next(TestNetmaps.netmap(6, Stream.of())))
                        .removed());
    }
}

package io.wgfabric.protocol.internal.netmap;

import static io.wgfabric.protocol.internal.netmap.TestNetmaps.SIGNER;
import static io.wgfabric.protocol.internal.netmap.TestNetmaps.mesh;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PublishedNetmapTest {
    private static StateVersion stateVersion(long revision) {
        return new StateVersion(1, new Revision(revision));
    }

    private static int bytes(SignedNetmap signed) {
        return signed.deltas().stream().mapToInt(String::length).sum();
    }

    @Test
    void changeAddsDeltaAndKeepsBase() {
        PublishedNetmap first = PublishedNetmap.of(mesh(1, 50), SIGNER);
        PublishedNetmap second = first.next(mesh(2, 51), SIGNER);

        assertEquals(first.signed().base(), second.signed().base());
        assertEquals(1, second.signed().deltas().size());
        assertEquals(new Revision(2), second.stateVersion().revision());
        assertNull(first.deltaSince(stateVersion(1)));
        assertEquals(
                new Revision(2),
                Objects.requireNonNull(second.deltaSince(stateVersion(1))).revision());
    }

    @Test
    @Tag("slow")
    void signsNewBaseOnlyWhenDeltasOutgrowIt() {
        PublishedNetmap published = PublishedNetmap.of(mesh(1, 20), SIGNER);
        String base = published.signed().base();
        int bases = 0;
        int changes = 150;
        for (int i = 0; i < changes; i++) {
            published = published.next(mesh(2 + i, 21 + i), SIGNER);
            SignedNetmap signed = published.signed();
            assertTrue(bytes(signed) <= signed.base().length());
            assertEquals(
                    mesh(2 + i, 21 + i),
                    TestNetmaps.verifier().verify(signed, 1).netmap());
            if (!signed.base().equals(base)) {
                base = signed.base();
                bases++;
            }
        }
        // The base roughly doubles each time, so growing from 20 to 170 members needs only a few bases.
        assertTrue(
                bases >= 2 && bases <= 8,
                "unexpected number of base netmaps: " + bases + " for " + changes + " changes");
    }

    @Test
    void laggingNodeGetsDeltasAcrossNewBase() {
        PublishedNetmap published = PublishedNetmap.of(mesh(1, 10), SIGNER);
        long revision = 1;
        for (int bases = 0; bases < 3; bases++) {
            String base = published.signed().base();
            while (published.signed().base().equals(base)) {
                revision++;
                published = published.next(mesh(revision, 10 + (int) revision), SIGNER);
            }
        }
        assertEquals(0, published.signed().deltas().size());
        assertEquals(
                new Revision(revision),
                Objects.requireNonNull(published.deltaSince(stateVersion(revision - 1)))
                        .revision());
        assertNull(published.deltaSince(stateVersion(1)), "a node that is too far behind must get no delta");
        assertNull(
                published.deltaSince(new StateVersion(2, new Revision(revision - 1))),
                "a node in another epoch must get no delta");
    }

    @Test
    @Tag("slow")
    void nodesThatLagByAFewMembersShareOneCatchUpDelta() {
        PublishedNetmap published = PublishedNetmap.of(mesh(1, 400), SIGNER);
        for (int revision = 2; revision <= 120; revision++) {
            published = published.next(mesh(revision, 399 + revision), SIGNER);
        }
        VerifiedNetmap later = TestNetmaps.verifier()
                .verify(PublishedNetmap.of(mesh(50, 449), SIGNER).signed(), 1);

        var shared = Objects.requireNonNull(published.deltaSince(stateVersion(10)));

        assertSame(shared, published.deltaSince(later.stateVersion()));
        assertEquals(
                published.netmap(),
                TestNetmaps.verifier().applyDelta(later, shared.text(), 1).netmap());
        assertEquals(
                new Revision(9),
                Objects.requireNonNull(published.deltaSince(stateVersion(9))).previous());
        assertEquals(
                new Revision(117),
                Objects.requireNonNull(published.deltaSince(stateVersion(117))).previous());
    }

    @Test
    void newSignerStartsNewBase() {
        PublishedNetmap published = PublishedNetmap.of(mesh(1, 10), SIGNER).next(mesh(2, 11), SIGNER);
        NetmapSigner second = TestNetmaps.signer(TestNetmaps.CLUSTER, 2, TestNetmaps.CA);

        PublishedNetmap restarted = published.next(mesh(3, 12), second);

        assertEquals(0, restarted.signed().deltas().size());
        assertNull(restarted.deltaSince(stateVersion(2)));
        assertNotEquals(published.signer().id(), restarted.signer().id());
    }

    @Test
    void signsFullNetmapOnDemand() {
        PublishedNetmap published = PublishedNetmap.of(mesh(1, 10), SIGNER).next(mesh(2, 11), SIGNER);

        PublishedNetmap rebased = published.rebase();

        assertEquals(mesh(2, 11), TestNetmaps.verifier().verify(rebased.signed().base()));
        assertSame(rebased, rebased.rebase());
        assertNotNull(rebased.deltaSince(stateVersion(1)));
    }

    @Test
    void knowsDigestsOfRetainedRevisions() {
        PublishedNetmap published = PublishedNetmap.of(mesh(1, 10), SIGNER)
                .next(mesh(3, 11), SIGNER)
                .next(mesh(7, 12), SIGNER);

        assertEquals(Optional.of(NetmapWithDigest.of(mesh(3, 11)).digest()), published.digestAt(new Revision(3)));
        assertEquals(Optional.empty(), published.digestAt(new Revision(5)));
        assertEquals(Optional.of(published.digest()), published.digestAt(new Revision(7)));
        assertEquals(Optional.of(published.digest()), published.digestAt(new Revision(9)));
    }

    @Test
    void restartedManagerRecognizesANetmapByItsDigest() {
        VerifiedNetmap stored = TestNetmaps.verifier()
                .verify(PublishedNetmap.of(mesh(3, 10), SIGNER).signed(), 1);
        PublishedNetmap restarted = PublishedNetmap.of(mesh(50, 10), SIGNER);

        for (PublishedNetmap published : List.of(restarted, restarted.next(mesh(51, 11), SIGNER))) {
            var delta = Objects.requireNonNull(published.deltaSince(stored.stateVersion(), stored.digest()));
            assertEquals(
                    published.netmap(),
                    TestNetmaps.verifier().applyDelta(stored, delta.text(), 1).netmap());
            assertNull(published.deltaSince(
                    stored.stateVersion(), NetmapWithDigest.of(mesh(3, 9)).digest()));
        }
    }
}

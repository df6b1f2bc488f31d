package io.wgfabric.core.internal.presence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.NetmapWithDigest;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.Lease;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class OutdatedNetmapDetectorTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);
    private static final NodeId NODE = NodeId.of(5);
    private static final Duration GRACE = Lease.INITIAL.overdueAfter();
    private static final Instant START = Instant.parse("2026-03-01T12:00:00Z");

    private final NetmapSigner signer = signer();
    private final OutdatedNetmapDetector detector = new OutdatedNetmapDetector();
    private PublishedNetmap published = PublishedNetmap.of(netmap(1), signer);
    private Instant now = START;
    private long stateRevision = 1;

    private static NetmapSigner signer() {
        CertificateAuthority ca = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), START);
        KeyPair keyPair = KeyPairs.generateEd25519();
        return new NetmapSigner(
                keyPair.getPrivate(), ca.issueNetmapSigner(CLUSTER, 1, keyPair.getPublic(), START), ca.certificate());
    }

    private static Netmap netmap(long revision) {
        Prefix pool = Prefix.parse("10." + revision + ".0.0/16");
        return new Netmap(CLUSTER, 1, new Revision(revision), 1420, List.of(pool), List.of());
    }

    private static Bytes digest(long revision) {
        return NetmapWithDigest.of(netmap(revision)).digest();
    }

    private void change(long revision) {
        published = published.next(netmap(revision), signer);
        stateRevision = revision;
    }

    private void sendHeartbeats(long applied, @Nullable Bytes digest, Duration period) {
        Revision revision = new Revision(applied);
        Heartbeat heartbeat = Heartbeat.builder(1, revision, revision, "1", "test")
                .digest(digest)
                .tunnels(List.of())
                .traffic(new TrafficStats(null, null, 0, 0))
                .build();
        Instant end = now.plus(period);
        while (now.isBefore(end)) {
            detector.onHeartbeat(
                    NODE, heartbeat, GRACE, published, new StateVersion(1, new Revision(stateRevision)), now);
            now = now.plus(Lease.INITIAL.renewEvery());
        }
    }

    private void sendHeartbeats(long applied, @Nullable Bytes digest) {
        sendHeartbeats(applied, digest, GRACE.multipliedBy(3));
    }

    @Test
    void matchingNetmapIsNotDrift() {
        sendHeartbeats(1, digest(1));
        stateRevision = 4;
        sendHeartbeats(4, digest(1));
        assertNull(detector.describe(NODE));
        assertEquals(0, detector.count());
    }

    @Test
    void sameContentAtEarlierRevisionIsNotDrift() {
        change(7);
        sendHeartbeats(5, digest(7));
        assertNull(detector.describe(NODE));
    }

    @Test
    void reportsDifferentNetmapAfterGracePeriod() {
        sendHeartbeats(1, digest(9), GRACE);
        assertNull(detector.describe(NODE));
        sendHeartbeats(1, digest(9));
        assertTrue(String.valueOf(detector.describe(NODE)).contains("its netmap at revision 1 of epoch 1 differs"));
        assertEquals(1, detector.count());
        sendHeartbeats(1, digest(1));
        assertNull(detector.describe(NODE));
    }

    @Test
    void reportsStaleNetmapAfterGracePeriod() {
        sendHeartbeats(1, digest(1));
        change(2);
        sendHeartbeats(1, digest(1), GRACE);
        assertNull(detector.describe(NODE));
        sendHeartbeats(1, digest(1));
        assertTrue(
                String.valueOf(detector.describe(NODE)).contains("should be at revision 2"), detector.describe(NODE));
    }

    @Test
    void slightLagDuringFrequentChangesIsNotDrift() {
        for (int revision = 2; revision < 60; revision++) {
            change(revision);
            sendHeartbeats(revision - 1, digest(revision - 1), Lease.INITIAL.renewEvery());
        }
        assertNull(detector.describe(NODE));
        assertEquals(0, detector.count());
    }

    @Test
    void ignoresUnknownRevisionsAndMissingDigests() {
        sendHeartbeats(7, digest(9));
        assertNull(detector.describe(NODE));
        sendHeartbeats(1, null);
        assertNull(detector.describe(NODE));
    }

    @Test
    void forgetsRemovedNode() {
        sendHeartbeats(1, digest(9));
        assertNotNull(detector.describe(NODE));
        detector.retain(id -> false);
        assertNull(detector.describe(NODE));
    }

    @Test
    void countsNetmapsRejectedByNodes() {
        for (long total : new long[] {0, 2, 2, 5, 1}) {
            detector.recordRejections(NODE, total, now);
        }
        // The agent's counter resets when it restarts.
        assertEquals(6, detector.rejectedCount());
    }
}

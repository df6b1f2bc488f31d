package io.wgfabric.agent.internal.paths;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import org.junit.jupiter.api.Test;

class RoundTripComparatorTest {
    private static final NetworkPath UPLINK = new NetworkPath.Direct(Endpoint.parse("192.0.2.2:51820"));
    private static final NetworkPath LAN = new NetworkPath.Direct(Endpoint.parse("10.0.0.2:51820"));

    private final RoundTripComparator comparator = new RoundTripComparator();

    /** Returns whether the last of the samples selects the path. */
    private boolean record(NetworkPath path, long... roundTrips) {
        boolean selects = false;
        for (long roundTrip : roundTrips) {
            comparator.startRound();
            comparator.record(path, roundTrip);
            selects = comparator.compete(path, roundTrip, UPLINK);
        }
        return selects;
    }

    @Test
    void selectsPathThatIsFasterTwiceInARow() {
        assertFalse(record(UPLINK, 88, 88));
        assertFalse(record(LAN, 2, 90, 2));
        assertTrue(record(LAN, 2));
    }

    @Test
    void keepsSimilarPathWhoseQueueIsFull() {
        assertFalse(record(UPLINK, 88, 3_000, 3_000));
        assertFalse(record(LAN, 70, 70, 70));
    }

    @Test
    void keepsDirectPathAlthoughARelayIsFaster() {
        assertFalse(record(UPLINK, 88, 88));
        assertFalse(record(new NetworkPath.Relayed(NodeId.of(9)), 2, 2));
    }

    @Test
    void lostCheckEndsAWinningStreak() {
        assertFalse(record(UPLINK, 88));
        assertFalse(record(LAN, 2));
        comparator.startRound();
        assertFalse(record(LAN, 2));
    }
}

package io.wgfabric.agent.internal.paths;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TrafficMeterTest {
    private final TrafficMeter meter = new TrafficMeter();

    private PathEvent.CountersRead observe(long received, long sent) {
        return meter.observe(new ObservedPeerState(Set.of(), null, 0, Instant.EPOCH, received, sent), Instant.EPOCH);
    }

    @BeforeEach
    void firstLiveEntryCountsAsTraffic() {
        assertTrue(observe(0, 0).traffic());
    }

    @Test
    void keepaliveDoesNotRepeatSampledTraffic() {
        assertTrue(meter.sample(new PeerTraffic(500, 500)).traffic());
        assertEquals(new PathEvent.CountersRead(false, true, null), observe(532, 500));
        assertFalse(meter.sample(null).traffic());
    }

    @Test
    void trafficOfAnIdleConnectionIsLeftToTheNextEntry() {
        assertTrue(meter.sampleIdle(new PeerTraffic(500, 500)));
        assertTrue(observe(500, 500).traffic());
    }

    @Test
    void entryBetweenSamplesDoesNotHideUnansweredData() {
        assertTrue(observe(0, 500).traffic());
        assertTrue(meter.sample(new PeerTraffic(0, 500)).becameOneWay());
        assertFalse(meter.sample(new PeerTraffic(0, 900)).becameOneWay());
        assertTrue(meter.sendsOneWay());
        assertFalse(meter.sample(null).traffic());
        assertFalse(meter.sendsOneWay());
    }
}

package io.wgfabric.core.internal.presence;

import static io.wgfabric.core.DynamicProxyStubs.stub;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how managers with skewed clocks agree on the current time. */
class ClusterClockTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private final Map<String, Duration> skew = new LinkedHashMap<>();
    private final Map<String, ClusterClock> clocks = new LinkedHashMap<>();
    private Instant now = START;
    private int datagrams;

    private void createManagers(int count) {
        TreeSet<String> voters = new TreeSet<>();
        for (int i = 1; i <= count; i++) {
            voters.add("m" + i);
        }
        for (String id : voters) {
            skew.put(id, Duration.ZERO);
            RaftMemberStatus status =
                    new RaftMemberStatus(id, RaftRole.FOLLOWER, "m1", 1, 1, 1, 1, voters, Set.copyOf(voters));
            InMemoryReplicatedLog delegate = new InMemoryReplicatedLog();
            ReplicatedLog log = stub(ReplicatedLog.class, (proxy, method, arguments) -> {
                if (method.getName().equals("broadcast")) {
                    deliver(id, (byte[]) arguments[0]);
                    return null;
                }
                return method.getName().equals("status") ? status : method.invoke(delegate, arguments);
            });
            clocks.put(id, new ClusterClock(() -> now.plus(skew(id)), () -> now, log));
        }
    }

    private Duration skew(String id) {
        return skew.getOrDefault(id, Duration.ZERO);
    }

    private void deliver(String sender, byte[] datagram) {
        datagrams++;
        clocks.forEach((id, clock) -> assertTrue(id.equals(sender) || clock.receive(sender, datagram)));
    }

    private void broadcastAll() {
        List.copyOf(clocks.values()).forEach(ClusterClock::tick);
    }

    private ClusterClock clock(String id) {
        return Optional.ofNullable(clocks.get(id)).orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT61S", "PT-61S", "PT48H", "PT-48H", "PT438000H", "PT-438000H"})
    void majorityOutvotesSkewedClock(Duration offset) {
        createManagers(3);
        skew.put("m3", offset);
        broadcastAll();

        clocks.values().forEach(clock -> assertEquals(Optional.of(now), clock.clusterTime()));
        assertEquals(Optional.of(offset), clock("m3").skew());
        assertEquals(Optional.of(Duration.ZERO), clock("m1").skew());

        skew.put("m3", Duration.ZERO);
        now = now.plusSeconds(1);
        broadcastAll();
        clocks.values().forEach(clock -> assertEquals(Optional.of(Duration.ZERO), clock.skew()));
    }

    @Test
    void twoManagersUseEarlierClockAndBothReportSkew() {
        createManagers(2);
        skew.put("m2", Duration.ofDays(2));
        broadcastAll();

        assertEquals(Optional.of(now), clock("m1").clusterTime());
        assertEquals(Optional.of(now), clock("m2").clusterTime());
        assertEquals(Optional.of(Duration.ofDays(-2)), clock("m1").skew());
        assertEquals(Optional.of(Duration.ofDays(2)), clock("m2").skew());
    }

    /**
     * Tests that one wrong clock does not affect the time that other managers use for certificates. With two managers,
     * each must trust its own clock, or a slow one would make the other issue expired certificates.
     */
    @Test
    void certificateTimeIsClampedToMajorityRange() {
        createManagers(2);
        skew.put("m2", Duration.ofDays(-8));
        broadcastAll();
        assertEquals(now, clock("m1").instant());
        assertEquals(now.minus(Duration.ofDays(8)), clock("m2").instant());

        createManagers(3);
        broadcastAll();
        skew.put("m2", Duration.ofDays(-8));
        skew.put("m3", Duration.ofSeconds(1));
        broadcastAll();
        clocks.values().forEach(clock -> assertEquals(now, clock.instant()));
    }

    @Test
    void requestsClockReadingsUntilMajorityIsKnown() {
        createManagers(3);
        assertEquals(Optional.empty(), clock("m1").clusterTime());
        assertEquals(now, clock("m1").instant());
        clock("m1").tick();
        assertEquals(Optional.of(now), clock("m1").clusterTime());
    }

    @Test
    void steadyClocksAreRarelySent() {
        createManagers(3);
        broadcastAll();
        broadcastAll();
        datagrams = 0;
        for (int i = 0; i < 2 * ClusterClock.RESEND_TICKS; i++) {
            now = now.plus(ClusterClock.TICK_INTERVAL);
            broadcastAll();
        }
        assertEquals(2 * 3, datagrams);
    }

    @Test
    void singleManagerUsesOwnClock() {
        createManagers(1);
        skew.put("m1", Duration.ofDays(2));
        assertEquals(Optional.of(now.plus(Duration.ofDays(2))), clock("m1").clusterTime());
        assertEquals(Optional.of(Duration.ZERO), clock("m1").skew());
    }

    @Test
    void delayedMessageDoesNotMoveTimeBackward() {
        createManagers(2);
        broadcastAll();
        skew.put("m2", Duration.ofMillis(-300));
        broadcastAll();
        assertEquals(Optional.of(now), clock("m1").clusterTime());
    }

    @Test
    void uptimeNeverOutrunsRealTime() {
        createManagers(1);
        ClusterClock clock = clock("m1");
        clock.advanceUptime(START.plus(Duration.ofDays(99)));
        now = now.plusSeconds(7);
        skew.put("m1", Duration.ofDays(2));
        clock.advanceUptime(START.plus(Duration.ofDays(99)).plusSeconds(3));
        assertEquals(START.plus(Duration.ofDays(99)).plusSeconds(7), clock.uptime());
    }

    @Test
    void ignoresNonClockDatagrams() {
        createManagers(2);
        assertFalse(clock("m1").receive("m2", "[]".getBytes(StandardCharsets.UTF_8)));
        assertFalse(clock("m1").receive("m2", new byte[0]));
        assertTrue(clock("m1").receive("m2", "{\"clock\":7}".getBytes(StandardCharsets.UTF_8)));
        assertEquals(Optional.empty(), clock("m1").clusterTime());
    }
}

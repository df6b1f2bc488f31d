package io.wgfabric.core.presence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.InProcessLog;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.log.ReplicatedLog;
import java.lang.reflect.Proxy;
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

/** Tests managers whose clocks differ, and what each of them takes for the time. */
class ClusterClockTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private final Map<String, Duration> ahead = new LinkedHashMap<>();
    private final Map<String, ClusterClock> clocks = new LinkedHashMap<>();
    private Instant now = START;

    private void managers(int number) {
        TreeSet<String> voters = new TreeSet<>();
        for (int i = 1; i <= number; i++) {
            voters.add("m" + i);
        }
        for (String id : voters) {
            ahead.put(id, Duration.ZERO);
            LogStatus status = new LogStatus(id, LogStatus.Role.FOLLOWER, "m1", 1, 1, 1, voters, Set.copyOf(voters));
            InProcessLog rest = new InProcessLog();
            ReplicatedLog log = (ReplicatedLog) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {ReplicatedLog.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("broadcast")) {
                            tell(id, (byte[]) arguments[0]);
                            return null;
                        }
                        return method.getName().equals("status") ? status : method.invoke(rest, arguments);
                    });
            clocks.put(id, new ClusterClock(() -> now.plus(ahead(id)), () -> now, log));
        }
    }

    private Duration ahead(String id) {
        return ahead.getOrDefault(id, Duration.ZERO);
    }

    private void tell(String from, byte[] datagram) {
        clocks.forEach((id, clock) -> assertTrue(id.equals(from) || clock.told(from, datagram)));
    }

    private void tellAll() {
        List.copyOf(clocks.values()).forEach(ClusterClock::tell);
    }

    private ClusterClock clock(String id) {
        return Optional.ofNullable(clocks.get(id)).orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT61S", "PT-61S", "PT48H", "PT-48H", "PT438000H", "PT-438000H"})
    void threeGoByTheClocksOfTwo(Duration wrong) {
        managers(3);
        ahead.put("m3", wrong);
        tellAll();

        clocks.values().forEach(clock -> assertEquals(Optional.of(now), clock.agreed()));
        assertEquals(Optional.of(wrong), clock("m3").ahead());
        assertEquals(Optional.of(Duration.ZERO), clock("m1").ahead());

        ahead.put("m3", Duration.ZERO);
        now = now.plusSeconds(1);
        tellAll();
        clocks.values().forEach(clock -> assertEquals(Optional.of(Duration.ZERO), clock.ahead()));
    }

    @Test
    void ofTwoTheEarlierCounts_andBothSayThatTheyDiffer() {
        managers(2);
        ahead.put("m2", Duration.ofDays(2));
        tellAll();

        assertEquals(Optional.of(now), clock("m1").agreed());
        assertEquals(Optional.of(now), clock("m2").agreed());
        assertEquals(Optional.of(Duration.ofDays(-2)), clock("m1").ahead());
        assertEquals(Optional.of(Duration.ofDays(2)), clock("m2").ahead());
    }

    /** Otherwise the manager with the right clock would issue itself a certificate that has expired for everybody. */
    @Test
    void certificatesOfTwoGoByTheClockOfEach_andOfThreeByThoseOfAMajority() {
        managers(2);
        ahead.put("m2", Duration.ofDays(-8));
        tellAll();
        assertEquals(now, clock("m1").instant());
        assertEquals(now.minus(Duration.ofDays(8)), clock("m2").instant());

        managers(3);
        tellAll();
        ahead.put("m2", Duration.ofDays(-8));
        ahead.put("m3", Duration.ofSeconds(1));
        tellAll();
        clocks.values().forEach(clock -> assertEquals(now, clock.instant()));
    }

    @Test
    void whoHasHeardOfNoMajorityAgreesOnNothing_andIsToldWhenItAsks() {
        managers(3);
        assertEquals(Optional.empty(), clock("m1").agreed());
        assertEquals(now, clock("m1").instant());
        clock("m1").tell();
        assertEquals(Optional.of(now), clock("m1").agreed());
    }

    @Test
    void oneAloneGoesByItsOwn() {
        managers(1);
        ahead.put("m1", Duration.ofDays(2));
        assertEquals(Optional.of(now.plus(Duration.ofDays(2))), clock("m1").agreed());
        assertEquals(Optional.of(Duration.ZERO), clock("m1").ahead());
    }

    @Test
    void lateMessageSetsNoClockBack() {
        managers(2);
        tellAll();
        ahead.put("m2", Duration.ofMillis(-300));
        tellAll();
        assertEquals(Optional.of(now), clock("m1").agreed());
    }

    @Test
    void runningTimeNeverPassesFasterThanTime() {
        managers(1);
        ClusterClock clock = clock("m1");
        clock.ran(START.plus(Duration.ofDays(99)));
        now = now.plusSeconds(7);
        ahead.put("m1", Duration.ofDays(2));
        clock.ran(START.plus(Duration.ofDays(99)).plusSeconds(3));
        assertEquals(START.plus(Duration.ofDays(99)).plusSeconds(7), clock.running());
    }

    @Test
    void otherDatagramsAreLeftToOthers() {
        managers(2);
        assertFalse(clock("m1").told("m2", "[]".getBytes(StandardCharsets.UTF_8)));
        assertFalse(clock("m1").told("m2", new byte[0]));
        assertTrue(clock("m1").told("m2", "{\"clock\":7}".getBytes(StandardCharsets.UTF_8)));
        assertEquals(Optional.empty(), clock("m1").agreed());
    }
}

package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

final class CommandOutputMatcherTest {
    private static final List<String> DOCUMENTED = List.of(
            "NAME    STATUS   LAST SEEN",
            "m1      online   2s ago",
            "web-1   online   1m 3s ago",
            "Hubs m1, m2, revision 9.");

    @Test
    void ignoresIdsTimesAndOrder() {
        assertTrue(CommandOutputMatcher.matches(
                DOCUMENTED,
                List.of(
                        "NAME    STATUS   LAST SEEN",
                        "web-1   online   9s ago",
                        "m1      online   12s ago",
                        "Hubs m2, m1, revision 11.")));
        assertTrue(CommandOutputMatcher.matches(
                List.of("Node n-8e2iuj5tsu2or has fd7a:a34b:3bd5::4 until 2026-12-18T15:25:17Z"),
                List.of("Node n-0ph564uv44d9m has fd06:fe67:9112::4 until 2027-01-01T00:00:00.123Z")));
        assertTrue(CommandOutputMatcher.matches(
                List.of("(unreachable: m1, m2); wait"), List.of("(unreachable: m2, m1); wait")));
    }

    @Test
    void detectsOtherDifferences() {
        assertFalse(CommandOutputMatcher.matches(DOCUMENTED, DOCUMENTED.subList(0, 3)));
        assertFalse(CommandOutputMatcher.matches(DOCUMENTED.subList(0, 3), DOCUMENTED));
        assertFalse(CommandOutputMatcher.matches(List.of("(unreachable: m1, m2)"), List.of("(unreachable: m1, m3)")));
        assertFalse(CommandOutputMatcher.matches(List.of("m1 online"), List.of("m1 offline")));
        assertFalse(CommandOutputMatcher.matches(List.of("web-1 has 100.64.0.4"), List.of("web-1 has 100.64.0.5")));
    }

    @Test
    void acceptsOnlyFirstManagersOwnAddressesAsSameAuditSource() {
        String row = "7   2027-01-02T06:42:58.858Z   operator:admin   %s   tag-node   kiosk";
        List<String> documented = List.of(row.formatted("127.0.0.1"));

        assertTrue(CommandOutputMatcher.matches(documented, List.of(row.formatted("10.77.0.11"))));
        assertFalse(CommandOutputMatcher.matches(documented, List.of(row.formatted("10.77.0.12"))));
    }

    @Test
    void allowsExtraButNotMissingProgressLines() {
        String joined = "Manager m3 has joined as a voter.";
        List<String> withProgress = List.of(
                "waiting for a majority of the managers to respond",
                "waiting for this manager to become a Raft voter",
                joined);

        assertTrue(CommandOutputMatcher.matches(List.of(joined), withProgress));
        assertFalse(CommandOutputMatcher.matches(List.of(joined), withProgress.subList(0, 2)));
        assertFalse(CommandOutputMatcher.matches(withProgress, List.of(joined)));
    }

    @Test
    void ellipsisMatchesOmittedLines() {
        assertTrue(CommandOutputMatcher.matches(List.of("...", "m1      online   2s ago"), DOCUMENTED));
        assertFalse(CommandOutputMatcher.matches(List.of("...", "m2      online   2s ago"), DOCUMENTED));
    }

    @Test
    void pingMatchesOnlyIfAnswered() {
        List<String> answered = List.of("1 packets transmitted, 1 received, 0% packet loss, time 0ms");
        assertTrue(CommandOutputMatcher.matches(
                answered, List.of("4 packets transmitted, 1 received, 75% packet loss, time 3ms")));
        assertFalse(CommandOutputMatcher.matches(
                answered, List.of("4 packets transmitted, 0 received, 100% packet loss, time 3ms")));
    }
}

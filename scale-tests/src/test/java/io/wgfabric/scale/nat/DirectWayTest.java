package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.PingStats;
import io.wgfabric.simulation.machine.PingStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A firewall comes between two peers: a rule at one end drops what WireGuard sends to the other, or gets from it. */
@Tag("roaming")
final class DirectWayTest extends LabTest {
    /** {@code -Ddirect.rounds=20} makes the table of docs/DATAPLANE.md. */
    private static final int ROUNDS = Integer.getInteger("direct.rounds", 4);

    private static final Duration INTERVAL = Duration.ofMillis(50);

    /** The number of answers after which an agent knows that the two talk, since at rest it looks every 5 s. */
    private static final int TALK = 110;

    /** Drops the packets before the connection tracking, so that what was let through before counts for nothing. */
    private static final String DROP = """
            table inet lab-between {
              chain cut {
                type filter hook %s priority -400;
                ip %s %s udp dport { 51820, 51821 } drop
              }
            }
            """;

    private final FabricNode a = peer("a");
    private final FabricNode b = peer("b");

    DirectWayTest() {
        super(2, "rule at", "silence; at rest until both know", "direct again after", "on the way back");
        countInClear(network.backbone(), a);
    }

    @Test
    void whoTalksIsSilentForSecondsWhenTheDirectWayDies() {
        List<Duration> silences = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            FabricNode end = round % 2 == 0 ? a : b;
            boolean incoming = round / 2 % 2 == 0;
            PingStream talk = a.startPing(b.v4(), INTERVAL);
            talk.awaitReplies(TALK);
            cut(end, incoming);
            talk.awaitReplies(10);
            PingStream back = a.startPing(b.v4(), INTERVAL);
            silences.add(talk.stop().longestOutage());
            Duration took = mend(end);
            back.awaitReplies(30);
            PingStats count = back.stop();
            table.row(end + (incoming ? ", incoming" : ", outgoing"), silences.get(round), took, count);
            assertTrue(count.lost() <= 1, "at most the packet that is on its way: " + count);
        }
        latencyTarget("failover to a relay, median", 3, Durations.median(silences));
        latencyTarget("failover to a relay, worst", 6, Durations.max(silences));
        assertEquals(0, network.backbone().countedPackets(IN_CLEAR));
    }

    @Test
    void atRestBothEndsKnowSoon() {
        a.machine().awaitPing(b.v4());
        for (int round = 0; round < ROUNDS; round++) {
            FabricNode end = round % 2 == 0 ? a : b;
            Duration known = cut(end, true);
            table.row(end + ", at rest", known, mend(end), "-");
            latencyTarget("an idle path is detected as dead", 15, known);
        }
    }

    private Duration cut(FabricNode end, boolean incoming) {
        end.host()
                .nft(DROP.formatted(
                        incoming ? "prerouting" : "output",
                        incoming ? "saddr" : "daddr",
                        (end == a ? b : a).address()));
        return await("both leave the dead way", () -> !a.isDirect(b) && !b.isDirect(a));
    }

    private Duration mend(FabricNode end) {
        end.host().nft("delete table inet lab-between");
        return await("the two meet again", () -> a.isDirect(b) && b.isDirect(a));
    }
}

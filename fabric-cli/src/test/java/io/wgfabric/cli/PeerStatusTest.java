package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.local.LocalNodeStatus;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.net.RelayTransport;
import io.wgfabric.api.internal.net.TunnelPath;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.cli.output.TableCellFormatter;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerStatusTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private static LocalNodeStatus.PeerStatus peer(String name, int number, @Nullable String via) {
        return new LocalNodeStatus.PeerStatus(
                NodeId.of(number),
                new NodeName(name),
                NodeRole.PEER,
                List.of(Address.parse("100.64.0." + number)),
                InterfaceSlot.MAIN,
                via == null ? TunnelPath.DIRECT : TunnelPath.RELAYED,
                via == null ? null : new NodeName(via),
                via == null ? null : RelayTransport.TLS,
                via == null ? Endpoint.parse("203.0.113.10:51820") : null,
                via == null ? NOW.minusSeconds(12) : null,
                1_234_567,
                999,
                0.42);
    }

    private static LocalNodeStatus status(
            LocalNodeStatus.@Nullable ExitNodeStatus exit, LocalNodeStatus.PeerStatus... peers) {
        return new LocalNodeStatus(
                ClusterId.of(1),
                NodeId.of(1),
                new NodeName("p1"),
                NodeRole.PEER,
                List.of(),
                new Revision(1),
                "wgf0",
                "kernel",
                true,
                List.of(peers),
                exit,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                null,
                null);
    }

    @Test
    void showsPathOfEachPeerWithinEightyColumns() {
        LocalNodeStatus status = status(null, peer("web-1", 2, null), peer("web-2", 3, "m1"));
        List<String> lines =
                PeerCommand.StatusCommand.format(status, NOW).lines().skip(3).toList();
        assertEquals(
                List.of(
                        "PEER    ADDRESS      PATH      ENDPOINT             AGE   IN/OUT     RTT",
                        "web-1   100.64.0.2   direct    203.0.113.10:51820   12s   1.2M/999   0.4ms",
                        "web-2   100.64.0.3   relayed   via m1 (TLS)         -     1.2M/999   0.4ms"),
                lines);
        assertTrue(lines.stream().allMatch(line -> line.length() <= 80));
    }

    @Test
    void showsExitNodeAndItsReachability() {
        NodeId exit = NodeId.of(7);
        LocalNodeStatus reachable = status(
                new LocalNodeStatus.ExitNodeStatus(exit, new NodeName("gw-1"), List.of(Prefix.parse("0.0.0.0/0"))));
        assertTrue(PeerCommand.StatusCommand.format(reachable, NOW).endsWith("\nExit node gw-1 routes 0.0.0.0/0\n"));
        LocalNodeStatus unreachable = status(new LocalNodeStatus.ExitNodeStatus(exit, null, List.of()));
        assertTrue(PeerCommand.StatusCommand.format(unreachable, NOW)
                .contains("\nExit node " + exit + " is unreachable: "));
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0",
        "999, 999",
        "1000, 1.0K",
        "9949, 9.9K",
        "9951, 10K",
        "999499, 999K",
        "999500, 1.0M",
        "5000000000, 5.0G"
    })
    void formatsByteCountsInFourCharacters(long count, String text) {
        assertEquals(text, TableCellFormatter.bytes(count));
    }
}

package io.wgfabric.core.internal.presence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.internal.log.ReplicatedLog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PresenceGossipTest {
    private final List<byte[]> sent = new ArrayList<>();
    private final ReplicatedLog log = ReplicatedLogStub.create(sent::add);

    @Test
    void emptyHeartbeatArrayIsSentOnlyAsRequest() {
        PresenceGossip.sendHeartbeats(log, Collections.emptyIterator());
        assertEquals(0, sent.size());

        PresenceGossip.requestHeartbeats(log);
        assertEquals("{\"heartbeats\":[]}", new String(sent.get(0), UTF_8));
    }

    @Test
    void longListIsSplitAcrossDatagrams() {
        List<PresenceGossip.TunnelReportEntry> nodes = IntStream.rangeClosed(1, 501)
                .mapToObj(id -> new PresenceGossip.TunnelReportEntry(NodeId.of(id), 0, List.of()))
                .toList();

        PresenceGossip.sendTunnelReports(log, nodes.iterator());

        assertEquals(
                List.of(
                        new PresenceGossip.TunnelReports(nodes.subList(0, 500)),
                        new PresenceGossip.TunnelReports(nodes.subList(500, 501))),
                sent.stream()
                        .map(bytes -> PresenceGossip.decode(bytes).orElseThrow())
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "[]",
                "{\"heartbeats\":[{}]}",
                "{}",
                "{\"tunnels\":null}",
                "{\"tunnels\":[null]}",
                "{\"new\":1}"
            })
    void malformedOrUnknownDatagramIsDropped(String text) {
        assertEquals(Optional.empty(), PresenceGossip.decode(text.getBytes(UTF_8)));
    }
}

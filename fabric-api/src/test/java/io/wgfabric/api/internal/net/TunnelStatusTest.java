package io.wgfabric.api.internal.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.NodeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TunnelStatusTest {
    private static final NodeId TWO = NodeId.of(2);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "n-0000000000002 0",
                "n-0000000000002 179",
                "n-0000000000002 179 mtu=1320",
                "n-0000000000002 udp n-0000000000003 mtu=1210",
                "n-0000000000002 1000000000",
                "n-0000000000002 -",
                "n-0000000000002 udp n-0000000000003",
                "n-0000000000002 tls n-0000000000002",
                "n-0000000000002 via n-0000000000003"
            })
    void roundTripsTextForm(String text) {
        assertEquals(text, TunnelStatus.parse(text).toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "n-0000000000002",
                "n-0000000000002 ",
                "n-0000000000002  1",
                "n-0000000000002 -1",
                "n-0000000000002 01",
                "n-0000000000002 1 mtu=",
                "n-0000000000002 1 mtu=4294968576",
                "n-0000000000002 1000000001",
                "n-0000000000002 99999999999999999999",
                "n-0000000000002 \u0661",
                "n-0000000000002 via",
                "n-0000000000002 via ",
                "n-0000000000002 via n-0000000000002",
                "n-0000000000002 by n-0000000000003",
                "n-0000000000002 via n-0000000000003 4",
                "p1 12"
            })
    void rejectsMalformedText(String text) {
        assertThrows(IllegalArgumentException.class, () -> TunnelStatus.parse(text));
    }

    @Test
    void handshakeAgeIsCappedAndOnlyForDirectPaths() {
        assertThrows(IllegalArgumentException.class, () -> new TunnelStatus(TWO, 1L, NodeId.of(3), null, 0));
        assertEquals(1_000_000_000L, TunnelStatus.direct(TWO, Long.MAX_VALUE).handshakeSeconds());
    }
}

package io.wgfabric.agent.internal.wireguard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class InterfaceCountersTest {
    private static final String PROC_NET_DEV = """
            Inter-|   Receive                                                |  Transmit
             face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
             xwgf0:       1       1    0    0    0     0          0         0        1       1    0    0    0     0       0          0
              wgf0:     440      10    0    0    0     0          0         0      500      11    0    0    0     0       0          0
            long-name0: 98765432109 7    0    0    0     0          0         0        1       3    0    0    0     0       0          0
            """;

    @Test
    void matchesExactInterfaceName() {
        assertEquals(Optional.of(new InterfaceCounters(10, 11, 940)), InterfaceCounters.parse(PROC_NET_DEV, "wgf0"));
        assertEquals(
                Optional.of(new InterfaceCounters(7, 3, 98_765_432_110L)),
                InterfaceCounters.parse(PROC_NET_DEV, "long-name0"));
        assertEquals(Optional.empty(), InterfaceCounters.parse(PROC_NET_DEV, "name0"));
    }
}

package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NftablesTableTest {
    private static List<String> merge(String... prefixes) {
        return NftablesTable.mergeConsecutive(
                Stream.of(prefixes).map(Prefix::parse).toList());
    }

    @Test
    void mergesOnlyConsecutiveSingleAddresses() {
        assertEquals(
                List.of("10.0.0.254-10.0.1.0", "10.0.1.3/32", "10.0.1.4/30", "10.0.1.8/32"),
                merge("10.0.0.254/32", "10.0.0.255/32", "10.0.1.0/32", "10.0.1.3/32", "10.0.1.4/30", "10.0.1.8/32"));
        assertEquals(List.of("fd00::1/128", "fd00::3-fd00::4"), merge("fd00::1/128", "fd00::3/128", "fd00::4/128"));
    }
}

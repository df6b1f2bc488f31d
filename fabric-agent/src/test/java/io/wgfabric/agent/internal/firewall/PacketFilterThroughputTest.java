package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.FilterRule;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures TCP throughput without a packet filter and with increasing numbers of rules. The link is in-kernel, so the
 * filter is the only significant cost. Requires root, nft and iperf3.
 */
@Tag("benchmark")
class PacketFilterThroughputTest {
    private static final Pattern RECEIVED = Pattern.compile("([0-9.]+) Gbits/sec +receiver");
    private static final int PORT = 5_201;

    private static PacketFilter.Config config(WireGuardTestbed.Node server, WireGuardTestbed.Node client, int count) {
        List<FilterRule> rules = new ArrayList<>();
        for (int i = 1; i < count; i++) {
            Prefix from = Prefix.parse("10.8.0.0/16").at(i).toPrefix();
            rules.add(new FilterRule(List.of(from), null, List.of(PortRange.parse("tcp/" + (10_000 + i)))));
        }
        rules.add(new FilterRule(List.of(client.underlay.toPrefix()), null, List.of(PortRange.parse("tcp/" + PORT))));
        return PacketFilterTest.config(List.of(server.underlay), List.of(), rules);
    }

    @Test
    void measuresThroughputByRuleCount() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node server = testbed.add("s");
            WireGuardTestbed.Node client = testbed.add("c");
            server.run("iperf3", "-s", "-D");
            NftablesFirewall firewall = new NftablesFirewall(new ProcessRunner(server.prefix()));
            PacketFilter filter = new PacketFilter(firewall, "eth0");
            for (int round = 0; round < 3; round++) {
                for (int count : new int[] {0, 1, 10, 100, 1_000}) {
                    if (count == 0) {
                        filter.remove();
                    } else {
                        assertEquals("", filter.apply(config(server, client, count), HostInterfaces.NONE));
                    }
                    String text = client.run("iperf3", "-t", "2", "-c", server.underlay.toString());
                    Matcher received = RECEIVED.matcher(text);
                    System.out.printf("%4d rules  %s Gbit/s%n", count, received.find() ? received.group(1) : text);
                }
            }
            firewall.release();
        }
    }
}

package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.system.OutputNoise;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.protocol.internal.access.FilterRule;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The node is 100.64.0.1. It routes 10.1.0.0/24, has containers in 172.17.0.0/16, and serves the device 100.64.0.9. */
class ForwardedConnectionTest {
    private static final HostInterfaces HOST =
            new HostInterfaces(Set.of(), Set.of(), prefixes("172.17.0.0/16"), prefixes("203.0.113.0/24"));

    private static List<Prefix> prefixes(String text) {
        return Stream.of(text.split(" ", -1)).map(Prefix::parse).toList();
    }

    private static PacketFilter.Config config(boolean isHub, String subnets, @Nullable List<FilterRule> rules) {
        List<Prefix> pools = prefixes("100.64.0.0/16");
        return new PacketFilter.Config(
                prefixes("100.64.0.1/32"),
                List.of(),
                prefixes("100.64.0.9/32"),
                new ForwardingConfigurator.Config(
                        isHub, pools, prefixes(subnets), prefixes("10.2.0.0/24 172.16.0.0/12")),
                rules == null ? null : new PacketFilter.Policy(rules, List.of(new FilterRule(pools, pools, null))),
                List.of(new FilterRule(pools, pools, List.of(PortRange.parse("tcp/7")))));
    }

    /** Parses a TCP connection from its addresses before and after NAT, each as {@code CLIENT SERVER PORT}. */
    private static ForwardedConnection connection(String received, String sent) {
        String[] in = received.split(" ", -1);
        String[] out = sent.split(" ", -1);
        String line =
                "tcp      6 src=%s dst=%s sport=4000 dport=%s packets=3 bytes=164 src=%s dst=%s sport=%s dport=4001"
                        + " [OFFLOAD] mark=268435456 use=2";
        return ForwardedConnection.parse(line.formatted(in[0], in[1], in[2], out[1], out[0], out[2]))
                .orElseThrow();
    }

    private static ForwardedConnection connection(String withoutNat) {
        return connection(withoutNat, withoutNat);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            subnet,          100.64.0.2 10.1.0.5 80,     10.1.0.1 10.1.0.5 80,      100.64.0.2/32, 10.1.0.0/24
            exit node,       100.64.0.2 192.0.2.7 80,    203.0.113.1 192.0.2.7 80,  100.64.0.2/32, 0.0.0.0/0
            site to site,    10.1.0.5 10.2.0.5 80,       10.1.0.5 10.2.0.5 80,      10.1.0.0/24,   10.2.0.0/24
            hub,             100.64.0.2 100.64.0.3 80,   100.64.0.2 100.64.0.3 80,  100.64.0.2/32, 100.64.0.3/32
            published port,  100.64.0.2 100.64.0.1 80,   100.64.0.2 172.17.0.2 81,  100.64.0.2/32, 100.64.0.1/32
            container,       172.17.0.2 100.64.0.2 80,   100.64.0.1 100.64.0.2 80,  100.64.0.1/32, 100.64.0.2/32
            container exit,  172.17.0.2 192.0.2.7 80,    100.64.0.1 192.0.2.7 80,   100.64.0.1/32, 0.0.0.0/0
            port to device,  192.0.2.7 203.0.113.1 81,   100.64.0.1 100.64.0.9 80,  100.64.0.1/32, 100.64.0.9/32
            """)
    void needsRuleForItsAddressesInTheTunnel(String kind, String received, String sent, String from, String to) {
        ForwardedConnection connection = connection(received, sent);
        for (String ports : List.of("tcp/80", "tcp/81", "udp/80")) {
            var rule = new FilterRule(prefixes(from), prefixes(to), List.of(PortRange.parse(ports)));
            assertEquals(
                    ports.equals("tcp/80"),
                    connection.isAllowed(config(true, "10.1.0.0/24 0.0.0.0/0", List.of(rule)), HOST),
                    kind + " with " + ports);
        }
        assertTrue(connection.isAllowed(config(true, "10.1.0.0/24 0.0.0.0/0", null), HOST));
    }

    @Test
    void needsRouteWithoutPolicy() {
        PacketFilter.Config withdrawn = config(false, "10.9.0.0/24", null);
        Stream.of(
                        "100.64.0.2 10.1.0.5 80",
                        "100.64.0.2 192.0.2.7 80",
                        "100.64.0.2 100.64.0.3 80",
                        "10.1.0.5 100.64.0.2 80",
                        "10.9.0.5 10.3.0.5 80")
                .forEach(tuple -> assertFalse(connection(tuple).isAllowed(withdrawn, HOST), tuple));
        assertFalse(connection("100.64.0.2 10.1.0.5 80").isAllowed(config(false, "0.0.0.0/0", null), HOST));
    }

    @Test
    void leavesPortForwardToItsDestinationsFilter() {
        assertTrue(connection("192.0.2.7 203.0.113.1 80", "192.0.2.7 100.64.0.2 80")
                .isAllowed(config(false, "10.1.0.0/24", List.of()), HOST));
    }

    @Test
    void flowLogOmitsRelayedAndClusterTraffic() {
        PacketFilter.Config config = config(true, "10.1.0.0/24", null);
        assertEquals(Optional.empty(), connection("100.64.0.2 100.64.0.3 80").recorded(config, HOST));
        assertEquals(Optional.empty(), connection("100.64.0.9 100.64.0.3 7").recorded(config, HOST));
        ForwardedConnection container = connection("172.17.0.2 100.64.0.2 80", "100.64.0.1 100.64.0.2 80");
        assertEquals(Optional.of(container.sent()), container.recorded(config, HOST));
    }

    @Test
    void parsesOnlyProtocolsThatAreOffloaded() {
        String tuples =
                " 99 src=10.1.0.5 dst=10.2.0.5 srckey=0x0 dstkey=0x0 src=10.2.0.5 dst=10.1.0.5 srckey=0x0 use=1";
        assertEquals(
                0,
                ForwardedConnection.parse("gre      47" + tuples)
                        .orElseThrow()
                        .sent()
                        .port());
        assertEquals(Optional.empty(), ForwardedConnection.parse("udplite  136" + tuples));
    }

    @Test
    void deletesByFlowThenByClientThenAll() {
        var deletions = new FlowtableGuard.Deletions();
        deletions.add(connection("100.64.0.2 10.1.0.5 80"), false);
        assertEquals(Set.of(" -s 100.64.0.2 -d 10.1.0.5 -p tcp --dport 80"), deletions.selectors());

        IntStream.range(0, FlowtableGuard.MAX_DELETIONS)
                .forEach(i -> deletions.add(connection("100.64.0.2 10.1.0.5 " + (1000 + i)), false));
        assertEquals(Set.of(" -s 100.64.0.2"), deletions.selectors());

        IntStream.range(0, FlowtableGuard.MAX_DELETIONS)
                .forEach(i -> deletions.add(connection("100.64.1." + i + " 10.1.0.5 80"), false));
        assertEquals(Set.of(""), deletions.selectors());
    }

    @Test
    void deletesByClientIfEachDeletionReadsManyEntries() {
        var deletions = new FlowtableGuard.Deletions();
        ForwardedConnection allowed = connection("100.64.0.3 10.1.0.5 80");
        IntStream.range(0, FlowtableGuard.MAX_SCANNED_ENTRIES).forEach(i -> deletions.add(allowed, true));
        assertEquals(Set.of(), deletions.selectors());

        deletions.add(connection("100.64.0.2 10.1.0.5 80"), false);
        deletions.add(connection("100.64.0.2 10.1.0.5 81"), false);
        assertEquals(Set.of(" -s 100.64.0.2"), deletions.selectors());
    }

    @Test
    void allowsClusterServicesBetweenNodesWithoutRule() {
        PacketFilter.Config config = config(true, "10.1.0.0/24", List.of());
        String port = " " + ClusterServices.DNS_PORT;
        assertTrue(connection("100.64.0.2 100.64.0.3" + port).isAllowed(config, HOST));
        assertFalse(connection("100.64.0.2 100.64.0.9" + port).isAllowed(config, HOST));
        assertFalse(connection("100.64.0.2 10.1.0.5" + port).isAllowed(config, HOST));
    }

    @Test
    void readsAConnectionDespiteUnknownLinesAndFields() {
        for (int seed = 0; seed < 200; seed++) {
            var noise = new OutputNoise(seed);
            String line =
                    "tcp 6 %s src=100.64.0.2 dst=10.1.0.5 sport=4000 dport=80 %s src=10.1.0.5 dst=10.1.0.1 sport=80 dport=4001 %s"
                            .formatted(noise.field(), noise.field(), noise.field());

            assertEquals(
                    List.of(connection("100.64.0.2 10.1.0.5 80", "10.1.0.1 10.1.0.5 80")),
                    noise.addLinesTo(line)
                            .lines()
                            .flatMap(entry -> ForwardedConnection.parse(entry).stream())
                            .toList(),
                    "seed " + seed);
        }
    }
}

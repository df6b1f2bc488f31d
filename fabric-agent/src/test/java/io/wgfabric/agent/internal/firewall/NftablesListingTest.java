package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.system.NftablesListing;
import io.wgfabric.agent.internal.system.OutputNoise;
import io.wgfabric.api.net.Address;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the readers of {@code nft --json} with the output of nftables 1.1.3, and with seeded additions to it. */
class NftablesListingTest {
    private static final String OUTPUT = """
            {"nftables": [{"metainfo": {"version": "1.1.3"}}, {"table": {"family": "inet", "name": "wgfabric_old0"}}, \
            {"chain": {"family": "inet", "table": "mine", "name": "in", "hook": "input", "policy": "drop"}}, \
            {"chain": {"family": "inet", "table": "mine", "name": "out", "hook": "output", "policy": "drop"}}, \
            {"rule": {"comment": "buffer 1 since 5", "expr": [{"match": {"op": "==", \
            "left": {"meta": {"key": "iifname"}}, "right": {"set": ["wgf0", "wgf1"]}}}, {"accept": null}]}}]}
            {"nftables": [{"counter": {"name": "lost_1", "packets": 3, "bytes": 0}}, \
            {"set": {"name": "seen_allowed_ipv4_1", "elem": [{"concat": ["10.9.0.2", "10.9.0.1", 6, 80]}]}}, \
            {"set": {"name": "counts_allowed_ipv4_1", "elem": [{"elem": {\
            "val": {"concat": ["10.9.0.2", "10.9.0.1", 6, 80]}, "counter": {"packets": 4, "bytes": 0}}}]}}, \
            {"set": {"name": "overflow_denied_ipv4_1", "elem": [{"elem": {"val": "10.9.0.3", "counter": {"packets": 2}}}]}}, \
            {"set": {"name": "seen_denied_ipv4_2", "elem": [{"concat": ["10.9.0.4", "10.9.0.1", 17, 53]}]}}]}
            """;

    @Test
    void unknownObjectsAndFieldsChangeNoResult() {
        Address own = Address.parse("10.9.0.1");
        PacketFilter.Config config = PacketFilterTest.config(List.of(own), List.of(), List.of());
        var flows = FlowSetParser.parseCurrent(new NftablesListing(OUTPUT), config);
        assertEquals(1, flows.flows().size());
        assertEquals(80, flows.flows().getFirst().port());
        assertEquals(Map.of(Address.parse("10.9.0.3"), 2L), flows.overflows());
        assertEquals(3, flows.lost());
        for (int seed = 0; seed < 200; seed++) {
            var listing = new NftablesListing("nft> list\n" + new OutputNoise(seed).addTo(OUTPUT));
            String context = "seed " + seed;
            assertEquals(flows, FlowSetParser.parseCurrent(listing, config), context);
            assertEquals(Map.of("lost_1", 3L), listing.counters(), context);
            assertTrue(listing.names().contains("set seen_denied_ipv4_2"), context);
            assertTrue(listing.mentions("wgf1") && !listing.mentions("wgf2"), context);
            assertEquals(
                    List.of(new FirewallConflictDetector.DropChain(
                            "inet", "mine", "in", FirewallConflictDetector.Hook.INPUT)),
                    FirewallConflictDetector.parseDropChains(listing),
                    context);
            assertEquals(
                    List.of("table inet wgfabric_old0"),
                    FirewallConflictDetector.tablesOfOtherNodes(listing, Set.of("wgf0")),
                    context);
        }
    }

    @Test
    void iptablesChainThatDropsIsFoundDespiteUnknownLines() {
        String listing = "-P INPUT DROP\n-P FORWARD DROP\n-A FORWARD -i wgf0 -j ACCEPT";
        var expected = FirewallConflictDetector.findInIptables("iptables", listing, Set.of("wgf0"));
        assertEquals(FirewallConflictDetector.Hook.INPUT, expected.getFirst().hook());

        for (int seed = 0; seed < 200; seed++) {
            String noisy = new OutputNoise(seed).addLinesTo(listing);
            assertEquals(
                    expected,
                    FirewallConflictDetector.findInIptables("iptables", noisy, Set.of("wgf0")),
                    "seed " + seed);
        }
    }
}

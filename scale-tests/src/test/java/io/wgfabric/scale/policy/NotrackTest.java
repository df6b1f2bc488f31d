package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.policy.FlowDriver.Flow;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the access policy on hosts whose administrator has exempted all packets from connection tracking. */
@Tag("policy")
final class NotrackTest extends MultiSiteTestBase {
    private static final String NOTRACK = """
            table inet lab-notrack {
              chain in { type filter hook prerouting priority raw; notrack; }
              chain out { type filter hook output priority raw; notrack; }
            }
            """;

    NotrackTest() {
        super(Set.of());
        setPolicy("{from: ['tag:peer', 'tag:phone', 10.3.2.0/24, 'fd00:32::/64'],"
                + " to: ['tag:gateway', 10.3.1.0/24, '2001:db8:31::/64', internet], ports: [tcp/80, udp/80]}");
    }

    @AfterEach
    void removeRules() {
        flows.closeFlows();
        for (Party node : List.of(peer, router, gateway)) {
            node.host().nft("table inet lab-notrack\ndelete table inet lab-notrack\n");
        }
    }

    /** The peer is a client, the router has clients in its subnet, and the gateway serves or forwards all flows. */
    @ParameterizedTest
    @ValueSource(strings = {"peer", "router", "gateway"})
    void policyAppliesUnchanged(String node) {
        cluster.node(node).host().nft(NOTRACK);
        List<Flow> allowed = new ArrayList<>();
        for (Party client : List.of(peer, site, phone)) {
            for (Party server : client.equals(site) ? List.of(gateway, office) : List.of(gateway, office, internet)) {
                allowed.addAll(flows.open(client, server, 80));
                var unused = flows.open(client, server, 81);
            }
        }

        flows.request(allowed);
        flows.push(allowed);
    }

    /** The gateway gets its packet past its own filter as a DNS query. */
    @Test
    void serverCannotPassRequestsOffAsReplies() {
        peer.host().nft(NOTRACK);
        peer.host().nft("""
                table inet lab-notrack { chain seen { type filter hook input priority 400; udp dport 22 counter; }; }
                table inet lab-arrived { chain seen { type filter hook prerouting priority -400; udp dport 22 counter; }; }
                """);
        gateway.host().nft("""
                table inet lab-notrack {
                  chain forge { type filter hook postrouting priority 390; udp dport 51818 udp sport set 80 udp dport set 22; }
                }
                """);

        await("a packet to arrive", () -> {
            gateway.host().sh("bash -c \"echo >/dev/udp/$1/51818\"", peer.v4());
            return peer.host().countedPackets("lab-arrived") > 0;
        });

        assertEquals(0, peer.host().countedPackets("lab-notrack"));
    }

    /** The gateway masquerades to the office and the internet, so their packets to it may be replies for the overlay. */
    @Test
    void trafficOutsideTheOverlayStaysUntracked() {
        gateway.host().nft(NOTRACK);
        gateway.host().nft("""
                table inet lab-notrack {
                  chain seen { type filter hook input priority 400; th dport 8080 ct state != untracked counter; }
                }
                """);
        List<Flow> local = flows.open(office, office.lanRouter(), 8080);

        flows.request(local);
        flows.push(local);

        assertEquals(0, gateway.host().countedPackets("lab-notrack"));
    }

    @Test
    void zoneOfAnotherProgramIsKept() {
        gateway.host().nft("""
                table inet lab-notrack {
                  chain in { type filter hook prerouting priority raw; th dport 80 ct zone set 7; }
                  chain out { type filter hook output priority raw; th sport 80 ct zone set 7; }
                  chain seen { type filter hook input priority 400; ct zone 7 counter; }
                }
                """);
        List<Flow> allowed = flows.open(peer, gateway, 80);

        flows.request(allowed);
        flows.push(allowed);

        assertTrue(gateway.host().countedPackets("lab-notrack") > 0);
    }
}

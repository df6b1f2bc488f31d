package io.wgfabric.agent.internal.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.TestFixtures;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Type;

/** Tests the order in which a node's own programs get the replicas of a service. */
final class ReplicaOrderTest {
    private static Member member(int number) {
        return new Member(
                NodeId.of(number),
                new NodeName("n" + number),
                NodeRole.PEER,
                TestFixtures.addresses("10.0.0." + number),
                new NodePublicKeys(TestFixtures.testKey(number), TestFixtures.testKey(number + 100L)),
                new NodeEndpoints(List.of(), 51_820, 51_821),
                null,
                null,
                null,
                null,
                null,
                null,
                number == 1 ? null : List.of(new NodeName("orders")),
                null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "alias"})
    void reachableReplicaComesFirst(String name) {
        var rule = new AccessRule(
                List.of(PolicySelector.parse("node:n1")), List.of(PolicySelector.parse("node:n30")), null);
        var netmap = new Netmap(
                ClusterId.of(1),
                1,
                Revision.ZERO,
                Netmap.DEFAULT_MTU,
                TestFixtures.prefixes("10.0.0.0/24"),
                IntStream.rangeClosed(1, 50).mapToObj(ReplicaOrderTest::member).toList(),
                1,
                null,
                null,
                null,
                List.of(rule),
                new DnsSettings("fabric.internal", List.of(new DnsRecord(new NodeName("alias"), "orders")), List.of()),
                null,
                null,
                null,
                null);
        List<Address> own = member(1).addresses();
        var zone = new DnsZone(netmap);

        var answer = zone.find(zone.qualify(name), Type.A, DnsClient.host(Address.parse("127.0.0.1")), own);
        List<Address> hosts = OverlayNames.of(netmap, own).getOrDefault(name, List.of());

        List<String> addresses = Objects.requireNonNull(answer).stream()
                .filter(record -> record.getType() == Type.A)
                .map(record -> record.rdataToString())
                .toList();
        assertEquals(DnsZone.MAX_REPLICAS, addresses.size());
        assertEquals("10.0.0.30", addresses.get(0));
        assertEquals(Address.parse("10.0.0.30"), hosts.get(0));
    }
}

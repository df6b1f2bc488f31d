package io.wgfabric.agent.internal.dns;

import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.dns.DnsUpstream;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.ClientSubnetOption;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * Tests the DNS server over real sockets on loopback addresses. Node 1 is a hub, node 2 may reach node 3, and no node
 * may reach node 4. Node 2 has no IPv6 address, and node 5 has a reserved name.
 */
final class DnsServerTest {
    private static final DnsSettings DNS = new DnsSettings(
            "fabric.internal",
            List.of(
                    record("www", "n3"),
                    record("both", "n3"),
                    record("both", "192.0.2.1"),
                    record("gone", "n9"),
                    record("*.apps", "192.0.2.2"),
                    record("a.b.apps", "192.0.2.3"),
                    record("info.apps", "\"a\\\\1\\\"\" \"\""),
                    record("*.n4", "n4"),
                    record("_db._tcp", "1 2 3 n3"),
                    record("_db._tcp", "1 2 4 n4")),
            List.of());

    /** The host has its own use for the short name n2 and for the full name of node 6. */
    private static final DnsServer.HostNames HOST_NAMES = new DnsServer.HostNames() {
        @Override
        public boolean isTaken(String name) {
            return name.equals("n6.fabric.internal");
        }

        @Override
        public CompletableFuture<Boolean> allowsShortName(String name) {
            return CompletableFuture.completedFuture(!name.equals("n2"));
        }
    };

    private final String net = "127.77." + ThreadLocalRandom.current().nextInt(256) + ".";
    private final List<DnsServer> servers = new ArrayList<>();

    private static DnsRecord record(String name, String target) {
        return new DnsRecord(new DnsName(name), target);
    }

    private Endpoint endpoint(int node) {
        return new Endpoint(Address.parse(net + node), DnsServer.PORT);
    }

    /** Starts the hub's DNS server with a netmap of the given nodes. */
    private Netmap start(DnsSettings dns, int... nodes) throws IOException {
        AccessRule rule = new AccessRule(
                List.of(PolicySelector.parse("node:n2"), PolicySelector.parse("192.0.2.0/24")),
                List.of(PolicySelector.parse("node:n3")),
                null);
        return start(dns, List.of(rule), n -> n == 5 ? "wpad" : "n" + n, nodes);
    }

    /** The server has the overlay addresses of the first node. */
    private Netmap start(DnsSettings dns, List<AccessRule> rules, IntFunction<String> names, int... nodes)
            throws IOException {
        NodePublicKeys keys = new NodePublicKeys(
                PrivateKey.generate(new SecureRandom()).publicKey(),
                PrivateKey.generate(new SecureRandom()).publicKey());
        NodeEndpoints underlay = new NodeEndpoints(List.of(Address.parse("192.0.2.9")), 51_820, 51_821);
        List<Member> members = IntStream.of(nodes)
                .mapToObj(n -> new Member(
                        NodeId.of(n),
                        NodeName.parse(names.apply(n)),
                        n == 1 ? NodeRole.MGMT : NodeRole.PEER,
                        n == 2
                                ? List.of(endpoint(n).address())
                                : List.of(endpoint(n).address(), Address.parse("fd00::" + n)),
                        keys,
                        underlay,
                        null,
                        null))
                .toList();
        List<Prefix> pools = prefixes(net + "0/24", "fd00::/64");

        Netmap netmap = new Netmap(
                ClusterId.of(1),
                1,
                Revision.ZERO,
                1_420,
                pools,
                members,
                1,
                null,
                Topology.HUB,
                null,
                rules,
                dns,
                null,
                null,
                null,
                null);
        servers.add(new DnsServer(
                endpoint(1),
                () -> new DnsServer.DnsConfig(netmap, List.of(), members.get(0).addresses(), HOST_NAMES)));
        return netmap;
    }

    @Test
    void underlayServerResolvesOnlyOverlayNamesAndOnlyForItsClients() throws IOException {
        Netmap netmap = start(DNS, 1, 2, 3);
        servers.forEach(DnsServer::close);
        var environment = Map.of("FABRIC_DNS_ADDRESS", net + 1, "FABRIC_DNS_CLIENTS", "192.0.2.0/24," + net + "64/26");
        try (var server = UnderlayDnsServer.fromEnvironment(environment).orElseThrow()) {
            server.update(netmap);

            assertEquals("NOERROR #3", resolve(70, "n3.fabric.internal A"));
            assertEquals("NOERROR", resolve(70, "n3.fabric.internal AAAA"));
            assertEquals("REFUSED", resolve(70, "example.net A"));
            SimpleResolver stranger = new SimpleResolver(socket(1, DnsServer.PORT));
            stranger.setLocalAddress(socket(200, 0));
            stranger.setTimeout(Duration.ofMillis(500));
            assertThrows(IOException.class, () -> stranger.send(query("n3.fabric.internal A")));
        }
    }

    @Test
    void hubResolvesTheNamesOfATenantOnlyForThatTenant() throws IOException {
        List<AccessRule> rules = AccessPolicy.EMPTY
                .allowAllPorts("tenant:acme", "tenant:acme")
                .allowAllPorts("*", "*")
                .rules();
        start(DNS, rules, List.of("", "hub", "camera.acme", "pi.acme", "pi.globex")::get, 1, 2, 3, 4);

        assertEquals("NOERROR #3", resolve(2, "PI.acme.fabric.internal A"));
        assertEquals("NXDOMAIN", resolve(2, "pi.globex.fabric.internal A"));
        assertEquals("NXDOMAIN", resolve(4, "pi.acme.fabric.internal A"));
        assertEquals("NXDOMAIN", resolve(2, "pi.fabric.internal A"));
    }

    @Test
    void shortNameFallsBackToTheOwnTenant() throws IOException {
        start(DNS, List.of(), List.of("", "camera.acme", "pi.acme", "api.acme", "api")::get, 1, 2, 3, 4);
        String search = "." + DnsServer.SEARCH_PREFIX + "fabric.internal A";

        assertEquals("NOERROR pi.acme.fabric.internal. #2", resolve(1, "pi" + search));
        assertEquals("NOERROR api.fabric.internal. #4", resolve(1, "api" + search));
        assertEquals("NXDOMAIN", resolve(1, "other" + search));
    }

    @Test
    void underlayServerRequiresClients() {
        var environment = Map.of("FABRIC_DNS_ADDRESS", net + 1);
        assertThrows(IllegalArgumentException.class, () -> UnderlayDnsServer.fromEnvironment(environment));
    }

    @AfterEach
    void close() {
        servers.forEach(DnsServer::close);
    }

    private static Message query(String question) {
        String[] words = question.split(" ", -1);
        return Message.newQuery(
                Record.newRecord(Name.fromConstantString(words[0] + "."), Type.value(words[1]), DClass.IN));
    }

    private InetSocketAddress socket(int node, int port) {
        return new InetSocketAddress(endpoint(node).address().toInetAddress(), port);
    }

    /** Returns the response code and record data for a DNS query, retrying over TCP if the response is truncated. */
    private String resolve(int from, String question) throws IOException {
        SimpleResolver client = new SimpleResolver(socket(1, DnsServer.PORT));
        client.setLocalAddress(socket(from, 0));
        Message response = client.send(query(question));
        return Stream.concat(
                        Stream.of(Rcode.string(response.getRcode())),
                        response.getSection(Section.ANSWER).stream().map(Record::rdataToString))
                .collect(Collectors.joining(" "))
                .replace(net, "#");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        1 | N4.Fabric.Internal A    | NOERROR #4
        1 | n4.fabric.internal AAAA | NOERROR fd00:0:0:0:0:0:0:4
        1 | n4.fabric.internal MX   | NOERROR
        1 | fabric.internal A       | NOERROR
        1 | www.fabric.internal A   | NOERROR n3.fabric.internal. #3
        1 | both.fabric.internal A  | NOERROR #3 192.0.2.1
        1 | gone.fabric.internal A  | NXDOMAIN
        1 | 4.@ PTR                 | NOERROR n4.fabric.internal.
        1 | 9.@ PTR                 | NXDOMAIN
        1 | example.org A           | REFUSED
        2 | n3.fabric.internal A    | NOERROR #3
        2 | n3.fabric.internal AAAA | NOERROR
        1 | wpad.fabric.internal A  | NXDOMAIN
        1 | N6.fabric.internal A    | REFUSED
        1 | n3.wgf-search.fabric.internal A | NOERROR n3.fabric.internal. #3
        1 | N2.wgf-search.fabric.internal A | NXDOMAIN
        2 | n4.wgf-search.fabric.internal A | NXDOMAIN
        2 | n4.fabric.internal A    | NOERROR
        2 | n6.fabric.internal A    | NXDOMAIN
        2 | 4.@ PTR                 | NXDOMAIN
        4 | www.fabric.internal A   | NXDOMAIN
        2 | a.corp.example A        | REFUSED
        1 | a.corp.example A        | SERVFAIL
        1 | x.apps.fabric.internal A      | NOERROR 192.0.2.2
        1 | x.Y.apps.fabric.internal A    | NOERROR 192.0.2.2
        1 | x.apps.fabric.internal TXT    | NOERROR
        1 | apps.fabric.internal A        | NOERROR
        1 | b.apps.fabric.internal A      | NOERROR
        1 | x.b.apps.fabric.internal A    | NXDOMAIN
        1 | x.*.apps.fabric.internal A    | NXDOMAIN
        1 | info.apps.fabric.internal A   | NOERROR
        1 | info.apps.fabric.internal TXT | NOERROR a\\\\1\\" ""
        1 | x.apps.wgf-search.fabric.internal A | NXDOMAIN
        1 | x.n4.fabric.internal A        | NOERROR n4.fabric.internal. #4
        2 | x.n4.fabric.internal A        | NXDOMAIN
        1 | _db._tcp.fabric.internal SRV  | NOERROR 1 2 3 n3.fabric.internal. 1 2 4 n4.fabric.internal.
        2 | _db._tcp.fabric.internal SRV  | NOERROR 1 2 3 n3.fabric.internal.
        """)
    void hubResolvesOnlyNamesVisibleToClient(int from, String question, String expected) throws IOException {
        start(DNS.withUpstream(new DnsUpstream("corp.example", List.of(endpoint(9)))), 1, 2, 3, 4, 5, 6);
        assertEquals(expected, resolve(from, question.replace("@", net.split("\\.", -1)[2] + ".77.127.in-addr.arpa")));
    }

    @Test
    void nodeCannotAskOnBehalfOfForeignSubnet() throws IOException {
        start(DNS, 1, 2, 3, 4);
        SimpleResolver client = new SimpleResolver(socket(1, DnsServer.PORT));
        client.setLocalAddress(socket(4, 0));
        client.setEDNS(
                0, 0, 0, new ClientSubnetOption(32, Address.parse("192.0.2.7").toInetAddress()));
        assertEquals(Rcode.NXDOMAIN, client.send(query("n3.fabric.internal A")).getRcode());
    }

    @Test
    @Tag("slow")
    void portIsFreeWhenCloseReturns() throws IOException {
        for (int i = 0; i < 200; i++) {
            start(DNS, 1);
            assertEquals("NOERROR #1", resolve(1, "n1.fabric.internal A"));
            servers.remove(0).close();
        }
    }

    @Test
    void largeResponseFallsBackToTcp() throws IOException {
        List<DnsRecord> records = IntStream.range(0, 200)
                .mapToObj(n -> record("many", "192.0.2." + n))
                .toList();
        start(new DnsSettings("fabric.internal", records, List.of()), 1);
        assertEquals(201, resolve(1, "many.fabric.internal A").split(" ", -1).length);
    }

    @Test
    void ignoresNonMembersAndMalformedQueries() throws IOException {
        start(DNS, 1, 2, 3, 4);
        byte[] valid = query("n3.fabric.internal A").toWire();
        Message response = query("n3.fabric.internal A");
        response.getHeader().setFlag(Flags.QR);
        try (DatagramChannel nonMember = DatagramChannel.open().bind(socket(9, 0));
                DatagramChannel member = DatagramChannel.open().bind(socket(2, 0))) {
            nonMember.send(ByteBuffer.wrap(valid), socket(1, DnsServer.PORT));
            member.send(ByteBuffer.wrap(response.toWire()), socket(1, DnsServer.PORT));
            for (int length = 0; length < valid.length; length++) {
                member.send(ByteBuffer.wrap(valid, 0, length), socket(1, DnsServer.PORT));
            }
            // Datagrams are served in order, so all earlier ones have been processed once this query returns.
            assertEquals("NOERROR #3", resolve(2, "n3.fabric.internal A"));
            for (DatagramChannel channel : List.of(nonMember, member)) {
                channel.configureBlocking(false);
                assertNull(channel.receive(ByteBuffer.allocate(512)));
            }
        }
    }
}

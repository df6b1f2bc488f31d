package io.wgfabric.agent.internal.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.TestFixtures;
import io.wgfabric.agent.internal.fuzz.FuzzTestBase;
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
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.ClientSubnetOption;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Sends a query to a hub and a spoke, from each kind of client. The last part of an input is the upstream response. */
final class DnsFuzzTest extends FuzzTestBase implements DnsServer.HostNames {
    private static final List<Endpoint> UPSTREAMS = List.of(Endpoint.parse("192.0.2.53:53"));
    private static final Member HUB = member(1, NodeRole.MGMT);
    private static final Member SPOKE = member(2, NodeRole.PEER);

    /** The policy hides this node from the spoke. */
    private static final Member HIDDEN = member(3, NodeRole.PEER);

    private static final DnsClient NON_RECURSIVE =
            new DnsClient(DnsClient.Kind.MEMBER, SPOKE.addresses().get(0), SPOKE, false);
    private static final List<DnsClient> CLIENTS = List.of(
            NON_RECURSIVE,
            DnsClient.host(HUB.addresses().get(0)),
            new DnsClient(DnsClient.Kind.SUBNET_HOST, Address.parse("192.168.2.1"), null, true));

    private final List<DnsServer.DnsConfig> configs =
            List.of(config(null), config(new Netmap.SpokeConfig(SPOKE.id(), List.of())));

    private static Member member(int number, NodeRole role) {
        return new Member(
                NodeId.of(number),
                new NodeName("n" + number),
                role,
                TestFixtures.addresses("10.0.0." + number, "fd00::" + number),
                new NodePublicKeys(TestFixtures.testKey(number), TestFixtures.testKey(number + 10L)),
                new NodeEndpoints(TestFixtures.addresses("192.0.2." + number), 51_820, 51_821),
                null,
                null,
                null,
                TestFixtures.prefixes("192.168." + number + ".0/24"),
                null,
                null,
                null,
                null);
    }

    private DnsServer.DnsConfig config(Netmap.@Nullable SpokeConfig spoke) {
        List<DnsRecord> records = List.of(
                new DnsRecord(new DnsName("www"), "n1"),
                new DnsRecord(new DnsName("www"), "n3"),
                new DnsRecord(new DnsName("*.apps"), "n3"),
                new DnsRecord(new DnsName("txt"), "\"" + "x".repeat(500) + "\""),
                new DnsRecord(new DnsName("_db._tcp"), "1 2 3 n3"));
        var dns = new DnsSettings("fabric.internal", records, List.of(new DnsUpstream("corp.example", UPSTREAMS)));
        var rule = new AccessRule(
                List.of(PolicySelector.parse("node:n2")), List.of(PolicySelector.parse("node:n1")), null);
        var netmap = new Netmap(
                ClusterId.of(1),
                1,
                Revision.ZERO,
                Netmap.DEFAULT_MTU,
                TestFixtures.prefixes("10.0.0.0/24", "fd00::/64"),
                spoke == null ? List.of(HUB, SPOKE, HIDDEN) : List.of(HUB, SPOKE),
                1,
                null,
                Topology.HUB,
                spoke,
                spoke == null ? List.of(rule) : null,
                dns,
                null,
                null,
                null,
                null);
        return new DnsServer.DnsConfig(netmap, UPSTREAMS, HUB.addresses(), this);
    }

    @Override
    protected List<String> seeds() throws IOException {
        return List.of(
                seed("www.fabric.internal.", Type.A, "10.0.0.1"),
                seed("a.apps.fabric.internal.", Type.AAAA, "fd00::3"),
                seed("txt.fabric.internal.", Type.TXT, "text"),
                seed("_db._tcp.fabric.internal.", Type.SRV, "1 2 3 n3"),
                seed("n3." + DnsServer.SEARCH_PREFIX + "fabric.internal.", Type.A, "10.0.0.3"),
                seed("3.0.0.10.in-addr.arpa.", Type.PTR, "n3"),
                seed("a.".repeat(119) + "fabric.internal.", Type.TXT, "text ".repeat(250)),
                seed("a.corp.example.", Type.A, "192.0.2.1"));
    }

    private static String seed(String name, int type, String answer) throws IOException {
        Message message = Message.newQuery(Record.newRecord(Name.fromString(name), type, DClass.IN));
        var subnet = new ClientSubnetOption(32, Address.parse("192.168.2.1").toInetAddress());
        message.addRecord(new OPTRecord(4_096, 0, 0, 0, subnet), Section.ADDITIONAL);
        String query = text(message.toWire());
        message.getHeader().setFlag(Flags.QR);
        message.addRecord(
                Record.fromString(Name.fromString(name), type, DClass.IN, 0, answer, Name.root), Section.ANSWER);
        return query + SEPARATOR + text(message.toWire());
    }

    @Override
    protected boolean run(String input) throws IOException {
        List<String> parts = parts(input);
        byte[] query = bytes(parts.get(0));
        if (query.length > DnsServer.MAX_BYTES) {
            return false;
        }
        var forwarded = new AtomicInteger();
        var resolver = new DnsResolver((request, server, timeout) -> {
            forwarded.incrementAndGet();
            try {
                return CompletableFuture.completedFuture(new Message(bytes(parts.get(parts.size() - 1))));
            } catch (IOException | RuntimeException e) {
                return CompletableFuture.failedFuture(e);
            }
        });
        for (DnsServer.DnsConfig config : configs) {
            for (DnsClient client : CLIENTS) {
                forwarded.set(0);
                byte[] response = resolver.handle(query, config, client, false).join();
                if (response.length == 0) {
                    return false;
                }
                assertEquals(input.substring(0, 2), text(response).substring(0, 2), "message ID");
                assertTrue(response.length <= (new Message(query).getOPT() == null ? 512 : DnsServer.MAX_BYTES));
                if (client.equals(NON_RECURSIVE) && config.netmap().spoke() == null) {
                    assertEquals(0, forwarded.get(), "recursion for a client that may not use it");
                    checkLocalResponse(new Message(query), new Message(response));
                }
            }
        }
        return true;
    }

    private static void checkLocalResponse(Message query, Message response) {
        assertFalse(query.getHeader().getFlag(Flags.QR), "answered a response");
        assertEquals(query.getQuestion(), response.getQuestion());
        for (Record answer : response.getSection(Section.ANSWER)) {
            assertFalse(answer.rdataToString().matches(".*(n3\\..*|[.:]3)"), "revealed the hidden node");
        }
    }

    @Override
    public boolean isTaken(String name) {
        return name.startsWith("n4.");
    }

    @Override
    public CompletableFuture<Boolean> allowsShortName(String name) {
        return CompletableFuture.completedFuture(!name.equals("n2"));
    }
}

package io.wgfabric.agent.dns;

import static io.wgfabric.agent.TestFixtures.addresses;
import static io.wgfabric.agent.TestFixtures.prefixes;
import static io.wgfabric.agent.TestFixtures.testKey;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostsFileTest {
    private static final String ORIGINAL = "127.0.0.1 localhost\n# Grüße\n10.1.1.1 printer";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private Path file = Path.of("");
    private HostsFile hosts = new HostsFile(file, "wgf0", false);

    @BeforeEach
    void createHostsFile() throws IOException {
        file = Files.writeString(directory.resolve("hosts"), ORIGINAL);
        hosts = new HostsFile(file, "wgf0", false);
    }

    private static Netmap netmap(@Nullable DnsSettings dns, long... nodes) {
        List<Member> members =
                LongStream.of(nodes).mapToObj(HostsFileTest::member).toList();
        List<Prefix> pools = prefixes("10.9.0.0/16");
        return new Netmap(
                ClusterId.of(1), 1, new Revision(1), 1420, pools, members, null, null, null, null, null, dns, null);
    }

    private static Member member(long id) {
        List<Address> overlay = addresses("10.9.0." + id, "fd09::" + id);
        NodePublicKeys keys = new NodePublicKeys(testKey(2 * id), testKey(2 * id + 1));
        NodeEndpoints endpoints = new NodeEndpoints(List.of(), 51820, 51821);
        return new Member(
                NodeId.of(id),
                new NodeName("web-" + id),
                NodeRole.PEER,
                overlay,
                keys,
                endpoints,
                Instant.EPOCH,
                null,
                null);
    }

    @Test
    void appendsNodeNamesAndRemovesThemCleanly() throws IOException {
        hosts.update(netmap(null, 1, 2));
        String text = Files.readString(file);
        assertTrue(text.startsWith(ORIGINAL + "\n# The names of the fabric (wgf0)"), text);
        assertTrue(
                text.contains("\n10.9.0.2 web-2.fabric.internal web-2\nfd09::2 web-2.fabric.internal web-2\n"), text);

        hosts.update(netmap(null, 2));
        assertTrue(!Files.readString(file).contains("web-1"), "the removed node must not be listed");
        new HostsFile(file, "wgf0", false).update(null);
        assertEquals(ORIGINAL + "\n", Files.readString(file));
    }

    @Test
    void keepsHostEntriesAfterBlockWithoutEndMarker() throws IOException {
        hosts.update(netmap(null, 1, 2));
        Files.writeString(file, Files.readString(file).replaceAll("# End.*\n", "10.1.1.2 scanner\n"));
        hosts.update(netmap(null, 2));
        String text = Files.readString(file);
        assertTrue(text.endsWith("(wgf0).\n10.1.1.2 scanner\n") && !text.contains("web-1"), text);
    }

    @Test
    void preservesExternalEditsAndRestoresDeletedBlock() throws IOException {
        Netmap netmap = netmap(null, 1);
        hosts.update(netmap);
        String expected = Files.readString(file);
        Files.writeString(file, expected + "10.1.1.2 scanner\n");
        hosts.update(netmap);
        assertEquals(expected + "10.1.1.2 scanner\n", Files.readString(file));
        hosts.update(netmap(null));
        assertTrue(Files.readString(file).endsWith("(wgf0).\n10.1.1.2 scanner\n"));
        hosts.update(netmap);
        Files.writeString(file, ORIGINAL);
        hosts.update(netmap);
        assertEquals(expected, Files.readString(file));
    }

    @Test
    void usesClusterDomainAndCustomRecords() {
        DnsSettings dns = new DnsSettings(
                "corp.example",
                List.of(new DnsRecord(new NodeName("db"), "10.9.0.77"), new DnsRecord(new NodeName("www"), "web-1")));
        assertEquals("""
                10.9.0.1 web-1.corp.example web-1
                fd09::1 web-1.corp.example web-1
                10.9.0.77 db.corp.example db
                10.9.0.1 www.corp.example www
                fd09::1 www.corp.example www
                """, HostsFile.lines(netmap(dns, 1)));
    }

    @Test
    void doesNotModifySharedHostsFile() throws IOException {
        new HostsFile(file, "wgf0", true).update(netmap(null, 1));
        assertEquals(ORIGINAL, Files.readString(file));
    }
}

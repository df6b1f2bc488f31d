package io.wgfabric.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.core.netmap.Netmap;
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
    private static final String OWN = "127.0.0.1 localhost\n# Grüße\n10.1.1.1 printer";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    private Path file = Path.of("");
    private HostsFile hosts = new HostsFile(file, "wgf0", false);

    @BeforeEach
    void write() throws IOException {
        file = Files.writeString(folder.resolve("hosts"), OWN);
        hosts = new HostsFile(file, "wgf0", false);
    }

    private static Netmap netmap(@Nullable DnsSettings dns, long... nodes) {
        return new Netmap(
                ClusterId.of(1),
                1,
                new Revision(1),
                1420,
                List.of(Prefix.parse("10.9.0.0/16")),
                LongStream.of(nodes)
                        .mapToObj(number -> new Netmap.Member(
                                NodeId.of(number),
                                new NodeName("web-" + number),
                                Role.PEER,
                                List.of(Address.parse("10.9.0." + number), Address.parse("fd09::" + number)),
                                new NodeKeys(key(2 * number), key(2 * number + 1)),
                                new NodeEndpoints(List.of(), 51820, 51821),
                                Instant.EPOCH,
                                null,
                                null))
                        .toList(),
                null,
                null,
                null,
                null,
                null,
                dns,
                null);
    }

    private static PublicKey key(long seed) {
        byte[] bytes = new byte[PublicKey.BYTES];
        bytes[0] = (byte) seed;
        return PublicKey.of(Bytes.of(bytes).toArray());
    }

    @Test
    void namesStandBehindTheHostsOwnLines_andGoWithoutATrace() throws IOException {
        hosts.keep(netmap(null, 1, 2));
        String text = Files.readString(file);
        assertTrue(text.startsWith(OWN + "\n# The names of the fabric (wgf0)"), text);
        assertTrue(
                text.contains("\n10.9.0.2 web-2.fabric.internal web-2\nfd09::2 web-2.fabric.internal web-2\n"), text);

        hosts.keep(netmap(null, 2));
        assertTrue(!Files.readString(file).contains("web-1"), "it has gone");
        new HostsFile(file, "wgf0", false).keep(null);
        assertEquals(OWN + "\n", Files.readString(file));
    }

    @Test
    void whatOthersWriteIsKept_andWhatTheyTakeAwayIsBack() throws IOException {
        Netmap netmap = netmap(null, 1);
        hosts.keep(netmap);
        String whole = Files.readString(file);
        Files.writeString(file, whole + "10.1.1.2 scanner\n");
        hosts.keep(netmap);
        assertEquals(whole + "10.1.1.2 scanner\n", Files.readString(file));
        hosts.keep(netmap(null));
        assertTrue(Files.readString(file).endsWith("(wgf0).\n10.1.1.2 scanner\n"));
        hosts.keep(netmap);
        Files.writeString(file, OWN);
        hosts.keep(netmap);
        assertEquals(whole, Files.readString(file));
    }

    @Test
    void recordsAndTheDomainAreTheClusters() {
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
    void anotherMachinesFileIsLeftAlone() throws IOException {
        new HostsFile(file, "wgf0", true).keep(netmap(null, 1));
        assertEquals(OWN, Files.readString(file));
    }
}

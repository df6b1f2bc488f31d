package io.wgfabric.agent.internal.underlay;

import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.local.LocalNodeStatus;
import io.wgfabric.agent.internal.underlay.LocalSubnets.AttachedAddress;
import io.wgfabric.agent.internal.underlay.LocalSubnets.PoolOverlap;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.JoinTokenCodec;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.JoinClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalSubnetsTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);
    private static final List<Prefix> POOLS = List.of(Prefix.parse("10.80.0.0/16"), Prefix.parse("fd00:80::/64"));

    @TempDir
    Path temp;

    private static AttachedAddress attached(String name, String address, int length) {
        return new AttachedAddress(name, Address.parse(address), length);
    }

    @ParameterizedTest
    @CsvSource({
        "10.80.3.4, 24, 10.80.3.0/24",
        "10.0.0.1, 8, 10.0.0.0/8",
        "10.80.255.255, 32, 10.80.255.255/32",
        "fd00:80::5, 48, fd00:80::/48",
    })
    void detectsSubnetInsideOrContainingPool(String address, int length, String network) {
        List<PoolOverlap> overlaps =
                LocalSubnets.overlaps(POOLS, List.of(attached("eth1", address, length)), Set.of("wgf0"));

        assertEquals(1, overlaps.size());
        assertEquals(Prefix.parse(network), overlaps.get(0).network());
        assertEquals("eth1", overlaps.get(0).interfaceName());
    }

    @ParameterizedTest
    @CsvSource({"10.81.0.1, 16", "192.168.0.1, 24", "fe80::1, 64", "fd00:81::1, 64", "172.17.0.1, 16"})
    void disjointSubnetsDoNotOverlap(String address, int length) {
        assertEquals(
                List.of(), LocalSubnets.overlaps(POOLS, List.of(attached("eth1", address, length)), Set.of("wgf0")));
    }

    @Test
    void ignoresOverlayInterfaces() {
        List<AttachedAddress> overlay = List.of(attached("wgf0", "10.80.0.1", 32), attached("wgf1", "10.80.0.1", 32));

        assertEquals(List.of(), LocalSubnets.overlaps(POOLS, overlay, Set.of("wgf0", "wgf1")));
        assertEquals(2, LocalSubnets.overlaps(POOLS, overlay, Set.of()).size());
    }

    @Test
    void detectsIpv6DisabledByDefaultOrOnOverlayInterface() throws Exception {
        Path conf = temp.resolve("conf");
        assertTrue(
                LocalSubnets.isIpv6Disabled(conf, Set.of("wgf0")), "a kernel without IPv6 support counts as disabled");
        for (String name : List.of("default", "wgf0", "eth0")) {
            Files.createDirectories(conf.resolve(name));
            Files.writeString(conf.resolve(name).resolve("disable_ipv6"), name.equals("eth0") ? "1\n" : "0\n");
        }
        assertFalse(LocalSubnets.isIpv6Disabled(conf, Set.of("wgf0", "wgf1")));
        assertTrue(LocalSubnets.isIpv6Disabled(conf, Set.of("eth0")));
        Files.writeString(conf.resolve("default").resolve("disable_ipv6"), "1\n");
        assertTrue(LocalSubnets.isIpv6Disabled(conf, Set.of("wgf0")));
    }

    @Test
    void listsLocalInterfaces() {
        for (AttachedAddress entry : LocalSubnets.attached()) {
            assertFalse(entry.interfaceName().isEmpty());
            assertTrue(entry.network().contains(entry.address()), entry.toString());
        }
    }

    @Test
    void reportsEachOverlapChangeOnce() {
        PoolOverlap overlap = new PoolOverlap(POOLS.get(0), "eth1", Prefix.parse("10.80.3.0/24"));

        assertEquals(
                List.of("Address conflict: cluster pool 10.80.0.0/16 overlaps with 10.80.3.0/24 on local interface"
                        + " eth1; a node and a host with the same address cannot both be reached"),
                LocalSubnets.describeChanges(List.of(), List.of(overlap)));
        assertEquals(List.of(), LocalSubnets.describeChanges(List.of(overlap), List.of(overlap)));
        assertTrue(LocalSubnets.describeChanges(List.of(overlap), List.of())
                .get(0)
                .startsWith("Address conflict resolved: "));
    }

    @Test
    void statusWarnsAboutOverlap() {
        Netmap netmap = new Netmap(CLUSTER, 1, new Revision(1), 1420, POOLS, List.of());

        assertEquals(
                List.of("cluster pool 10.80.0.0/16 overlaps with 10.80.3.0/24 on local interface eth1"),
                LocalNodeStatus.warnings(
                        netmap, "wgf0", List.of(attached("eth1", "10.80.3.4", 24), attached("wgf1", "10.80.0.1", 32))));
    }

    @Test
    void overlapFailsJoinBeforeTokenIsUsed() {
        KeyPair pair = KeyPairs.generateEd25519();
        Instant now = Instant.now();
        // Nothing listens on this port, so using the token would fail as unreachable.
        Bytes pin = Bytes.of(new byte[32]);
        JoinToken claims = new JoinToken(
                CLUSTER,
                TokenId.of(1),
                NodeRole.PEER,
                now,
                now.plusSeconds(60),
                pin,
                List.of("127.0.0.1:1"),
                POOLS,
                false);
        String token = new JoinTokenCodec(CLUSTER, pair.getPrivate(), pair.getPublic()).sign(claims);
        JoinClient.JoinOptions options =
                new JoinClient.JoinOptions(token, NodeRole.PEER, new NodeName("a"), "wgf0", 51820, 51821, null, null);
        LocalNodeStore store = new LocalNodeStore(temp.resolve("node"));

        ControlPlaneException thrown = assertThrows(
                ControlPlaneException.class,
                () -> JoinClient.join(
                        store,
                        options,
                        (name, pools) -> LocalSubnets.requireNoOverlap(
                                pools, List.of(attached("eth1", "10.80.3.4", 24)), Set.of(name)),
                        null));

        assertEquals("pool-overlap", thrown.slug());
        assertEquals(
                "cluster pool 10.80.0.0/16 overlaps with 10.80.3.0/24 on local interface eth1; remove that"
                        + " subnet from this host, or choose another --pool for the cluster (the token was not used)",
                thrown.getMessage());
        assertFalse(Files.exists(temp.resolve("node")));
    }

    @Test
    void selectsFirstNonOverlappingPool() {
        List<Prefix> candidates = prefixes("10.120.0.0/16", "10.121.0.0/16", "172.16.0.0/16");
        assertEquals(candidates.get(0), LocalSubnets.firstFree(candidates, List.of()));
        assertEquals(
                candidates.get(1), LocalSubnets.firstFree(candidates, List.of(attached("eth0", "10.120.3.4", 24))));
        assertEquals(candidates.get(2), LocalSubnets.firstFree(candidates, List.of(attached("eth0", "10.1.2.3", 8))));
    }
}

package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.core.internal.service.DefaultNodeConfig;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.PingStats;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the tunnels between agents and nodes that run only wg-quick, with a file from their signed configuration. */
@Tag("nat")
final class PlainWireGuardNodeTest extends NamespaceTestBase {
    private static final String KEY_FILE = "/run/node.key";

    private final NodeDriver manager = cluster.manager();
    private final NodeDriver server = addPeer("server");
    private final NodeDriver laptop = cluster.addPeer(addHostBehindNat("laptop", NatRouter.Mapping.INDEPENDENT));

    PlainWireGuardNodeTest() {
        super(1, "from", "to", "first reply");
        await(
                "the laptop to publish its public endpoint",
                () -> cluster.restClient().get("/v1/nodes/laptop").toString().contains("reflexive"));
    }

    @Order(1)
    @Test
    void publicNodeReachesAgentBehindNat() {
        NamespaceTestHost plain = addHost("public");
        Address address = joinAndStart(plain, List.of(plain.address()));

        table.addRow(plain, laptop, plain.awaitPing(laptop.v4()));
        table.addRow(server, plain, server.host().awaitPing(address));
        assertTrue(server.host().sh("wg show wgf0 endpoints").contains(plain.address() + ":51820"));
    }

    @Order(2)
    @Test
    void nodeBehindNatStaysReachableWhileManagerAndAgentRestart() {
        NamespaceTestHost plain = addHostBehindNat("hidden", NatRouter.Mapping.INDEPENDENT);
        Address address = joinAndStart(plain, List.of());
        table.addRow(server, plain, server.host().awaitPing(address));

        PingStats stats = server.startPing(address, Duration.ofMillis(20)).measureDuring(() -> {
            manager.kill();
            server.kill();
            manager.restart();
            server.restart();
            change("dns", "add", "restarted", "CNAME", "m1");
        });
        assertEquals(0, stats.lost());
    }

    /** Joins a host through the REST API, brings up its file, and returns its overlay address. */
    private Address joinAndStart(NamespaceTestHost host, List<Address> underlay) {
        PublicKey key = PublicKey.parse(host.sh("umask 077; wg genkey | tee $1 | wg pubkey", KEY_FILE));
        var keys = new NodePublicKeys(key, PublicKey.parse(host.sh("wg genkey | wg pubkey")));
        String token = cluster.peerToken().text();
        var request = new JoinRequest(
                new RequestId(host.name()),
                token,
                NodeRole.PEER,
                new NodeName(host.name()),
                keys,
                NodeEndpoints.fixedAt(underlay, 51820),
                null,
                Certificates.createCsr(KeyPairs.generateP256()),
                FeatureLevels.LATEST);
        JoinResponse response = Json.mapper()
                .treeToValue(cluster.restClient().sendWithRetry("POST", "/v1/join", request), JoinResponse.class);

        TrustBundle trusted =
                TrustBundle.of(Certificates.decode(response.trustBundle().get(0).certificate()));
        SignedNetmap signed = Objects.requireNonNull(response.signedNetmap());
        Netmap netmap = new NetmapVerifier(response.cluster(), () -> trusted, InstantSource.system())
                .restore(signed)
                .verified()
                .netmap();
        NodeConfig config = new DefaultNodeConfig(
                netmap, netmap.member(response.node().id()).orElseThrow(), signed.base());
        wgQuickUp(host, TestFileUtils.write(host.disk().resolve("plain.conf"), config.toWgQuick(KEY_FILE)));
        return config.addresses().get(0);
    }
}

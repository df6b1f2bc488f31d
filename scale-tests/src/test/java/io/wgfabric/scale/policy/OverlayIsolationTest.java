package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.policy.FlowDriver.Flow;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.netns.NamespaceTestHost;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies with real packets that the overlay and a node's other networks do not affect each other. Each test also opens
 * an allowed flow, so that a broken network cannot pass.
 */
@Tag("policy")
final class OverlayIsolationTest extends MultiSiteTestBase {
    private static final String[] PORTS = {"tcp/7800", "udp/7800"};

    OverlayIsolationTest() {
        super(Set.of("gateway"));
    }

    @BeforeEach
    void reset() {
        flows.closeFlows();
        removePolicy();
    }

    @Order(1)
    @Test
    void firstPolicyKnowsWhichSideOpenedAConnection() {
        Party manager = Party.of(cluster.manager());
        List<Flow> allowed = open(peer, manager, "tcp/80", "udp/80");
        List<Flow> forbidden = open(manager, peer, PORTS);
        flows.request(Stream.concat(allowed.stream(), forbidden.stream()).toList());

        setPolicy("{from: ['tag:peer'], to: ['role:manager']}");
        flows.push(allowed);
        flows.request(allowed);
    }

    @Order(2)
    @Test
    void lanHostCannotReachOverlayAddress() {
        open(stranger, peer, PORTS);
        flows.request(open(stranger, stranger.lanRouter(), PORTS));
    }

    @Order(3)
    @Test
    void lanHostCannotForgeOverlayOrSiteAddresses() {
        for (Party victim : List.of(router, office, site)) {
            neighbor.host().sh("ip addr add $1 dev lo; ip addr add $2 dev lo", victim.v4(), victim.v6());
            Party forger = new Party(neighbor.host(), neighbor.node(), victim.v4(), victim.v6());
            List.of(gateway, peer, phone).forEach(target -> open(forger, target, "udp/7800"));
            if (victim.equals(router)) {
                open(forger, neighbor.lanRouter(), "udp/7800");
            }
        }
        flows.request(open(neighbor, neighbor.lanRouter(), PORTS));
    }

    @Order(4)
    @Test
    void gatewayEnforcesPolicyForDevicesOnEveryInterface() {
        setPolicy("{from: ['tag:peer'], to: ['tag:phone']}");
        List.of(office, neighbor, gateway).forEach(source -> open(source, phone, PORTS));
        flows.request(open(peer, phone, PORTS));
    }

    @Order(5)
    @Test
    void internetExcludesExitNodeAndItsNetworks() {
        setPolicy("{from: ['*'], to: [internet]}");
        List.of(neighbor.lanRouter(), neighbor, office).forEach(target -> open(peer, target, PORTS));
        flows.open(peer.host(), peer.v4(), gateway.host(), gateway.host().address(), "tcp/7800");
        flows.request(open(peer, internet, PORTS));

        String status = node(gateway).runCli("peer", "status");
        assertTrue(status.contains("tcp/7800 from " + peer.v4() + " to " + office.v4()), status);
    }

    @Order(6)
    @Test
    void subnetRouterDoesNotRouteBetweenItsLans() {
        open(guest, site, PORTS);
        open(site, guest, PORTS);
        flows.request(open(peer, site, PORTS));
    }

    @Order(7)
    @Test
    void containerThatStartsLaterKeepsItsNetwork() {
        Party container = startContainer(router);
        flows.request(open(container, guest, PORTS));

        flows.closeFlows();
        router.host()
                .nft(
                        "add chain inet engine publish { type nat hook prerouting priority -100; tcp dport 7800 iifname wgf0 dnat ip to %s; }"
                                .formatted(container.v4()));
        assertTrue(peer.host().isConnectionRefused(router.v4(), 7800), "a published port must be reachable");
        router.host().nft("flush chain inet engine publish");

        change("node", "routes", "router", "--approve", "none");
        flows.request(open(container, guest, PORTS));
    }

    @Order(8)
    @Test
    void nodeWithoutNftKeepsItsTunnelDownUnderAPolicy() {
        NamespaceTestHost host = addHost("bare");
        String hideNft = "mount --bind /dev/null $(command -v nft) && exec \"$@\"";
        host.setWrapper(List.of("sh", "-c", hideNft, "-"));
        FabricNode bare = cluster.addPeer(host);
        peer.host().awaitPing(bare.v4());

        setPolicy("{from: ['tag:peer'], to: ['tag:router']}");
        assertFalse(peer.host().isConnectionRefused(bare.v4(), 22), "the node must not accept forbidden traffic");
        String reason = "the tunnel is down because the access policy cannot be enforced: nft is not installed";
        var info = cluster.restClient().get("/v1/nodes/bare");
        assertEquals("offline", info.path("status").asString());
        for (String text : List.of(
                info.toString(),
                host.output(),
                host.runProgram(List.of("doctor", "-o", "json")).out())) {
            assertTrue(text.contains(reason), text);
        }

        removePolicy();
        peer.host().awaitPing(bare.v4());
    }

    @Order(9)
    @Test
    void hubSeparatesTenantsWithoutTheVictimsFilter() {
        change("mesh", "set", "--topology", "hub");
        cluster.runCliJson("node", "tag", "peer", "+tenant:a");
        cluster.runCliJson("node", "tag", "phone", "+tenant:a");
        cluster.runCliJson("node", "tag", "router", "+tenant:b");
        setPolicy("{from: ['tag:tenant:a'], to: ['tag:tenant:a']}", "{from: ['tag:tenant:b'], to: ['tag:tenant:b']}");
        node(peer).kill();
        await(
                "the victim to have no filter",
                () -> peer.host().sh("nft flush ruleset; nft list tables").isEmpty());

        open(router, peer, "tcp/7", "tcp/7800", "udp/7800");
        flows.request(open(phone, peer, PORTS));
        assertFalse(router.host().reaches(peer.v4()));
    }
}

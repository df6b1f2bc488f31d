package io.wgfabric.scale.userspace;

import io.wgfabric.agent.internal.paths.PathPhase;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connects userspace peers on IPv6-only, dual-stack and IPv4-only hosts with each other and with an IPv6-only agent. */
@Tag("userspace")
final class UserspaceUnderlayTest extends UserspaceTestBase {
    private static final String MANAGER = "manager.example";
    private static final Address MANAGER_V6 = Address.parse("2001:db8:1::1");

    private final NodeDriver manager = cluster.createNode(NodeRole.MGMT);

    UserspaceUnderlayTest() {
        super(ClusterDriver.of(1, 0).withRoutedNetwork().startEmpty());
        network.addAddress(withManagerName(manager.host()), MANAGER_V6);
        manager.launch(null, "--advertise", MANAGER);
        manager.awaitReady();
    }

    private NamespaceTestHost withManagerName(NamespaceTestHost host) {
        host.sh("{ echo $2 $1; echo $3 $1; } >>/etc/hosts", MANAGER, manager.address(), MANAGER_V6);
        return host;
    }

    private NamespaceTestHost awaitIpv6(NamespaceTestHost host) {
        host.awaitPing(MANAGER_V6);
        return withManagerName(host);
    }

    @Test
    void pairsWithCommonAddressFamilyAreDirectAndOthersRelayed() {
        NamespaceTestHost dualStackHost = addHost("dual");
        network.addAddress(dualStackHost, Address.parse("2001:db8:2::1"));
        NodeDriver dualStack = addUserspacePeer(awaitIpv6(dualStackHost));
        NodeDriver v4 = addUserspacePeer(withManagerName(addHost("v4")));
        NodeDriver v6 = addUserspacePeer(awaitIpv6(network.add("v6", "2001:db8:3::1")));
        NodeDriver agent = cluster.addPeer(awaitIpv6(network.add("agent", "2001:db8:4::1")));
        List<NodePair> pairs = NodePair.all(List.of(dualStack, v4, v6, agent));
        List<NodePair> relayed = NodePair.star(v4, List.of(v6, agent));
        Runnable awaitPaths = () ->
                pairs.forEach(pair -> awaitPath(pair, relayed.contains(pair) ? PathPhase.RELAYED : PathPhase.DIRECT));
        assertLossless("all keys rotated", pairs, Duration.ofMillis(20), () -> {
            awaitPaths.run();
            rotations.rotate(cluster.peers());
            awaitPaths.run();
        });
    }
}

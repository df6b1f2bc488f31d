package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.test.InMemoryFabric;
import io.wgfabric.test.TestPeer;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Brings up the generated wg-quick files with the real tools, in two network namespaces. Requires root. */
@Tag("embedding")
@Timeout(120)
final class WgQuickConfigTest {
    private static final String KEY_FILE = "/run/node.key";

    @AutoClose
    private final Fabric fabric =
            InMemoryFabric.builder().pools("10.20.0.0/16", "fd00:20::/64").startAs("test");

    @AutoClose
    private final NamespaceNetwork network = NamespaceNetwork.open(NamespaceNetwork.Topology.BRIDGE);

    @Test
    void nodesReachEachOtherWithKeysThatNeverLeftThem() {
        NamespaceTestHost one = network.add("one", "10.77.0.1");
        NamespaceTestHost two = network.add("two", "10.77.0.2");
        NodeInfo first = join(one);
        NodeInfo second = join(two);
        new TestPeer("no-endpoint").join(fabric);
        Address target = second.addresses().get(0);
        assertFalse(one.reaches(target));

        up(one, first);
        up(two, second);

        one.awaitPing(target);
        assertTrue(one.reaches(second.addresses().toArray(Address[]::new)));
        assertTrue(two.reaches(first.addresses().toArray(Address[]::new)));
        assertEquals(first.keys().main().toString(), one.sh("wg show one public-key"));
    }

    private NodeInfo join(NamespaceTestHost host) {
        PublicKey key = PublicKey.parse(host.sh("umask 077; wg genkey | tee $1 | wg pubkey", KEY_FILE));
        return new TestPeer(host.name(), host.address(), key).join(fabric);
    }

    private void up(NamespaceTestHost host, NodeInfo node) {
        NodeConfig config = fabric.configs().get(node.id().text());
        Path file = TestFileUtils.write(network.directory().resolve(host + ".conf"), config.toWgQuick(KEY_FILE));
        // The output goes to a file, because wireguard-go would keep a pipe open.
        host.sh("wg-quick up $1 >/run/up.log 2>&1 || { cat /run/up.log >&2; exit 1; }", file);
    }
}

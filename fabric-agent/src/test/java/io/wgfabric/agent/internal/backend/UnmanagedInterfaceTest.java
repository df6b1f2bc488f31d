package io.wgfabric.agent.internal.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.launcher.HostAgentLauncher;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.util.Base64;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the backend alongside unrelated WireGuard interfaces and on an IPv6-only underlay. */
@Timeout(180)
@Tag("host")
class UnmanagedInterfaceTest {

    /** Creates an interface as {@code wg-quick} would, with a key, port, full-tunnel peer, address and route. */
    private static String createForeignInterface(WireGuardTestbed testbed, Node node) {
        String name = testbed.foreignName();
        String key = Base64.getEncoder()
                .encodeToString(node.newKey(51900).privateKey().secretBytes());
        String peer = node.newKey(51901).privateKey().publicKey().toString();
        node.run("wireguard-go", name);
        node.run(
                "sh",
                "-c",
                "echo " + key + " | wg set " + name + " listen-port 51900 private-key /dev/stdin peer " + peer
                        + " endpoint 192.0.2.1:51900 persistent-keepalive 21 allowed-ips 0.0.0.0/0,::/0");
        node.run("ip", "addr", "add", "172.31.0.2/24", "dev", name);
        node.run("ip", "link", "set", name, "mtu", "1380", "up");
        node.run("ip", "route", "add", "172.31.8.0/24", "dev", name);
        return name;
    }

    private static String dumpInterface(Node node, String name) {
        return node.run("wg", "showconf", name)
                + node.run("ip", "-d", "addr", "show", "dev", name)
                + node.run("ip", "route", "show", "dev", name)
                + node.run("ip", "-6", "route", "show", "dev", name);
    }

    @Test
    void leavesForeignInterfaceUnchanged() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            Node a = testbed.add("a");
            Node b = testbed.add("b");
            String foreign = createForeignInterface(testbed, a);
            String before = dumpInterface(a, foreign);
            assertTrue(before.contains("PersistentKeepalive = 21"), before);
            a.spare = a.newKey(51821);
            b.spare = b.newKey(51821);
            testbed.converge();
            a.awaitPing(b.v4);
            testbed.setPairSlot(a, b, ObservedWireGuardState.SPARE);
            testbed.converge();
            assertEquals(before, dumpInterface(a, foreign));
            a.backend().tearDown();
            assertEquals(before, dumpInterface(a, foreign));
            Set<String> sockets = Set.of(a.run("ls", "/var/run/wireguard").split("\n", -1));
            assertTrue(sockets.contains(foreign + ".sock"), sockets::toString);
            assertFalse(sockets.contains(a.interfaceName + ".sock"), sockets::toString);
        }
    }

    /** Tests that userspace WireGuard interface names must be unique per host. Namespaces share the sockets. */
    @Test
    void detectsNameConflictAcrossNamespacesBeforeJoin() {
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            Node a = testbed.add("a");
            testbed.converge();
            NetworkConfigException e = assertThrows(
                    NetworkConfigException.class, () -> new HostAgentLauncher().requireWireGuard(a.interfaceName));
            assertTrue(String.valueOf(e.getMessage()).endsWith("set up this node with another --interface"));
        }
    }

    @Test
    void connectsOverIpv6OnlyUnderlay() {
        try (WireGuardTestbed testbed = WireGuardTestbed.openIpv6()) {
            Node a = testbed.add("a");
            Node b = testbed.add("b");
            assertFalse(a.run("ip", "-4", "addr", "show", "dev", "eth0").contains("inet"));
            testbed.converge();
            a.awaitPing(b.v4);
            b.awaitPing(a.v6);
            assertTrue(a.run("wg", "show", a.interfaceName, "endpoints").contains("[" + b.underlay + "]:51820"));
            assertTrue(b.run("wg", "show", b.interfaceName, "endpoints").contains("[" + a.underlay + "]:51820"));
        }
    }
}

package io.wgfabric.scale.roaming;

import static io.wgfabric.scale.roaming.PortChangeTest.listenPort;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the choice of WireGuard ports on hosts that already run a WireGuard server. */
@Tag("connections")
final class PortConflictTest extends NamespaceTestBase {
    PortConflictTest() {
        super(1, "node beside a server", "direct path after");
    }

    @Test
    void nodesAvoidThePortsOfOtherServers() {
        NamespaceTestHost host = addHostWithServers("a", 51_820, 51_831);
        NodeDriver peer = cluster.createNode(NodeRole.PEER, host);
        assertFails(
                "cannot bind UDP port 51820",
                host,
                "join",
                "--token",
                cluster.peerToken().text(),
                "--wireguard-port",
                51_820);
        peer.launch(cluster.peerToken());
        peer.awaitReady();
        NodeDriver manager = cluster.createNode(NodeRole.MGMT, addHostWithServers("b", 51_820));
        manager.launch(cluster.createToken(NodeRole.MGMT, 1));
        manager.awaitReady();

        table.addRow(peer, await("a direct path", () -> peer.reaches(manager.v4()) && peer.isDirect(manager)));
        assertTrue(host.output().contains("UDP port 51820 is in use, so this node uses ports 51832 and 51833"));
        cluster.managers().get(0).runCli("device", "gateways", manager.name());
        await(
                "the gateway to listen",
                () -> manager.run("wg", "show", "all", "listen-port").out().contains("51822"));
        assertFails("UDP port 51831 is in use", host, "set-port", 51_830);
        assertFails("listens for devices on port 51822", manager.host(), "set-port", 51_822);
        assertEquals(51_832, listenPort(peer));
        assertEquals(51_830, listenPort(manager));
    }

    private NamespaceTestHost addHostWithServers(String name, int... ports) {
        NamespaceTestHost host = addHost(name);
        for (int port : ports) {
            Path file = host.disk().resolve("wg" + port + ".conf");
            host.sh("echo \"[Interface]\nListenPort = " + port + "\nPrivateKey = $(wg genkey)\" >" + file);
            wgQuickUp(host, file);
        }
        return host;
    }

    private static void assertFails(String message, NamespaceTestHost host, Object... peerCommand) {
        var result = host.runProgram(ExternalCommandRunner.args("peer", List.of(peerCommand)));
        assertTrue(!result.ok() && result.reason().contains(message), result::reason);
    }
}

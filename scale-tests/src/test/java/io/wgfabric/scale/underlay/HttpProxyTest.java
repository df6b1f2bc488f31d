package io.wgfabric.scale.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a peer that can open TCP connections only to an HTTP proxy, and cannot resolve the manager's name. The first
 * address of the proxy's name is dead. Requires tinyproxy.
 */
@Tag("connections")
final class HttpProxyTest extends NamespaceTestBase {
    private static final String MANAGER = "manager.example";
    private static final String PASSWORD = "open-sesame";
    private static final String PROXY_URL = "http://user:" + PASSWORD + "@proxy.example:3128";

    private final NamespaceTestHost proxy = network.add("proxy", "192.0.2.8");
    private final NamespaceTestHost host = addHost("c");
    private final NodeDriver manager = cluster.createNode(NodeRole.MGMT);
    private final NodeDriver peer = cluster.createNode(NodeRole.PEER, host);
    private final JoinToken token;

    HttpProxyTest() {
        super(ClusterDriver.of(1, 0).withRoutedNetwork().startEmpty());
        List.of(proxy, manager.host()).forEach(each -> each.setHostsEntry(MANAGER, manager.address()));
        manager.launch(null, "--advertise", MANAGER);
        manager.awaitReady();
        token = cluster.createToken(NodeRole.PEER, 1);
        proxy.sh("""
                printf 'Port 3128\\nBasicAuth user %s\\nConnectPort 7443\\nLogFile "/run/proxy.log"\\n' $1 >/run/proxy.conf
                tinyproxy -c /run/proxy.conf >/dev/null 2>&1
                """, PASSWORD);
        host.sh("printf '%s proxy.example\\n' 192.0.2.7 $1 >>/etc/hosts", proxy.address());
        host.nft("""
                table inet lab-proxy-only {
                  chain out {
                    type filter hook postrouting priority filter;
                    oifname "eth0" meta l4proto tcp ip daddr != %s drop
                  }
                }
                """.formatted(proxy.address()));
    }

    private ExternalCommandRunner.Result runCli(Map<String, String> environment, Object... arguments) {
        List<String> fabric = JavaCommandLineBuilder.fabric(JavaCommandLineBuilder.FAST_STARTUP);
        ExternalCommandRunner.Result result =
                host.run(Duration.ofMinutes(1), environment, ExternalCommandRunner.args(fabric, List.of(arguments)));
        assertFalse((result.out() + result.err()).contains(PASSWORD));
        return result;
    }

    private String failedListing(Map<String, String> environment) {
        var credential = manager.host().dataDirectory().resolve("operator.json");
        ExternalCommandRunner.Result result = runCli(environment, "node", "list", "--context", credential);
        assertFalse(result.ok(), result.out());
        return result.err();
    }

    private static void assertContains(String text, String expected) {
        assertTrue(text.contains(expected), text);
    }

    @Order(1)
    @Test
    void malformedUrlFailsJoinWithOneLine() {
        Map<String, String> environment = Map.of("HTTPS_PROXY", PROXY_URL + "x", "FABRIC_TOKEN", token.text());
        String error = runCli(environment, "peer", "join").err();
        assertContains(error, "invalid HTTPS_PROXY: it is not a URL");
        assertEquals(1, error.lines().count(), error);
    }

    @Order(2)
    @Test
    void cliUsesProxyAndExplainsItsFailures() {
        var credential = manager.host().dataDirectory().resolve("operator.json");
        assertContains(
                runCli(Map.of("https_proxy", PROXY_URL), "node", "list", "--context", credential)
                        .out(),
                "m1");
        assertContains(failedListing(Map.of("HTTPS_PROXY", "192.0.2.8:3128")), "requires authentication");
        assertContains(failedListing(Map.of("HTTPS_PROXY", "user:x@192.0.2.8:3128")), "user and password");
        assertContains(failedListing(Map.of("HTTPS_PROXY", "192.0.2.8:1")), "proxy 192.0.2.8:1 is unreachable");
        assertContains(
                failedListing(Map.of("HTTPS_PROXY", PROXY_URL, "NO_PROXY", "example")),
                "cannot reach any manager at " + MANAGER);
    }

    @Order(3)
    @Test
    void peerJoinsAndReceivesUpdatesThroughProxy() {
        Map<String, String> environment = Map.of("HTTPS_PROXY", PROXY_URL, "FABRIC_TOKEN", token.text());
        ExternalCommandRunner.Result join = runCli(environment, "peer", "join", "--name", "c", "--setup-only");
        assertTrue(join.ok(), join.err());
        // Block the manager's overlay address, to which the agent would fall back.
        manager.host().nft(apiFilter("iifname \"wgf0\""));
        host.setWrapper(List.of("env", "HTTPS_PROXY=" + PROXY_URL));
        peer.relaunch();
        peer.awaitReady();
        assertTrue(receivesNetmapUpdate(List.of(peer)));
        host.awaitPing(manager.v4());
        assertContains(runCli(environment, "doctor").out(), "m1 is reachable at " + MANAGER);
    }

    private static String apiFilter(String match) {
        return """
                table inet lab-api
                delete table inet lab-api
                table inet lab-api { chain in { type filter hook input priority filter; %s tcp dport 7443 drop; }; }
                """.formatted(match);
    }

    @Order(4)
    @Test
    void managerIgnoresProxy() {
        NamespaceTestHost second = addHost("second");
        second.setHostsEntry(MANAGER, manager.address());
        second.setWrapper(List.of("env", "HTTPS_PROXY=192.0.2.8:1"));
        NodeDriver node = cluster.createNode(NodeRole.MGMT, second);
        node.launch(cluster.createToken(NodeRole.MGMT, 1));
        node.awaitReady();
        assertTrue(receivesNetmapUpdate(List.of(node)));
        cluster.remove(node);
    }

    @Order(5)
    @Test
    void overlayAddressIsNotProxied() {
        manager.host().nft(apiFilter("ip saddr " + proxy.address()));
        assertTrue(receivesNetmapUpdate(List.of(peer)));
        manager.host().nft(apiFilter("iifname \"wgf0\""));
    }

    @Order(6)
    @Test
    void proxyBypassesExitNode() {
        NamespaceTestHost exitHost = addHost("x");
        exitHost.setHostsEntry(MANAGER, manager.address());
        NodeDriver exitNode = cluster.addPeer(exitHost);
        advertiseAndApprove(exitNode, "0.0.0.0/0");
        await(
                "the exit node to be selected",
                () -> host.runProgram(List.of("peer", "exit-node", "x")).ok());
        exitHost.powerOff();
        peer.kill();
        peer.relaunch();
        assertTrue(receivesNetmapUpdate(List.of(peer)));
        assertContains(
                cluster.runCliJson("node", "show", "c").toString(),
                host.address().toString());
        assertFalse(host.readFile(host.logFile().toAbsolutePath().toString()).contains(PASSWORD));
    }
}

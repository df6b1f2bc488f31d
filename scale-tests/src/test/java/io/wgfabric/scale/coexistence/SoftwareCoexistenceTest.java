package io.wgfabric.scale.coexistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.RestClient;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that the agent keeps working when firewalls, network managers and other VPNs start on its host. Each case
 * uses a new peer that is also a subnet router, while another peer continuously pings the peer and its subnet. The
 * address pool is in 100.64.0.0/10, as in older clusters, because more software conflicts with that range.
 * The stage {@code host} in .ci/stages lists the required packages. {@code -Dneighbours=UFW,DOCKER} selects cases.
 */
@Tag("host")
final class SoftwareCoexistenceTest extends NamespaceTestBase {
    private static final Duration PING_INTERVAL = Duration.ofMillis(50);
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(20);
    private static final String POOL = "100.64.0.0/16";

    private static final int CLOSED_PORT = 5432;

    private final NamespaceTestHost vpnServer = network.add("vpn", "192.0.2.50");
    private final NamespaceTestHost web = network.add("web", "192.0.2.77");
    private final NodeDriver observer;

    SoftwareCoexistenceTest() {
        super(
                ClusterDriver.of(2, 0).withRoutedNetwork().startEmpty(),
                "software",
                "outage",
                "subnet outage",
                "final state",
                "cleartext packets",
                "doctor");
        NodeDriver firstManager = cluster.createNode(NodeRole.MGMT);
        firstManager.launch(null, "--pool", POOL);
        firstManager.awaitReady();
        cluster.addManager();
        observer = addPeer("a");
        vpnServer.nft(
                "table ip lab-vpn { chain out { type nat hook postrouting priority 100; oifname eth0 masquerade; }; }");
        vpnServer.sh("sysctl -w net.ipv4.ip_forward=1");
        List.of(network.backbone(), vpnServer).forEach(host -> installCleartextCounter(host, observer));
        assertFalse(vpnServer.reaches(observer.v4()));
        assertTrue(
                vpnServer.countedPackets(CLEARTEXT_TABLE) > 0
                        && network.backbone().countedPackets(CLEARTEXT_TABLE) > 0,
                "cleartext counters must detect unencrypted packets");
    }

    /**
     * Returns the third-party software to test. The default is all; {@code -Dneighbours=UFW,DOCKER} selects a subset.
     */
    static Stream<NetworkSoftwareFixture> selectedSoftware() {
        String selection = System.getProperty("neighbours");
        return selection == null
                ? Stream.of(NetworkSoftwareFixture.values())
                : Stream.of(selection.split(",", -1)).map(NetworkSoftwareFixture::valueOf);
    }

    @ParameterizedTest
    @MethodSource("selectedSoftware")
    void causesNoSilentOutageOrCleartextLeak(NetworkSoftwareFixture software) {
        software.programs()
                .forEach(program ->
                        assertTrue(ExternalCommandRunner.isInstalled(program), program + " is not installed"));
        int index = cluster.peers().size();
        NamespaceTestHost host = addHost("b" + index);
        software.configFiles()
                .forEach(configFile -> List.of(host, vpnServer).forEach(each -> each.copyEtcEntry(configFile)));
        NodeDriver node = cluster.addPeer(host);
        Address printer = addHostBehind(node, "10.20." + index + ".5");
        advertiseAndApprove(node, Prefix.of(printer, 24));
        Address secondAddress = software == NetworkSoftwareFixture.IPV6_OFF ? node.v4() : node.v6();
        assertTrue(
                becomesReachable(node.v4(), secondAddress, printer),
                "node and subnet must be reachable before the software starts");
        installCleartextCounter(host, node);
        long cleartextBefore = cleartextPackets(host);
        ContinuousPing nodePings = observer.startPing(node.v4(), PING_INTERVAL)
                .and(observer.startPing(secondAddress, PING_INTERVAL))
                .and(node.startPing(observer.v4(), PING_INTERVAL));
        ContinuousPing subnetPings = observer.startPing(printer, PING_INTERVAL);

        String exports = "export LAB=%s SELF=%s VPN=%s WEB=%s POOL=%s\n"
                .formatted(host.disk(), host.address(), vpnServer.address(), web.address(), POOL);
        (software.serverIsOnLink() ? network.backbone() : vpnServer).sh(exports + software.serverScript());
        host.sh(exports + software.script());
        Await.sleep(Duration.ofSeconds(5));
        boolean healthy = becomesReachable(node.v4(), secondAddress, printer) && receivesNetmapUpdate(List.of(node));

        String findings = doctorFindings(host);
        long leakedPackets = cleartextPackets(host) - cleartextBefore;
        nodePings.awaitReplies(10);
        Duration outage = nodePings.stop().longestOutage();
        table.addRow(
                software.title(),
                outage,
                subnetPings.stop().longestOutage(),
                healthy ? "healthy" : "down",
                leakedPackets,
                findings);
        assertEquals(0, leakedPackets);
        checkLatency("outage when " + software + " starts", 2, outage);
        assertTrue(healthy || (software.blocksTraffic() && findings.contains("firewall")), findings);
    }

    @Test
    void reportsClonedDataDirectoryOnBothHosts() {
        NodeDriver node = addPeer("original");
        NodeDriver clone = cluster.createNode(NodeRole.PEER, addHost("clone"));
        long cleartextBefore = cleartextPackets(node.host());
        clone.host().sh("cp -a $1 $2", node.host().dataDirectory(), clone.host().dataDirectory());
        ContinuousPing pings = observer.startPing(node.v4(), PING_INTERVAL);
        clone.restart();
        Duration detectionTime = await(
                "doctor to report the clone on both hosts",
                () -> Stream.of(node, clone)
                        .allMatch(each -> doctorFindings(each.host()).contains("two places")));
        table.addRow(
                "cloned data directory",
                pings.stop(),
                "-",
                "reported after " + Durations.format(detectionTime),
                cleartextPackets(node.host()) - cleartextBefore,
                doctorFindings(clone.host()));
        assertEquals(cleartextBefore, cleartextPackets(node.host()));
    }

    @Test
    void rejectsSharedSocketDirectoryBeforeUsingToken() {
        NodeDriver second = cluster.createNode(NodeRole.PEER, addHost("second"));
        String script = "mount --bind $0 /run/wireguard && exec \"$@\"";
        Path sockets = observer.host().socketDirectory();
        second.host().setWrapper(ExternalCommandRunner.args("sh", "-c", script, sockets));
        JoinToken token = cluster.createToken(NodeRole.PEER, 1);
        second.launch(token);
        if (network.kernelHasWireGuard()) {
            // The kernel backend has no sockets, so there is nothing to conflict with.
            second.awaitReady();
            second.machine().awaitPing(observer.v4());
            return;
        }
        assertEquals(1, second.machine().awaitExit());
        assertEquals(
                0, cluster.runCliJson("token", "show", token.id()).path("used").asInt());
        assertTrue(observer.reaches(cluster.manager().v4()));
        table.addRow("two namespaces share /run/wireguard", "-", "-", "rejected", "-", second.tailOutput(1));
    }

    @AfterEach
    void powerOffHosts() {
        vpnServer.powerOff();
        cluster.peers().stream()
                .filter(node -> node != observer)
                .forEach(node -> node.host().powerOff());
    }

    /**
     * Returns whether the targets become reachable in time. Tests both ping and TCP, because many firewalls allow only
     * ping.
     */
    private boolean becomesReachable(Address... targets) {
        return Await.poll(
                RECOVERY_TIMEOUT,
                () -> observer.reaches(targets)
                        && Stream.of(targets)
                                .allMatch(target -> observer.host().isConnectionRefused(target, CLOSED_PORT)));
    }

    /**
     * Returns the number of overlay packets that leaked unencrypted outside the WireGuard tunnels. Software that
     * reloads the whole ruleset deletes the host's counter, but not the one on the underlay network.
     */
    private long cleartextPackets(NamespaceTestHost host) {
        return network.backbone().countedPackets(CLEARTEXT_TABLE) + host.countedPackets(CLEARTEXT_TABLE);
    }

    private static String doctorFindings(NamespaceTestHost host) {
        return RestClient.parseJson(
                        host.runProgram(List.of("doctor", "-o", "json")).out())
                .valueStream()
                .filter(finding -> !finding.path("result").asString().equals("ok"))
                .map(finding -> finding.path("message").asString() + ": "
                        + finding.path("remedy").asString())
                .collect(Collectors.joining("; "));
    }
}

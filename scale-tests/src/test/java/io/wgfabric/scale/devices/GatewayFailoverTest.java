package io.wgfabric.scale.devices;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ContinuousPing;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ParallelTaskRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests gateway failover for clients imported from a plain WireGuard server. The clients must keep working unchanged,
 * even after one of two gateways is lost.
 */
@Tag("devices")
final class GatewayFailoverTest extends NamespaceTestBase {
    /** The number of WireGuard client devices in the test. {@code -Dgateway.devices=50} runs the test at full scale. */
    private static final int DEVICES = Integer.getInteger("gateway.devices", 4);

    private static final Duration PING_INTERVAL = Duration.ofMillis(100);
    private static final Address SERVER = Address.parse("10.8.0.1");

    /**
     * The gateway address that the WireGuard clients connect to. It moves between hosts like a cloud provider's
     * floating IP.
     */
    private static final Address FLOATING_IP = Address.parse("203.0.113.1");

    private final NodeDriver db = addPeer("db");
    private final NodeDriver firstGateway = addHub("gw-1");
    private final NodeDriver secondGateway = addHub("gw-2");
    private final NamespaceTestHost oldServer = addHost("old");
    private final List<NamespaceTestHost> devices =
            IntStream.range(0, DEVICES).mapToObj(n -> addHost("phone-" + n)).toList();

    GatewayFailoverTest() {
        super(1, "scenario", "devices", "median outage", "max outage");
    }

    private NodeDriver addHub(String name) {
        NodeDriver hub = addPeer(name);
        hub.runCli("peer", "advertise-routes", "hub");
        cluster.runCliJson("node", "hub", name);
        return hub;
    }

    /** Pings the target from every device during an event and returns the longest outage. */
    private Duration measureOutage(String scenario, Address target, Runnable event) {
        List<ContinuousPing> flows = devices.stream()
                .map(device -> new ContinuousPing(device, target, PING_INTERVAL))
                .toList();
        ParallelTaskRunner.map(flows, flow -> Durations.measure(() -> flow.awaitReplies(3)));
        event.run();
        List<Duration> outages = List.copyOf(ParallelTaskRunner.map(flows, flows.size(), flow -> {
                    flow.awaitReplies(25);
                    return flow.stop().longestOutage();
                })
                .values());
        table.addRow(scenario, DEVICES, Durations.median(outages), Durations.max(outages));
        return Durations.max(outages);
    }

    /**
     * Sets up a WireGuard client. Returns the {@code [Peer]} section to add to the server's configuration. Alternate
     * clients use the wg-easy format.
     */
    private String configureClient(int index, String serverKey) {
        NamespaceTestHost device = devices.get(index);
        String privateKey = device.sh("wg genkey");
        String pskLine = index % 2 == 0 ? "PresharedKey = " + device.sh("wg genpsk") + "\n" : "";
        String address = "10.8.0." + (index + 2);
        device.setHostsEntry("vpn.example.org", FLOATING_IP);
        wgQuickUp(device, TestFileUtils.write(device.disk().resolve("home.conf"), """
                [Interface]
                PrivateKey = %s
                Address = %s/24
                [Peer]
                PublicKey = %s
                %sAllowedIPs = 10.0.0.0/8
                Endpoint = vpn.example.org:51900
                """.formatted(
                        privateKey, address, serverKey, pskLine)));
        return (pskLine.isEmpty() ? "" : "\n# Client: Phone " + index + " (" + UUID.randomUUID() + ")")
                + "\n[Peer]\nPublicKey = " + device.sh("wg show home public-key") + "\n" + pskLine + "AllowedIPs = "
                + address + "/32\n";
    }

    private void awaitAllReach(Address target) {
        ParallelTaskRunner.map(devices, device -> device.awaitPing(target));
    }

    private void restartGateway(NodeDriver gateway) {
        gateway.restart();
        gateway.machine().awaitPing(db.v4());
    }

    @Order(1)
    @Test
    void importedClientsWorkWithUnchangedConfig() {
        String privateKey = oldServer.sh("wg genkey");
        String publicKey = oldServer.sh("echo $1 | wg pubkey", privateKey);
        Path file = TestFileUtils.write(
                oldServer.disk().resolve("wg0.conf"),
                "# Server\n[Interface]\nPrivateKey = " + privateKey
                        + "\nAddress = 10.8.0.1/24\nListenPort = 51900\nPreUp = \n"
                        + IntStream.range(0, DEVICES)
                                .mapToObj(index -> configureClient(index, publicKey))
                                .collect(Collectors.joining()));
        network.addAddress(oldServer, FLOATING_IP);
        wgQuickUp(oldServer, file);
        awaitAllReach(SERVER);
        checkLatency("server migration", 30, measureOutage("old server replaced by gateways", SERVER, () -> {
            System.out.println(
                    cluster.manager().runCli("device", "import", file, "--gateway", "gw-1", "--gateway", "gw-2"));
            oldServer.powerOff();
            network.addAddress(firstGateway.host(), FLOATING_IP);
        }));
        awaitAllReach(db.v4());
        awaitAllReach(addressOf(devices.get(0)));
    }

    @Order(2)
    @Test
    void meshKeyRotationLosesNoDevicePackets() {
        Runnable rotateAll = () -> cluster.nodes().forEach(cluster::rotateKeys);
        assertEquals(Duration.ZERO, measureOutage("key rotation on all nodes", db.v4(), rotateAll));
    }

    @Order(3)
    @Test
    void survivingGatewayTakesOverDevices() {
        Duration outage =
                measureOutage("gateway crash, other gateway takes over", db.v4(), firstGateway.host()::powerOff);
        checkLatency("gateway failover", 20, outage);
        assertEquals(Duration.ZERO, measureOutage("gateway restart", db.v4(), () -> restartGateway(firstGateway)));
    }

    @Order(4)
    @Test
    void firewalledDevicesFailOverByDns() {
        devices.forEach(device -> device.nft(
                "table inet nat { chain in { type filter hook input priority 0; iifname eth0 ct state new drop; }; }"));
        Duration outage = measureOutage("gateway crash, devices re-resolve the endpoint", db.v4(), () -> {
            secondGateway.host().powerOff();
            devices.forEach(
                    device -> device.sh("wg set home peer $(wg show home peers) endpoint vpn.example.org:51900"));
        });
        checkLatency("gateway failover by DNS", 30, outage);
        restartGateway(secondGateway);
    }

    @Order(5)
    @Test
    void passiveDevicesFailOverByFloatingIp() {
        // Each device still has a conntrack entry for the second gateway and would otherwise accept its handshake.
        devices.forEach(device -> device.nft("add rule inet nat in ip saddr " + secondGateway.address() + " drop"));
        Duration outage = measureOutage("gateway crash, floating IP moves", db.v4(), () -> {
            firstGateway.host().powerOff();
            network.addAddress(secondGateway.host(), FLOATING_IP);
        });
        checkLatency("gateway failover by floating address", 30, outage);
    }
}

package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.ParallelTasks;
import io.wgfabric.simulation.machine.PingStream;
import io.wgfabric.simulation.machine.TestFiles;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The clients of a WireGuard server are imported, go on with their files, and lose one of their two gateways. */
@Tag("devices")
final class GatewayTest extends LabTest {
    /** {@code -Dgateway.devices=50} runs it at full size. */
    private static final int DEVICES = Integer.getInteger("gateway.devices", 4);

    private static final Duration EVERY = Duration.ofMillis(100);
    private static final Address SERVER = Address.parse("10.8.0.1");

    /** The address in the files. It is moved between machines, as a cloud's floating address is. */
    private static final Address FLOATING = Address.parse("203.0.113.1");

    private final FabricNode db = peer("db");
    private final FabricNode first = hub("gw-1");
    private final FabricNode second = hub("gw-2");
    private final NamespaceHost old = host("old");
    private final List<NamespaceHost> devices =
            IntStream.range(0, DEVICES).mapToObj(n -> host("phone-" + n)).toList();

    GatewayTest() {
        super(1, "story", "devices", "silence: median", "worst");
    }

    private FabricNode hub(String name) {
        FabricNode hub = peer(name);
        hub.runCli("peer", "offer", "hub");
        fabric.runCliJson("node", "hub", name);
        return hub;
    }

    /** Sends packets from every device during an event, and returns the longest silence of any. */
    private Duration during(String story, Address target, Runnable event) {
        List<PingStream> flows = devices.stream()
                .map(device -> new PingStream(device, target, EVERY))
                .toList();
        ParallelTasks.map(flows, flow -> Durations.measure(() -> flow.awaitReplies(3)));
        event.run();
        List<Duration> silences = List.copyOf(ParallelTasks.map(flows, flows.size(), flow -> {
                    flow.awaitReplies(25);
                    return flow.stop().longestOutage();
                })
                .values());
        table.row(story, DEVICES, Durations.median(silences), Durations.max(silences));
        return Durations.max(silences);
    }

    /** Makes a device's file and returns its section for the server: every second one as wg-easy writes it. */
    private String client(int number, String serverKey) {
        NamespaceHost device = devices.get(number);
        String key = device.sh("wg genkey");
        String preshared = number % 2 == 0 ? "PresharedKey = " + device.sh("wg genpsk") + "\n" : "";
        String address = "10.8.0." + (number + 2);
        device.setHostsEntry("vpn.example.org", FLOATING);
        wgQuick(device, TestFiles.write(device.disk().resolve("home.conf"), """
                [Interface]
                PrivateKey = %s
                Address = %s/24
                [Peer]
                PublicKey = %s
                %sAllowedIPs = 10.0.0.0/8
                Endpoint = vpn.example.org:51900
                """.formatted(
                        key, address, serverKey, preshared)));
        return (preshared.isEmpty() ? "" : "\n# Client: Phone " + number + " (" + UUID.randomUUID() + ")")
                + "\n[Peer]\nPublicKey = " + device.sh("wg show home public-key") + "\n" + preshared + "AllowedIPs = "
                + address + "/32\n";
    }

    private void awaitAll(Address target) {
        ParallelTasks.map(devices, device -> device.awaitPing(target));
    }

    private void startAgain(FabricNode gateway) {
        gateway.restart();
        gateway.machine().awaitPing(db.v4());
    }

    @Order(1)
    @Test
    void importedClientsGoOnWithoutAChange() {
        String key = old.sh("wg genkey");
        String shown = old.sh("echo $1 | wg pubkey", key);
        Path file = TestFiles.write(
                old.disk().resolve("wg0.conf"),
                "# Server\n[Interface]\nPrivateKey = " + key + "\nAddress = 10.8.0.1/24\nListenPort = 51900\nPreUp = \n"
                        + IntStream.range(0, DEVICES)
                                .mapToObj(number -> client(number, shown))
                                .collect(Collectors.joining()));
        network.addAddress(old, FLOATING);
        wgQuick(old, file);
        awaitAll(SERVER);
        latencyTarget("server migration", 30, during("the old server is replaced", SERVER, () -> {
            System.out.println(
                    fabric.manager().runCli("device", "import", file, "--gateway", "gw-1", "--gateway", "gw-2"));
            old.powerOff();
            network.addAddress(first.host(), FLOATING);
        }));
        awaitAll(db.v4());
        awaitAll(addressOf(devices.get(0)));
    }

    @Order(2)
    @Test
    void devicesLoseNoPacketWhileAllKeysOfTheMeshRotate() {
        assertEquals(
                Duration.ZERO,
                during(
                        "all keys of the mesh rotate",
                        db.v4(),
                        () -> fabric.nodes().forEach(fabric::rotateKeys)));
    }

    @Order(3)
    @Test
    void theOtherGatewayCallsTheDevicesOfADeadOne() {
        latencyTarget(
                "gateway failover", 20, during("a gateway dies, the other one calls", db.v4(), first.host()::powerOff));
        assertEquals(Duration.ZERO, during("it comes back", db.v4(), () -> startAgain(first)));
    }

    @Order(4)
    @Test
    void devicesThatCannotBeCalledLookTheNameUpAgain() {
        devices.forEach(device -> device.nft(
                "table inet nat { chain in { type filter hook input priority 0; iifname eth0 ct state new drop; }; }"));
        latencyTarget(
                "gateway failover by DNS", 30, during("a gateway dies, the name is looked up again", db.v4(), () -> {
                    second.host().powerOff();
                    devices.forEach(device ->
                            device.sh("wg set home peer $(wg show home peers) endpoint vpn.example.org:51900"));
                }));
        startAgain(second);
    }

    @Order(5)
    @Test
    void devicesThatDoNothingFollowAFloatingAddress() {
        // Each device still remembers its flow with the second gateway, and would let its call in.
        devices.forEach(device -> device.nft("add rule inet nat in ip saddr " + second.address() + " drop"));
        latencyTarget(
                "gateway failover by floating address", 30, during("a gateway dies, its address moves", db.v4(), () -> {
                    first.host().powerOff();
                    network.addAddress(second.host(), FLOATING);
                }));
    }
}

package io.wgfabric.cli.migration;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.state.SecretNames;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Imports files into a real manager. The gateway is a node whose agent does not run. */
class ImportCommandTest {
    @TempDir
    private static Path root;

    private static TestCluster cluster;
    private static ManagerServer manager;

    @BeforeAll
    static void start() throws Exception {
        cluster = new TestCluster(root);
        manager = cluster.init("m1");
        LocalNodeStore gateway = new LocalNodeStore(root.resolve("gw"));
        TestCluster.joinAsPeer(gateway, "gw", TestCluster.issueToken(manager, NodeRole.PEER, 1));
        List<Prefix> hub =
                manager.fabric().view().cluster().orElseThrow().pools().subList(0, 1);
        TestCluster.submit(manager, new AdvertiseRoutes(gateway.identity().node(), hub));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static CapturedCliResult run(String text, String... options) throws IOException {
        Path file = Files.writeString(root.resolve("sample.conf"), text);
        String[] command = {"device", "import", file.toString(), "--gateway", "gw"};
        CapturedCliResult result =
                CapturedCliResult.executeIn(cluster.dataDirectory("m1"), CapturedCliResult.concat(command, options));
        SampleServers.assertNoSecret(result.toString());
        return result;
    }

    private static List<Node> devices() {
        return manager.fabric().view().nodes().stream()
                .filter(Node::isDevice)
                .sorted(Comparator.comparing(Node::name))
                .toList();
    }

    private static List<Object> state() {
        return List.of(manager.fabric().view().cluster().orElseThrow(), devices());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
        linuxserver ~ peer-tablet peer1 ~ 10.13.13.1 in pool 10.13.13.0/24
        wireguard-ui ~ phone tablet ~ 10.252.1.0 in pool 10.252.1.0/24
        wireguard-ui-names ~ phone ~ 10.252.2.2
        pivpn ~ phone tablet ~ 13 skip peer that is commented out
        nyr ~ client tablet ~ connect to vpn.example.org:51820
        site-with-endpoint ~ branch ~ route 192.168.7.0/24, endpoint 10.77.1.3:51900, keepalive 25s
        saveconfig-peer-without-addresses ~ device-10-9-1-2 ~ 7 skip peer
        peer-with-two ~ device-10-20-0-2 ~ 10.20.0.2, 10.20.0.12
        peer-named-as-node ~ m1-2 ~ 7 change m1 is named m1-2
        algo ~ phone tablet ~ 2001:db8:a160::/48 is not private
        angristan ~ phone tablet ~ UDP port 60113
        ansible ~ branch tablet ~ endpoint branch.example.org:51900
        opnsense ~ phone ~ in pool fd62::/64 6 import MTU 1360
            unraid ~ phone tablet ~ pool 10.253.0.0/23
        wg-easy ~ phone tablet ~ pool fd5a:17::ab:0/112
        wg-gen-web ~ phone tablet ~ pool 10.7.7.0/24
        wg-portal ~ phone tablet ~ MTU 1380
        wireguard-manager ~ phone tablet ~ pool fd00:0:9::/64
        """)
    @Tag("slow")
    void previewsImportsAndUndoes(String sample, String names, String planText) throws IOException {
        String text = SampleServers.read(sample);
        List<Object> before = state();
        CapturedCliResult plan = run(text, "--allow-no-exit-node", "--dry-run");
        assertTrue(plan.out().replaceAll("\\s+", " ").contains(planText), plan::toString);
        assertEquals(before, state());
        for (int attempt = 0; attempt < 2; attempt++) {
            assertExitCode(0, run(text, "--allow-no-exit-node"));
            assertEquals(
                    names, devices().stream().map(node -> node.name().text()).collect(Collectors.joining(" ")));
        }
        assertExitCode(0, run(text, "--undo"));
        assertEquals(before, state());
    }

    @Test
    void fileWithoutAddressNeedsTheOption() throws IOException {
        assertTrue(run(SampleServers.read("showconf")).err().contains("--address"));
        assertExitCode(0, run(SampleServers.read("showconf"), "--address", "10.14.0.1/24", "--dry-run"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"pivpn", "nyr", "linuxserver"})
    void refusesToDropInternetAccess(String sample) throws IOException {
        CapturedCliResult result = run(SampleServers.read(sample));
        assertTrue(result.err().contains("advertise-routes hub,0.0.0.0/0"), result::toString);
        assertEquals(List.of(), devices());
    }

    @Test
    void pfsensePeersKeepTheirNames() throws IOException {
        CapturedCliResult result = run(SampleServers.read("pfsense"), "--address", "10.61.0.1/24", "--dry-run");
        assertTrue(result.out().matches("(?s).*device front-desk:.*device warehouse-north:.*"), result::toString);
    }

    @ParameterizedTest
    @EnumSource(InterfaceSlot.class)
    void planListsPortConflictWithTheOtherItems(InterfaceSlot slot) throws IOException {
        int port = manager.fabric()
                .view()
                .node(new NodeName("gw"))
                .orElseThrow()
                .endpoints()
                .port(slot);
        String text = SampleServers.read("opnsense").replace("51906", String.valueOf(port));
        assertFailsWithPlan(text, "gateways: gw.* error .*set-port.* error .*advertise-routes", "--use-exit-node");
        assertFailsWithPlan(text, "error devices need UDP port " + port, "--allow-no-exit-node");
    }

    @Test
    void planListsTheManagersRejection() throws IOException {
        Address taken = manager.self().addresses().get(0);
        assertFailsWithPlan(
                SampleServers.read("opnsense") + "AllowedIPs = " + taken, "error .*" + taken, "--allow-no-exit-node");
    }

    private static void assertFailsWithPlan(String text, String items, String option) throws IOException {
        List<Object> before = state();
        for (String mode : List.of("--dry-run", "--force")) {
            CapturedCliResult result = run(text, option, mode);
            assertExitCode(1, result);
            assertTrue(
                    result.out().replaceAll("\\s+", " ").matches(".*device phone:.*" + items + ".*"), result::toString);
            assertEquals(before, state());
        }
    }

    @Test
    @Tag("slow")
    void largeFileIsValidatedBeforeItsFirstPartIsImported() throws IOException {
        String text = SampleServers.read("algo")
                + IntStream.range(256, 800)
                        .mapToObj(n -> "[Peer]\nPublicKey = " + SampleServers.key(n) + "\nAllowedIPs = 10.49." + n / 256
                                + "." + n % 256 + "\n")
                        .collect(Collectors.joining());
        assertExitCode(
                1, run(text + "AllowedIPs = " + manager.self().addresses().get(0)));
        assertEquals(List.of(), devices());
        assertTrue(run(text).err().contains("part 2 of 2"));
        assertEquals(546, devices().size());
        assertExitCode(0, run(text, "--undo"));
    }

    /** Compares the imported devices with the peers that WireGuard itself loads from the same file. Needs root. */
    @Test
    @Tag("migration")
    @Timeout(1200)
    void mutatedFileIsImportedAsWireGuardReadsItOrNotAtAll() throws IOException {
        List<String> samples = SampleServers.all().stream()
                .map(text -> text.replace("branch.example.org", "192.0.2.7"))
                .toList();
        long seed = Long.getLong("fuzz.seed", 1);
        Random random = new Random(seed);
        Map<String, Integer> outcomes = new TreeMap<>();
        List<Object> before = state();
        for (int i = 0; i < Integer.getInteger("fuzz.imports", 500); i++) {
            String text = SampleServers.mutate(samples, random);
            CapturedCliResult result = run(text, "--allow-no-exit-node");
            String context = "seed " + seed + "\n" + text + result;
            if (result.exitCode() == 0) {
                outcomes.merge(compareWithWireGuard(text, result.out(), context), 1, Integer::sum);
                assertEquals(0, run(text, "--undo").exitCode(), context);
            } else {
                outcomes.merge("rejected", 1, Integer::sum);
                assertTrue(result.err().matches("fabric: (?!.*Exception).*\n"), context);
            }
            assertEquals(before, state(), context);
        }
        System.out.println("Seed " + seed + ": " + outcomes);
        assertTrue(outcomes.getOrDefault("identical", 0) > 100, outcomes::toString);
    }

    private static String compareWithWireGuard(String text, String plan, String context) {
        String script = """
            mount -t tmpfs tmpfs /run; cat >/run/wg0.conf; wireguard-go wg0 >/dev/null 2>&1; trap 'ip link delete wg0' EXIT
            wg-quick strip /run/wg0.conf | WG_ENDPOINT_RESOLUTION_RETRIES=0 wg setconf wg0 /dev/stdin
            wg show wg0 dump""";
        ProcessRunner.Result dump = new ProcessRunner(List.of())
                .run(List.of("unshare", "-nm", "sh", "-ec", script), text.getBytes(StandardCharsets.UTF_8));
        if (!dump.isSuccess()) {
            return "imported, but invalid for wg";
        }
        // Columns: public key, pre-shared key, endpoint, allowed IPs, handshake, received, sent, keepalive.
        Set<String> expected = dump.text()
                .lines()
                .skip(1)
                .map(line -> line.split("\t", -1))
                .filter(row -> !row[3].equals("(none)"))
                .flatMap(row -> Stream.of(row[3].split(",", -1))
                        .map(allowed -> String.join(
                                " ",
                                row[0],
                                String.valueOf(!row[1].equals("(none)")),
                                row[7].replace("off", "0"),
                                Prefix.parse(allowed).toString())))
                .collect(Collectors.toSet());
        Set<String> actual =
                devices().stream().flatMap(ImportCommandTest::describe).collect(Collectors.toSet());
        if (expected.equals(actual)) {
            return "identical";
        }
        assertTrue(
                plan.matches("(?s).*(/\\d+ is (not )?imported|not routable).*"),
                expected + "\n" + actual + "\n" + context);
        return "different, as the plan says";
    }

    private static Stream<String> describe(Node device) {
        FabricStateView view = manager.fabric().view();
        // A peer that has only routes is given addresses from the cluster's own two pools.
        List<Prefix> ownPools = view.cluster().orElseThrow().pools().subList(0, 2);
        boolean psk = view.sealedSecret(SecretNames.devicePsk(device.id())).isPresent();
        int keepalive = Objects.requireNonNullElse(device.routing().tunnel(), DeviceTunnelOptions.DEFAULT)
                .keepaliveSeconds();
        return Stream.concat(device.addresses().stream().map(Address::toPrefix), device.routing().approved().stream())
                .filter(prefix -> ownPools.stream().noneMatch(pool -> pool.contains(prefix)))
                .map(prefix -> device.keys().main() + " " + psk + " " + keepalive + " " + prefix);
    }
}

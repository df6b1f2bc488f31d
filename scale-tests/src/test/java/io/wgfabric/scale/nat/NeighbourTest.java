package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.cluster.RestClient;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.PingStream;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.netns.NamespaceHost;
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
 * Firewalls, network managers and other VPNs start beside an agent; docs/NEIGHBOURS.md names their packages. Each gets
 * a new peer, which also offers the network behind it, and another peer talks with both all the time. The pool lies in
 * 100.64.0.0/10, as that of old clusters does, since more neighbours are in its way there.
 */
@Tag("coexistence")
final class NeighbourTest extends LabTest {
    private static final Duration INTERVAL = Duration.ofMillis(50);
    private static final Duration HEALING = Duration.ofSeconds(20);
    private static final String POOL = "100.64.0.0/16";

    /** A port at which nobody listens. */
    private static final int PORT = 5432;

    private final NamespaceHost server = network.add("vpn", "192.0.2.50");
    private final NamespaceHost web = network.add("web", "192.0.2.77");
    private final FabricNode other;

    NeighbourTest() {
        super(
                FabricCluster.of(2, 0).withRoutedNetwork().startEmpty(),
                "neighbour",
                "silence",
                "behind it",
                "in the end",
                "in clear",
                "doctor");
        FabricNode first = fabric.createNode(Role.MGMT);
        first.launch(null, "--pool", POOL);
        first.awaitReady();
        fabric.addManager();
        other = peer("a");
        server.nft(
                "table ip lab-vpn { chain out { type nat hook postrouting priority 100; oifname eth0 masquerade; }; }");
        server.sh("sysctl -w net.ipv4.ip_forward=1");
        List.of(network.backbone(), server).forEach(host -> countInClear(host, other));
        assertFalse(server.reaches(other.v4()));
        assertTrue(
                server.countedPackets(IN_CLEAR) > 0 && network.backbone().countedPackets(IN_CLEAR) > 0,
                "packets in clear are counted");
    }

    /** {@code -Dneighbours=UFW,DOCKER} meets these alone. */
    static Stream<Neighbour> neighbours() {
        String chosen = System.getProperty("neighbours");
        return chosen == null
                ? Stream.of(Neighbour.values())
                : Stream.of(chosen.split(",", -1)).map(Neighbour::valueOf);
    }

    @ParameterizedTest
    @MethodSource("neighbours")
    void nothingIsDownInSilence_andNothingOpen(Neighbour neighbour) {
        neighbour.programs().forEach(program -> assertTrue(Shell.isInstalled(program), program + " is not installed"));
        int number = fabric.peers().size();
        NamespaceHost host = host("b" + number);
        neighbour.settings().forEach(settings -> List.of(host, server).forEach(each -> each.copyEtcEntry(settings)));
        FabricNode node = fabric.addPeer(host);
        Address printer = behind(node, "10.20." + number + ".5");
        route(node, Prefix.of(printer, 24));
        Address second = neighbour == Neighbour.IPV6_OFF ? node.v4() : node.v6();
        assertTrue(pass(node.v4(), second, printer), "before anything happens");
        countInClear(host, node);
        long before = inClear(host);
        PingStream direct = other.startPing(node.v4(), INTERVAL)
                .and(other.startPing(second, INTERVAL))
                .and(node.startPing(other.v4(), INTERVAL));
        PingStream beyond = other.startPing(printer, INTERVAL);

        String names = "export LAB=%s SELF=%s VPN=%s WEB=%s POOL=%s\n"
                .formatted(host.disk(), host.address(), server.address(), web.address(), POOL);
        (neighbour.isOnTheLine() ? network.backbone() : server).sh(names + neighbour.server());
        host.sh(names + neighbour.script());
        Await.sleep(Duration.ofSeconds(5));
        boolean well = pass(node.v4(), second, printer) && hearManagers(List.of(node));

        String doctor = doctor(host);
        long clear = inClear(host) - before;
        direct.awaitReplies(10);
        Duration silence = direct.stop().longestOutage();
        table.row(neighbour.title(), silence, beyond.stop().longestOutage(), well ? "well" : "down", clear, doctor);
        assertEquals(0, clear);
        latencyTarget("outage when " + neighbour + " starts", 2, silence);
        assertTrue(well || (neighbour.closes() && doctor.contains("firewall")), doctor);
    }

    @Test
    void aClonedFolderIsToldToBothMachines() {
        FabricNode node = peer("original");
        FabricNode clone = fabric.createNode(Role.PEER, host("clone"));
        long before = inClear(node.host());
        clone.host().sh("cp -a $1 $2", node.host().dataDirectory(), clone.host().dataDirectory());
        PingStream flow = other.startPing(node.v4(), INTERVAL);
        clone.restart();
        Duration told = await(
                "both are told",
                () -> Stream.of(node, clone)
                        .allMatch(each -> doctor(each.host()).contains("two places")));
        table.row(
                "a cloned folder",
                flow.stop(),
                "-",
                "told after " + Durations.format(told),
                inClear(node.host()) - before,
                doctor(clone.host()));
        assertEquals(before, inClear(node.host()));
    }

    @Test
    void aSecondNamespaceWithTheSameSocketsIsRefusedBeforeItsTokenIsUsed() {
        FabricNode second = fabric.createNode(Role.PEER, host("second"));
        second.host()
                .setWrapper(Shell.args(
                        "sh",
                        "-c",
                        "mount --bind $0 /run/wireguard && exec \"$@\"",
                        other.host().socketDirectory()));
        JoinToken token = fabric.createToken(Role.PEER, 1);
        second.launch(token);
        if (network.kernelHasWireGuard()) {
            // The kernel backend has no sockets, so there is nothing to conflict with.
            second.awaitReady();
            second.machine().awaitPing(other.v4());
            return;
        }
        assertEquals(1, second.machine().awaitExit());
        assertEquals(
                0, fabric.runCliJson("token", "show", token.id()).path("used").asInt());
        assertTrue(other.reaches(fabric.manager().v4()));
        table.row("two namespaces share /run/wireguard", "-", "-", "refused", "-", second.tailOutput(1));
    }

    @AfterEach
    void switchOff() {
        server.powerOff();
        fabric.peers().stream()
                .filter(node -> node != other)
                .forEach(node -> node.host().powerOff());
    }

    /** Waits for answers to echo requests and to TCP, since many firewalls let only the first pass. */
    private boolean pass(Address... targets) {
        return Await.poll(
                HEALING,
                () -> other.reaches(targets)
                        && Stream.of(targets).allMatch(target -> other.host().isConnectionRefused(target, PORT)));
    }

    /** A neighbour that loads all rules anew takes the counter on its machine away; the one on the wire stays. */
    private long inClear(NamespaceHost host) {
        return network.backbone().countedPackets(IN_CLEAR) + host.countedPackets(IN_CLEAR);
    }

    /** Returns what {@code fabric doctor} says is wrong on a machine. */
    private static String doctor(NamespaceHost host) {
        return RestClient.parseJson(
                        host.runProgram(List.of("doctor", "-o", "json")).out())
                .valueStream()
                .filter(finding -> !finding.path("result").asString().equals("ok"))
                .map(finding -> finding.path("found").asString() + ": "
                        + finding.path("mend").asString())
                .collect(Collectors.joining("; "));
    }
}

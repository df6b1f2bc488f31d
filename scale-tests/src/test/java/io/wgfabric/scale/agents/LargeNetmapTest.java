package io.wgfabric.scale.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.machine.ProcessResourceUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares a real agent that sees 30 nodes with one that sees {@code -Dfabric.members=10000}. The latter then wakes {@code
 * -Dfabric.peers=100} real peers at once, as a monitoring host does. The other nodes have joined, but do not run.
 */
@Tag("agents")
final class LargeNetmapTest extends NamespaceTestBase {
    private static final int SMALL_CLUSTER = 30;
    private static final int FIRST_PACKETS = 5;

    /** How long an agent takes to return the memory that it needed to start. */
    private static final Duration WARMUP = Duration.ofSeconds(35);

    private static final Duration IDLE_TIME = Duration.ofSeconds(Long.getLong("fabric.idle.seconds", 100));

    private record Cost(NodeDriver monitor, double residentMib) {}

    private final OfflineNodes offlineNodes = new OfflineNodes(cluster);

    LargeNetmapTest() {
        super(1, "visible nodes", "memory of all processes, MiB", "idle CPU, %", "first packet, ms");
    }

    @Test
    void costOfAnAgentFollowsItsActivePeers() {
        setPolicy("{from: ['tag:monitor'], to: ['*']}");
        List<NodeDriver> targets = cluster.addPeers(FIRST_PACKETS, cluster.peerToken(), List.of());
        Cost small = measure(SMALL_CLUSTER, targets);
        small.monitor().kill();
        Cost large = measure(Integer.getInteger("fabric.members", 10_000), targets);
        wakeAtOnce(large.monitor(), Integer.getInteger("fabric.peers", 100));
        assertTrue(large.residentMib() <= 2 * small.residentMib(), table::toString);
    }

    private Cost measure(int size, List<NodeDriver> targets) {
        offlineNodes.growClusterTo(size);
        NodeDriver monitor = cluster.addPeer(cluster.createToken(NodeRole.PEER, 1, "--tag", "monitor"), List.of());
        System.out.println("Measuring an idle agent among " + size + " nodes");
        // The DNS server builds its zone for the first query.
        await(
                "a DNS response",
                () -> monitor.run("dig", "-p" + ClusterServices.DNS_PORT, "@" + monitor.v4(), "m1.fabric.internal")
                        .ok());
        Await.sleep(WARMUP);
        long cpuBefore = total(monitor, process -> process.cpu().toMillis());
        Await.sleep(IDLE_TIME);
        double cpuPercent = 100.0
                * (total(monitor, process -> process.cpu().toMillis()) - cpuBefore)
                / (double) IDLE_TIME.toMillis();
        double residentMib = total(monitor, ProcessResourceUsage::residentKib) / 1024.0;
        for (String command : List.of("wg show all peers", "ss -Hua")) {
            long lines = monitor.host().sh(command).lines().count();
            assertTrue(lines <= 4 * SMALL_CLUSTER, () -> "'" + command + "' lists " + lines + " entries");
        }
        List<String> firstPackets = new ArrayList<>();
        for (NodeDriver target : targets) {
            firstPackets.add(monitor.host()
                    .sh("fping -q -C1 -t15000 $1 2>&1", target.v4())
                    .replaceFirst(".*: ", ""));
            await("a direct path", () -> monitor.isDirect(target));
        }
        table.addRow(
                Integer.toString(size),
                String.format(Locale.ROOT, "%.0f", residentMib),
                String.format(Locale.ROOT, "%.2f", cpuPercent),
                String.join(", ", firstPackets));
        System.out.println(table);
        return new Cost(monitor, residentMib);
    }

    private static long total(NodeDriver node, ToLongFunction<ProcessResourceUsage> figure) {
        return node.processUsage().stream()
                .filter(process -> process.isRuntime()
                        || Set.of("wireguard-go", "ip", "nft").contains(process.name()))
                .mapToLong(figure)
                .sum();
    }

    private void wakeAtOnce(NodeDriver monitor, int count) {
        List<Address> addresses = cluster.addPeers(count, cluster.peerToken(), List.of()).stream()
                .map(NodeDriver::v4)
                .toList();
        assertTrue(receivesNetmapUpdate(List.of(monitor)));
        String configured = monitor.host().sh("wg show all allowed-ips");
        assertTrue(addresses.stream().noneMatch(address -> configured.contains(address + "/32")), configured);
        long before = echoReplies(monitor);
        long start = System.nanoTime();
        monitor.host().sh("fping -q -c3 -i1 \"$@\" || true", addresses);
        // All peers share this machine, so a reply can arrive after fping has given up.
        var unused = Await.poll(TIMEOUT, () -> echoReplies(monitor) - before >= 3L * count);
        assertEquals(3L * count, echoReplies(monitor) - before);
        System.out.println(count + " peers answered all pings within "
                + Durations.since(start).toSeconds() + " s");
    }

    private static long echoReplies(NodeDriver node) {
        return Long.parseLong(node.host().sh("nstat -asz IcmpInEchoReps | awk '/Icmp/ { print $2 }'"));
    }
}

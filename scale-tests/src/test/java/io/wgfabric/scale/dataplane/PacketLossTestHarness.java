package io.wgfabric.scale.dataplane;

import io.wgfabric.scale.dataplane.UdpTrafficDriver.NodePair;
import io.wgfabric.scale.dataplane.UdpTrafficDriver.UdpFlow;
import io.wgfabric.scale.report.LatencyTarget;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.DebianPackageInstaller;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs UDP and TCP traffic between nodes while a test action executes, and measures loss and stalls. The traffic then
 * continues for an equally long control period, which shows the disruption caused by the machine itself.
 */
final class PacketLossTestHarness {
    static final Duration DATAGRAM_INTERVAL = Duration.ofMillis(5);

    /** The maximum duration of the control period, in which traffic is measured without any disruption. */
    private static final Duration MAX_CONTROL_PERIOD =
            Duration.ofSeconds(Integer.getInteger("fabric.control.seconds", 8));

    /** The longest acceptable pause in a TCP transfer. Raised to twice the pause seen without any disruption. */
    private static final double STALL_TARGET_MILLIS = 200;

    /** WireGuard's handshake retry interval (REKEY_TIMEOUT). A stall this long means that the tunnel was down. */
    private static final double HANDSHAKE_RETRY_MILLIS = 5_000;

    private static @Nullable ClusterDriver sharedCluster;

    private final ClusterDriver fabric;

    PacketLossTestHarness(ClusterDriver fabric) {
        this.fabric = fabric;
    }

    /**
     * The packet loss and TCP stalls measured during a test. Includes an undisturbed control period for comparison.
     *
     * @param excludedNodes nodes that were deliberately made unreachable, whose losses are ignored
     */
    record TrafficResult(
            List<UdpFlow> flows,
            NodePair tcpPair,
            IperfStream.IntervalStats during,
            IperfStream.IntervalStats control,
            double stallMillis,
            double controlStallMillis,
            SocketBufferDrops drops,
            Set<NodeDriver> excludedNodes) {

        /**
         * Returns the unacceptable losses and stalls, or an empty list if there were none. Losses up to the receiver's
         * socket buffer drops are tolerated, because they are caused by CPU starvation and not by WireGuard.
         */
        List<String> violations() {
            List<String> violations = new ArrayList<>();
            for (UdpFlow flow : flows) {
                boolean included = excludedNodes.stream().noneMatch(flow::involves);
                if (included && flow.lost() > drops.count(flow.to())) {
                    violations.add(flow.from() + " → " + flow.to() + ": lost " + flow.lost() + " datagrams "
                            + flow.receiveStats().missing() + ", gaps "
                            + flow.receiveStats().silences());
                }
            }
            if (stallMillis >= HANDSHAKE_RETRY_MILLIS) {
                violations.add("TCP stalled for " + stallMillis + " ms");
            }
            return violations;
        }

        /** Checks that the longest pause in the TCP stream is short enough. Skipped if a socket buffer overflowed. */
        void checkStall(String name) {
            if (drops.count(tcpPair.first()) + drops.count(tcpPair.second()) == 0) {
                LatencyTarget.check(
                        "TCP stall, " + name,
                        Duration.ofMillis(Math.round(Math.max(STALL_TARGET_MILLIS, 2 * controlStallMillis))),
                        Duration.ofMillis(Math.round(stallMillis)));
            }
        }

        String describe() {
            String stalls = String.format(
                    Locale.ROOT,
                    "Longest TCP stall: %.0f ms during the test, %.0f ms during the undisturbed control period%n",
                    stallMillis,
                    controlStallMillis);
            return UdpTrafficDriver.table(flows) + stalls
                    + "iperf3 during action:  " + during.describe() + "\niperf3 control period: " + control.describe()
                    + "\n" + drops;
        }
    }

    /** Measures UDP and TCP traffic while an action runs. Reports the measurements with the action's result text. */
    TrafficResult runDuring(
            String name,
            List<NodePair> pairs,
            NodePair tcpPair,
            Set<NodeDriver> excludedNodes,
            Function<UdpTrafficDriver, String> action) {
        try (IperfStream tcp = IperfStream.between(tcpPair.first(), tcpPair.second(), fabric.logDirectory());
                TcpStallMonitor stalls = TcpStallMonitor.between(tcpPair.first(), tcpPair.second());
                UdpTrafficDriver udp = UdpTrafficDriver.start(fabric, pairs, DATAGRAM_INTERVAL)) {
            SocketBufferDrops dropsBefore = SocketBufferDrops.of(fabric.nodes());
            udp.awaitDelivery(flow -> true, Await.DEFAULT_TIMEOUT);
            stalls.reset();
            int actionStart = tcp.intervalCount();
            String actionReport = action.apply(udp);
            int actionEnd = tcp.intervalCount();
            double stall = stalls.maxStallMillis();
            long maxControlIntervals = MAX_CONTROL_PERIOD.dividedBy(IperfStream.INTERVAL);
            int controlEnd = actionEnd + (int) Math.min(maxControlIntervals, actionEnd - actionStart);
            Await.until("iperf3 to complete the control period", () -> tcp.intervalCount() >= controlEnd);
            double controlStall = stalls.maxStallMillis();
            List<UdpFlow> flows = udp.stop();
            IperfStream.IntervalStats during = tcp.between(actionStart, actionEnd);
            IperfStream.IntervalStats control = tcp.between(actionEnd, controlEnd);
            SocketBufferDrops drops = SocketBufferDrops.of(fabric.nodes()).since(dropsBefore);
            var result = new TrafficResult(flows, tcpPair, during, control, stall, controlStall, drops, excludedNodes);
            PacketLossTestHarness.report(name, result.describe() + "\n" + actionReport);
            result.checkStall(name);
            return result;
        }
    }

    /**
     * Returns the test cluster that all suites share. It has three managers and four peers, and lives as long as this
     * process. Each suite must leave all nodes running and no key rotation in progress.
     */
    static synchronized ClusterDriver sharedCluster() {
        if (sharedCluster == null) {
            DebianPackageInstaller.ensureInstalled(Map.of("iperf3", "iperf3", "nft", "nftables"), System.out::println);
            sharedCluster = ClusterDriver.of(3, 4)
                    .withEngine(FabricCluster.Engine.NETNS)
                    .start();
            sharedCluster.awaitMesh().requireComplete();
        }
        return sharedCluster;
    }

    /** Prints a report and appends it to a file in {@code target/dataplane}. */
    static void report(String name, String text) {
        System.out.println("\n" + name + "\n" + text);
        TestFileUtils.append(Path.of("target", "dataplane", "report.txt"), "\n" + name + "\n" + text + "\n");
    }
}

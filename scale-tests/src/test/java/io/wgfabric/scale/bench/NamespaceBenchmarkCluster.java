package io.wgfabric.scale.bench;

import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.BenchmarkRpcServer;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector.BlockedLink;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** A benchmark cluster in network namespaces. A {@link WriteAvailabilityProbeMain} observes it from another host. */
final class NamespaceBenchmarkCluster {
    private static final long MAX_ACK_AGE_NANOS = 300_000_000;
    private static final long STEADY_NANOS = 2_500_000_000L;

    private final BenchmarkCluster cluster;
    private final LinkFaultInjector linkFaults = new LinkFaultInjector();
    private final int size;
    private final WriteAvailabilityLogParser probeLog;

    NamespaceBenchmarkCluster(BenchmarkCluster cluster, int valueBytes) {
        this.cluster = cluster;
        size = cluster.clientAddresses().size();
        NamespaceTestHost host = cluster.cluster.network().add("client", "10.77.9.9");
        LinkFaultInjector.shortenTcpTimeout(host);
        probeLog = new WriteAvailabilityLogParser(host.logFile(), size);
        List<String> addresses = cluster.clientAddresses().stream()
                .map(address -> (cluster.isEtcd() ? "http://" : "") + address)
                .toList();
        List<String> command = JavaCommandLineBuilder.forMainClass(
                List.of("-Xmx512m"), WriteAvailabilityProbeMain.class, valueBytes, addresses);
        host.spawn(Map.of(), host.logFile(), command);
        awaitConverged();
    }

    static ClusterDriver.Builder clusterBuilder(int size) {
        return ClusterDriver.of(size, 0).withEngine(FabricCluster.Engine.NETNS);
    }

    /** Returns a member. Indexes wrap around, so {@code leader + 1} is always a follower. */
    NodeDriver node(int index) {
        return cluster.node(index % size);
    }

    /** Silently drops all traffic to and from a member, or restores it. */
    void setIsolated(int member, boolean isolated) {
        linkFaults.setIsolated(node(member).host(), isolated);
    }

    /** Silently drops all traffic on the links of a pattern, or restores it. */
    void setPartitioned(PartitionPattern pattern, int leader, boolean partitioned) {
        List<BlockedLink> links = new ArrayList<>();
        for (PartitionPattern.Link link : pattern.cut()) {
            NamespaceTestHost first = node(leader + link.low()).host();
            NamespaceTestHost second = node(leader + link.high()).host();
            links.addAll(List.of(new BlockedLink(first, second), new BlockedLink(second, first)));
        }
        if (partitioned) {
            linkFaults.block(links);
        } else {
            linkFaults.unblock(links);
        }
    }

    void limitDownlink(int member, int megabitsPerSecond) {
        cluster.cluster.network().limitDownlink(node(member).host(), megabitsPerSecond);
    }

    /** Runs a command of {@link BenchmarkRpcServer.LogBackend#administer} on a member. */
    void administer(int member, String command) {
        cluster.administer(member % size, command);
    }

    /** Makes the running members discard their entries, so that a member that is behind needs a snapshot. */
    void compactLogs() {
        IntStream.range(0, size).filter(i -> node(i).isRunning()).forEach(i -> administer(i, "snapshot"));
    }

    /** Returns whether writes have been succeeding for longer than the interval between two bursts. */
    boolean isSteady() {
        return longestPauseSeconds(System.nanoTime() - STEADY_NANOS) < MAX_ACK_AGE_NANOS / 1e9;
    }

    /** Returns the longest pause between writes that has ended after the given time, or has not ended yet. */
    double longestPauseSeconds(long sinceNanos) {
        return probeLog.refresh().longestPauseNanos(sinceNanos) / 1e9;
    }

    int size() {
        return size;
    }

    /**
     * Waits until the Raft cluster is healthy. All members must agree on the leader and have applied all earlier
     * writes, and new writes must succeed.
     */
    void awaitConverged() {
        long startNanos = System.nanoTime();
        long minAppliedIndex = probeLog.refresh().highestAppliedIndex();
        Await.until("all members to agree on a leader and catch up", () -> isConverged(startNanos, minAppliedIndex));
    }

    /**
     * Returns whether the Raft cluster is stable. All members must agree on the leader and have caught up. A write must
     * have succeeded recently.
     */
    private boolean isConverged(long sinceNanos, long minAppliedIndex) {
        WriteAvailabilityLogParser current = probeLog.refresh();
        String leader = current.status(0).leader();
        for (int i = 0; i < size; i++) {
            WriteAvailabilityLogParser.MemberStatus status = current.status(i);
            boolean agrees = status.leader().equals(leader)
                    && status.term() == current.highestTerm()
                    && status.voters() == size
                    && status.connected() == size
                    && status.appliedIndex() >= minAppliedIndex
                    && status.role().equals(BenchmarkMemberConfig.id(i).equals(leader) ? "leader" : "follower");
            if (!agrees) {
                return false;
            }
        }
        long lastAckNanos = current.lastAckNanos();
        return lastAckNanos >= sinceNanos && System.nanoTime() - lastAckNanos <= MAX_ACK_AGE_NANOS;
    }

    /** Waits for the cluster to converge and returns the leader's index. */
    int leader() {
        awaitConverged();
        return probeLog.status(0).leader().charAt(0) - 'a';
    }
}

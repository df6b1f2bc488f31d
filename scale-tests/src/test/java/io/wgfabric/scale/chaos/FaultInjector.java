package io.wgfabric.scale.chaos;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.LinkFaultInjector.BlockedLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Injects process, network and clock faults. Each method returns once its fault is healed. Thread-safe. */
final class FaultInjector {

    /** Whether to inject rare faults too. These are manager address changes and clock jumps of days or decades. */
    static final boolean RARE_FAULTS = Boolean.getBoolean("chaos.rare");

    /** The sizes of the injected clock jumps. They range from a harmless 20 s to decades, which expires everything. */
    private static final List<Duration> CLOCK_JUMPS = RARE_FAULTS
            ? List.of(Duration.ofSeconds(20), Duration.ofSeconds(61), Duration.ofDays(2), Duration.ofDays(50 * 365))
            : List.of(Duration.ofSeconds(20), Duration.ofSeconds(61));

    /**
     * The minimum duration of a long network fault. It is well beyond the time needed to detect a dead member.
     */
    private static final int LONG_FAULT_MIN_MILLIS = 12_000;

    private static final int LONG_FAULT_MAX_MILLIS = 60_000;
    private static final int LONG_FAULT_RUN_DIVISOR = 30;

    private final ChaosCluster cluster;
    private final int maxLongFaultMillis;

    /** Creates a fault injector. Longer runs get longer partitions, so that TCP backs off further. */
    FaultInjector(ChaosCluster cluster, Duration runDuration) {
        this.cluster = cluster;
        maxLongFaultMillis = (int) Math.min(
                LONG_FAULT_MAX_MILLIS,
                Math.max(LONG_FAULT_MIN_MILLIS, runDuration.toMillis() / LONG_FAULT_RUN_DIVISOR));
    }

    void kill(Set<NodeDriver> victims, Random random) {
        victims.forEach(host -> host.local().process().destroyForcibly());
        victims.forEach(NodeDriver::kill);
        sleep(random.nextInt(3_000));
        victims.forEach(NodeDriver::relaunch);
        victims.forEach(host -> cluster.awaitServing(host));
    }

    /** Restarts managers on new addresses. If several move, each is given the new addresses of the others. */
    void changeAddresses(Set<NodeDriver> victims) {
        victims.forEach(host -> host.local().process().destroyForcibly());
        victims.forEach(NodeDriver::kill);
        for (NodeDriver node : victims) {
            // Cycle through four subnets, keeping the host part of the address.
            String[] octets = node.address().toString().split("\\.", -1);
            octets[2] = Integer.toString((Integer.parseInt(octets[2]) + 1) % 4);
            cluster.fabric.network().changeAddress(node.host(), Address.parse(String.join(".", octets)));
        }
        restartAtNewAddresses(victims);
    }

    /** Restarts two managers, each at the address of the other. */
    void swapAddresses(Set<NodeDriver> victims) {
        victims.forEach(NodeDriver::kill);
        List<NodeDriver> pair = List.copyOf(victims);
        cluster.fabric.network().swapAddresses(pair.get(0).host(), pair.get(1).host());
        restartAtNewAddresses(victims);
    }

    private void restartAtNewAddresses(Set<NodeDriver> victims) {
        for (NodeDriver node : victims) {
            Stream<String> managerOptions =
                    victims.stream().filter(other -> other != node).map(other -> "--manager=" + other.apiAddress());
            node.relaunch(Stream.concat(Stream.of("--advertise=" + node.address()), managerOptions)
                    .toArray(String[]::new));
        }
        victims.forEach(host -> cluster.awaitServing(host));
    }

    void pause(Set<NodeDriver> victims, Random random) {
        victims.forEach(NodeDriver::pause);
        // Keep half of the pauses short, because a pause close to the election timeout is the harder case.
        sleep(random.nextBoolean() ? 200 + random.nextInt(800) : 1_000 + random.nextInt(9_000));
        victims.forEach(NodeDriver::unpause);
    }

    /** Blocks all disk writes. Half of these faults end around the time at which a manager notices them. */
    void hangDisk(NodeDriver victim, Random random) {
        int millis = random.nextBoolean() ? 2_000 + random.nextInt(3_000) : longFaultMillis(random);
        DiskFaultInjector.whileFrozen(victim.host(), () -> sleep(millis));
        cluster.awaitServing(victim);
    }

    /** Temporarily drops all network traffic of the given hosts. This includes client traffic. */
    void isolate(Set<NodeDriver> victims, Random random) {
        victims.forEach(host -> cluster.linkFaults.setIsolated(host.host(), true));
        sleep(longFaultMillis(random));
        victims.forEach(host -> cluster.linkFaults.setIsolated(host.host(), false));
        victims.forEach(host -> cluster.awaitServing(host));
    }

    void partition(
            Set<NodeDriver> victims, List<NodeDriver> members, boolean outgoing, boolean incoming, Random random) {
        List<BlockedLink> links = new ArrayList<>();
        for (NodeDriver victim : victims) {
            for (NodeDriver other : members) {
                if (!victim.equals(other)) {
                    if (outgoing) {
                        links.add(new BlockedLink(victim.host(), other.host()));
                    }
                    if (incoming) {
                        links.add(new BlockedLink(other.host(), victim.host()));
                    }
                }
            }
        }
        blockLinks(links.stream().distinct().toList(), 500 + random.nextInt(8_000));
    }

    /**
     * Cuts the network link between two managers. One is the victim, the other is random. Both still reach all the
     * others.
     */
    void partitionPair(Set<NodeDriver> victims, List<NodeDriver> members, boolean longLasting, Random random) {
        NodeDriver victim = victims.iterator().next();
        List<NodeDriver> others =
                members.stream().filter(host -> !host.equals(victim)).toList();
        NodeDriver other = others.get(random.nextInt(others.size()));
        blockLinks(
                List.of(new BlockedLink(victim.host(), other.host()), new BlockedLink(other.host(), victim.host())),
                longLasting ? longFaultMillis(random) : 500 + random.nextInt(8_000));
    }

    private void blockLinks(List<BlockedLink> links, int millis) {
        cluster.linkFaults.block(links);
        sleep(millis);
        cluster.linkFaults.unblock(links);
    }

    private int longFaultMillis(Random random) {
        return LONG_FAULT_MIN_MILLIS + random.nextInt(maxLongFaultMillis - LONG_FAULT_MIN_MILLIS + 1);
    }

    void degradeNetwork(Collection<NodeDriver> victims, Random random) {
        victims.forEach(host -> cluster.linkFaults.setDegraded(host.host(), true));
        sleep(1_000 + random.nextInt(8_000));
        victims.forEach(host -> cluster.linkFaults.setDegraded(host.host(), false));
    }

    void skewClocks(Set<NodeDriver> victims, Random random) {
        long jumpSeconds = CLOCK_JUMPS.get(random.nextInt(CLOCK_JUMPS.size())).toSeconds();
        long offsetSeconds = random.nextBoolean() ? jumpSeconds : -jumpSeconds;
        victims.forEach(host -> ClockSkewInjector.setOffset(host.local(), offsetSeconds));
        sleep(2_000 + random.nextInt(10_000));
        victims.forEach(host -> ClockSkewInjector.setOffset(host.local(), 0));
    }

    static void sleep(long millis) {
        Await.sleep(Duration.ofMillis(millis));
    }
}

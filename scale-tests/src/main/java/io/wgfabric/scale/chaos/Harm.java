package io.wgfabric.scale.chaos;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.ClockSkewInjector;
import io.wgfabric.simulation.netns.LinkFaultInjector.BlockedLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Harms machines and lines for a while, and heals them. Each call returns when that is done; thread-safe. */
final class Harm {

    /** {@code -Dchaos.rare=true}: managers get new addresses too, and clocks jump by days and decades. */
    static final boolean RARE = Boolean.getBoolean("chaos.rare");

    /**
     * The jumps of a clock: within the tolerance of certificates, past the life of an answer, of a token, of a manager.
     */
    private static final List<Duration> JUMPS = RARE
            ? List.of(Duration.ofSeconds(20), Duration.ofSeconds(61), Duration.ofDays(2), Duration.ofDays(50 * 365))
            : List.of(Duration.ofSeconds(20), Duration.ofSeconds(61));

    /** JGroups takes 6 s to miss a machine, and closes its connections then: a silence must last longer. */
    private static final int LASTING_MILLIS = 12_000;

    private static final int LASTING_MOST_MILLIS = 60_000;
    private static final int LASTING_SHARE = 30;

    private final Quorum cluster;
    private final int lasting;

    /**
     * @param length the length of the whole run: in a long one TCP has the time to wait ever longer before it tries
     *     again
     */
    Harm(Quorum cluster, Duration length) {
        this.cluster = cluster;
        lasting = (int) Math.min(LASTING_MOST_MILLIS, Math.max(LASTING_MILLIS, length.toMillis() / LASTING_SHARE));
    }

    void kill(Set<FabricNode> victims, Random dice) {
        victims.forEach(host -> host.local().process().destroyForcibly());
        victims.forEach(FabricNode::kill);
        sleep(dice.nextInt(3_000));
        victims.forEach(FabricNode::relaunch);
        victims.forEach(host -> cluster.awaitServing(host));
    }

    /**
     * Gives the machines new addresses, as in a renumbered network; if several do, each is told where the others are.
     */
    void move(Set<FabricNode> victims) {
        victims.forEach(host -> host.local().process().destroyForcibly());
        victims.forEach(FabricNode::kill);
        for (FabricNode node : victims) {
            // A machine moves between four networks, and keeps its number in each.
            String[] parts = node.address().toString().split("\\.", -1);
            parts[2] = Integer.toString((Integer.parseInt(parts[2]) + 1) % 4);
            cluster.fabric.network().changeAddress(node.host(), Address.parse(String.join(".", parts)));
        }
        for (FabricNode node : victims) {
            Stream<String> others =
                    victims.stream().filter(other -> other != node).map(other -> "--manager=" + other.apiAddress());
            node.relaunch(Stream.concat(Stream.of("--advertise=" + node.address()), others)
                    .toArray(String[]::new));
        }
        victims.forEach(host -> cluster.awaitServing(host));
    }

    void pause(Set<FabricNode> victims, Random dice) {
        victims.forEach(FabricNode::pause);
        // Half of the pauses are short: one of about an election time is the harder case.
        sleep(dice.nextBoolean() ? 200 + dice.nextInt(800) : 1_000 + dice.nextInt(9_000));
        victims.forEach(FabricNode::unpause);
    }

    /** Takes machines from the network, and from their clients, without a word to anybody. */
    void pull(Set<FabricNode> victims, Random dice) {
        victims.forEach(host -> cluster.links.setIsolated(host.host(), true));
        sleep(lasting(dice));
        victims.forEach(host -> cluster.links.setIsolated(host.host(), false));
        victims.forEach(host -> cluster.awaitServing(host));
    }

    void cutOff(Set<FabricNode> victims, List<FabricNode> members, boolean outgoing, boolean incoming, Random dice) {
        List<BlockedLink> cuts = new ArrayList<>();
        for (FabricNode victim : victims) {
            for (FabricNode other : members) {
                if (!victim.equals(other)) {
                    if (outgoing) {
                        cuts.add(new BlockedLink(victim.host(), other.host()));
                    }
                    if (incoming) {
                        cuts.add(new BlockedLink(other.host(), victim.host()));
                    }
                }
            }
        }
        cut(cuts.stream().distinct().toList(), 500 + dice.nextInt(8_000));
    }

    /** Cuts the line between a victim and another member, which both reach all others. */
    void cutLine(Set<FabricNode> victims, List<FabricNode> members, boolean lasts, Random dice) {
        FabricNode one = victims.iterator().next();
        List<FabricNode> others =
                members.stream().filter(host -> !host.equals(one)).toList();
        FabricNode other = others.get(dice.nextInt(others.size()));
        cut(
                List.of(new BlockedLink(one.host(), other.host()), new BlockedLink(other.host(), one.host())),
                lasts ? lasting(dice) : 500 + dice.nextInt(8_000));
    }

    private void cut(List<BlockedLink> cuts, int millis) {
        cluster.links.block(cuts);
        sleep(millis);
        cluster.links.unblock(cuts);
    }

    private int lasting(Random dice) {
        return LASTING_MILLIS + dice.nextInt(lasting - LASTING_MILLIS + 1);
    }

    void slow(Collection<FabricNode> victims, Random dice) {
        victims.forEach(host -> cluster.links.setDegraded(host.host(), true));
        sleep(1_000 + dice.nextInt(8_000));
        victims.forEach(host -> cluster.links.setDegraded(host.host(), false));
    }

    /** Lets the clocks jump while the managers run, and jump back. */
    void shiftClock(Set<FabricNode> victims, Random dice) {
        long jump = JUMPS.get(dice.nextInt(JUMPS.size())).toSeconds();
        long offset = dice.nextBoolean() ? jump : -jump;
        victims.forEach(host -> ClockSkewInjector.setOffset(host.local(), offset));
        sleep(2_000 + dice.nextInt(10_000));
        victims.forEach(host -> ClockSkewInjector.setOffset(host.local(), 0));
    }

    static void sleep(long millis) {
        Await.sleep(Duration.ofMillis(millis));
    }
}

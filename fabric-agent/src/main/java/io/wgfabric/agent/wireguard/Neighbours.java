package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Prefix;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gets the fabric's packets past the firewalls of other programs on this host, at the places that those keep for
 * others:
 * <ul>
 *   <li>Docker forwards nothing that it has not made itself, unless its chain {@code DOCKER-USER} says so;
 *   <li>Tailscale's agent drops what comes from 100.64.0.0/10 by another interface than its own, in its chain {@code
 *       ts-input}; the pools of older clusters lie there;
 *   <li>firewalld lets in little by interfaces that are in no zone, and forwards nothing between them: the fabric's are
 *       in its zone {@code trusted}, unless somebody has chosen another one.
 * </ul>
 * For a firewall without such a place, the line that mends it is logged once. Looks again and again, since those programs
 * set all of their rules anew when they start. Confined to one thread.
 */
public final class Neighbours {
    private static final Logger LOGGER = System.getLogger(Neighbours.class.getName());
    private static final Prefix SHARED_SPACE = Prefix.parse("100.64.0.0/10");
    static final List<String> PROGRAMS = List.of("iptables", "ip6tables");
    static final String DOCKER = "DOCKER-USER";
    private static final String TAILSCALE = "ts-input";
    private static final String FIREWALLD = "firewall-cmd";
    private static final String ZONE = "--zone=trusted";
    private static final String OURS = "-m comment --comment wgfabric";
    private static final long PAUSE_NANOS = Duration.ofSeconds(15).toNanos();

    private final Set<String> interfaces;
    private final Commands commands;
    private final Set<String> said = new TreeSet<>();
    private @Nullable Needs before;
    private long lookedNanos;
    private long heard;

    /**
     * The traffic of the fabric that other firewalls have to let through.
     *
     * @param pools the addresses of all nodes
     * @param forwards whether this node forwards for others
     */
    private record Needs(List<Prefix> pools, boolean forwards) {
        boolean isNone() {
            return !(Commands.locate(FIREWALLD) != null && !pools.isEmpty())
                    && !forwards
                    && pools.stream().noneMatch(pool -> pool.isV4() && pool.overlaps(SHARED_SPACE));
        }
    }

    /** @param interfaces the interfaces of both planes, whether they exist or not */
    public Neighbours(Set<String> interfaces) {
        this(interfaces, new Commands(List.of()));
    }

    Neighbours(Set<String> interfaces, Commands commands) {
        this.interfaces = new TreeSet<>(interfaces);
        this.commands = commands;
    }

    /** Has the next call of {@link #keep} look at once if the firewall has changed, and that may concern the fabric. */
    public void listen(Firewall firewall) {
        if (before != null && !before.isNone()) {
            long changes = firewall.changes();
            lookedNanos -= changes == heard ? 0 : PAUSE_NANOS;
            heard = changes;
        }
    }

    /** Puts the rules in place; without pools and anything to forward, they are taken away. */
    public void keep(List<Prefix> pools, boolean forwards) {
        Needs needs = new Needs(List.copyOf(pools), forwards);
        long now = System.nanoTime();
        if (needs.equals(before) && (needs.isNone() || now - lookedNanos < PAUSE_NANOS)) {
            return;
        }
        before = needs;
        lookedNanos = now;
        keepZone(!pools.isEmpty());
        for (String program : PROGRAMS) {
            if (Commands.locate(program) != null) {
                try {
                    keep(program, needs);
                } catch (TunnelException e) {
                    LOGGER.log(Level.DEBUG, "the rules of {0} are not known: {1}", program, e.getMessage());
                }
            }
        }
        if (forwards) {
            Obstacles.find(interfaces, commands).stream()
                    .filter(obstacle -> obstacle.way() == Obstacles.Way.THROUGH && said.add(obstacle.text()))
                    .forEach(obstacle -> LOGGER.log(Level.WARNING, obstacle.text()));
        }
    }

    /**
     * Puts the fabric's interfaces into firewalld's zone, or takes them out. What is in force is read from nftables,
     * since firewalld's own command takes a third of a second.
     */
    private void keepZone(boolean wanted) {
        if (Commands.locate(FIREWALLD) == null || !Firewall.isInstalled()) {
            return;
        }
        String rules = commands.run("nft", "list", "table", "inet", "firewalld").text();
        for (String name : rules.isEmpty() ? Set.<String>of() : interfaces) {
            if (rules.contains("iifname \"" + name + '"') != wanted) {
                String change = (wanted ? "--add-interface=" : "--remove-interface=") + name;
                Commands.Output output = commands.run(FIREWALLD, ZONE, change);
                if (!output.ok() && said.add(change)) {
                    LOGGER.log(Level.WARNING, "''{0} {1} {2}'' failed: {3}", FIREWALLD, ZONE, change, output.reason());
                }
            }
        }
    }

    private void keep(String program, Needs needs) {
        String shown = commands.run(program, "-w", "5", "-S").text();
        boolean v4 = program.equals("iptables");
        for (String change : changes(shown, interfaces, needs.forwards(), v4 ? needs.pools() : List.of())) {
            List<String> command = new ArrayList<>(List.of(program, "-w", "5"));
            command.addAll(List.of(change.split(" ", -1)));
            Commands.Output output = commands.run(command, new byte[0]);
            if (!output.ok()) {
                LOGGER.log(Level.WARNING, "''{0} {1}'' failed: {2}", program, change, output.reason());
            }
        }
    }

    /**
     * Returns the changes that lead from the rules that are shown to those that are needed, as arguments of
     * iptables(8). Pure.
     *
     * @param shown what {@code iptables -S} writes
     */
    static List<String> changes(String shown, Set<String> interfaces, boolean forwards, List<Prefix> pools) {
        List<String> changes = new ArrayList<>();
        List<String> docker = new ArrayList<>();
        List<String> tailscale = new ArrayList<>();
        for (String name : interfaces) {
            if (forwards) {
                docker.add("-o " + name + " -m conntrack --ctstate RELATED,ESTABLISHED " + OURS + " -j ACCEPT");
                docker.add("-i " + name + ' ' + OURS + " -j ACCEPT");
            }
        }
        // A node's packets to its own address, such as questions for names, come by the loopback interface.
        for (String name : Stream.concat(interfaces.stream(), Stream.of("lo")).toList()) {
            pools.stream()
                    .filter(pool -> pool.isV4() && pool.overlaps(SHARED_SPACE))
                    .forEach(pool -> tailscale.add("-s " + pool + " -i " + name + ' ' + OURS + " -j RETURN"));
        }
        changes(shown, DOCKER, docker, changes);
        changes(shown, TAILSCALE, tailscale, changes);
        return changes;
    }

    /** Adds the changes after which our rules stand before all others of a chain, or are gone. */
    private static void changes(String shown, String chain, List<String> wanted, List<String> changes) {
        if (shown.lines().noneMatch(line -> line.equals("-N " + chain))) {
            return;
        }
        String add = "-A " + chain + ' ';
        List<String> there = shown.lines()
                .filter(line -> line.startsWith(add))
                .map(line -> line.substring(add.length()))
                .toList();
        List<String> ours = there.stream().filter(rule -> rule.contains(OURS)).toList();
        if (ours.equals(wanted) && there.subList(0, ours.size()).equals(ours)) {
            return;
        }
        ours.forEach(rule -> changes.add("-D " + chain + ' ' + rule));
        for (int i = wanted.size() - 1; i >= 0; i--) {
            changes.add("-I " + chain + ' ' + wanted.get(i));
        }
    }
}

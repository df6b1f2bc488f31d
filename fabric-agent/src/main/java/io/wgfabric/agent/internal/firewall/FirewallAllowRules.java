package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.IptablesVariants;
import io.wgfabric.agent.internal.system.NftablesListing;
import io.wgfabric.agent.internal.system.PrivilegedHelper;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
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
 * Adds exceptions for overlay traffic to the firewalls of other programs on this host.
 *
 * <ul>
 *   <li>Docker drops forwarded traffic that is not its own, unless the {@code DOCKER-USER} chain accepts it.
 *   <li>Tailscale's {@code ts-input} chain drops packets from 100.64.0.0/10 that arrive on other interfaces. A pool may
 *       be in that range.
 *   <li>firewalld blocks most input and all forwarding on interfaces without a zone. The overlay interfaces are added
 *       to the {@code trusted} zone unless they already have one.
 * </ul>
 *
 * <p>For other firewalls, the command that allows the traffic is logged once. The exceptions are rechecked
 * periodically, because these programs rewrite their rules when they start. Not thread-safe.
 */
public final class FirewallAllowRules {
    private static final Logger LOGGER = System.getLogger(FirewallAllowRules.class.getName());
    private static final Prefix CGNAT_RANGE = Prefix.parse("100.64.0.0/10");
    static final String DOCKER_CHAIN = "DOCKER-USER";
    private static final String TAILSCALE_CHAIN = "ts-input";
    private static final String FIREWALL_CMD = "firewall-cmd";
    private static final String TRUSTED_ZONE = "--zone=trusted";
    private static final String RULE_MARKER = "-m comment --comment " + HostResources.MARKER;
    private static final long RECHECK_INTERVAL_NANOS = Duration.ofSeconds(15).toNanos();

    private final Set<String> interfaces;
    private final ProcessRunner runner;
    private final Set<String> loggedWarnings = new TreeSet<>();
    private @Nullable Requirements previous;
    private long checkedNanos;
    private long lastChangeCount;

    /** The overlay traffic that other programs' firewalls must allow. */
    private record Requirements(List<Prefix> pools, boolean forwards) {
        boolean isEmpty() {
            return !(ProcessRunner.locate(FIREWALL_CMD) != null && !pools.isEmpty())
                    && !forwards
                    && pools.stream().noneMatch(pool -> pool.isV4() && pool.overlaps(CGNAT_RANGE));
        }
    }

    public FirewallAllowRules(Set<String> interfaces) {
        this(interfaces, new ProcessRunner(List.of()));
    }

    FirewallAllowRules(Set<String> interfaces, ProcessRunner runner) {
        this.interfaces = new TreeSet<>(interfaces);
        this.runner = runner;
    }

    /**
     * Checks whether the host's nftables rules have changed. If so, the next {@link #apply} rechecks the agent's allow
     * rules.
     */
    public void checkForChanges(NftablesFirewall firewall) {
        if (previous != null && !previous.isEmpty()) {
            long changes = firewall.changeCount();
            checkedNanos -= changes == lastChangeCount ? 0 : RECHECK_INTERVAL_NANOS;
            lastChangeCount = changes;
        }
    }

    /**
     * Updates the host firewall's exceptions for overlay traffic. Removes them if there are no address pools and no
     * forwarding.
     */
    public void apply(List<Prefix> pools, boolean forwards) {
        Requirements requirements = new Requirements(List.copyOf(pools), forwards);
        long now = System.nanoTime();
        if (requirements.equals(previous) && (requirements.isEmpty() || now - checkedNanos < RECHECK_INTERVAL_NANOS)) {
            return;
        }
        previous = requirements;
        checkedNanos = now;
        try {
            applyFirewalldZone(!pools.isEmpty());
        } catch (NetworkConfigException e) {
            LOGGER.log(
                    Level.WARNING, "Cannot update the firewalld zone of the overlay interfaces: {0}", e.getMessage());
        }
        for (String program : IptablesVariants.inUse()) {
            try {
                apply(program, requirements);
            } catch (NetworkConfigException e) {
                LOGGER.log(Level.DEBUG, "Cannot read or update the {0} rules: {1}", program, e.getMessage());
            }
        }
        if (forwards) {
            FirewallConflictDetector.find(interfaces, runner).stream()
                    .filter(conflict -> conflict.hook() == FirewallConflictDetector.Hook.FORWARD
                            && loggedWarnings.add(conflict.text()))
                    .forEach(conflict -> LOGGER.log(Level.WARNING, conflict.text()));
        }
    }

    /** Adds the overlay interfaces to firewalld's trusted zone, or removes them. */
    private void applyFirewalldZone(boolean desired) {
        if (ProcessRunner.locate(FIREWALL_CMD) == null || !NftablesFirewall.isInstalled()) {
            return;
        }
        // Read the current state from nftables, because firewall-cmd is slow.
        NftablesListing rules = NftablesListing.read(runner, "table inet firewalld");
        for (String name : rules.objects("table").findAny().isEmpty() ? Set.<String>of() : interfaces) {
            if (rules.mentions(name) != desired) {
                String change = (desired ? "--add-interface=" : "--remove-interface=") + name;
                ProcessRunner.Result result =
                        PrivilegedHelper.run(runner, List.of(FIREWALL_CMD, TRUSTED_ZONE, change), new byte[0]);
                if (!result.isSuccess() && loggedWarnings.add(change)) {
                    String message = "''{0} {1} {2}'' failed: {3}";
                    LOGGER.log(Level.WARNING, message, FIREWALL_CMD, TRUSTED_ZONE, change, result.errorMessage());
                }
            }
        }
    }

    private void apply(String program, Requirements requirements) {
        String listing = runner.run(program, "-w", "5", "-S").text();
        boolean v4 = program.startsWith("iptables");
        for (String change :
                diff(listing, interfaces, requirements.forwards(), v4 ? requirements.pools() : List.of())) {
            List<String> command = new ArrayList<>(List.of(program, "-w", "5"));
            command.addAll(List.of(change.split(" ", -1)));
            ProcessRunner.Result result = runner.run(command, new byte[0]);
            if (!result.isSuccess()) {
                LOGGER.log(Level.WARNING, "''{0} {1}'' failed: {2}", program, change, result.errorMessage());
            }
        }
    }

    /**
     * Computes the iptables commands that install the agent's allow rules. {@code listing} is the current output of
     * {@code iptables -S}.
     */
    static List<String> diff(String listing, Set<String> interfaces, boolean forwards, List<Prefix> pools) {
        List<String> changes = new ArrayList<>();
        List<String> docker = new ArrayList<>();
        List<String> tailscale = new ArrayList<>();
        for (String name : interfaces) {
            if (forwards) {
                docker.add("-o " + name + ' ' + RULE_MARKER + " -j ACCEPT");
                docker.add("-i " + name + ' ' + RULE_MARKER + " -j ACCEPT");
            }
        }
        // Packets to the node's own overlay address, such as DNS queries, arrive on the loopback interface.
        for (String name : Stream.concat(interfaces.stream(), Stream.of("lo")).toList()) {
            pools.stream()
                    .filter(pool -> pool.isV4() && pool.overlaps(CGNAT_RANGE))
                    .forEach(pool -> tailscale.add("-s " + pool + " -i " + name + ' ' + RULE_MARKER + " -j RETURN"));
        }
        diff(listing, DOCKER_CHAIN, docker, changes);
        diff(listing, TAILSCALE_CHAIN, tailscale, changes);
        return changes;
    }

    /**
     * Computes the iptables changes for one chain. They put the desired rules at the top and remove the agent's stale
     * rules.
     */
    private static void diff(String listing, String chain, List<String> desired, List<String> changes) {
        if (listing.lines().noneMatch(line -> line.equals("-N " + chain))) {
            return;
        }
        String appendPrefix = "-A " + chain + ' ';
        List<String> existing = listing.lines()
                .filter(line -> line.startsWith(appendPrefix))
                .map(line -> line.substring(appendPrefix.length()))
                .toList();
        List<String> ownRules =
                existing.stream().filter(rule -> rule.contains(RULE_MARKER)).toList();
        if (ownRules.equals(desired) && existing.subList(0, ownRules.size()).equals(ownRules)) {
            return;
        }
        ownRules.forEach(rule -> changes.add("-D " + chain + ' ' + rule));
        for (int i = desired.size() - 1; i >= 0; i--) {
            changes.add("-I " + chain + ' ' + desired.get(i));
        }
    }
}

package io.wgfabric.agent.internal.routing;

import static io.wgfabric.agent.internal.routing.RoutingRule.LOOKUP_LOCAL;
import static io.wgfabric.agent.internal.routing.RoutingState.IN_VRF;
import static io.wgfabric.agent.internal.system.HostResources.EXIT_ROUTING_TABLE;
import static io.wgfabric.agent.internal.system.HostResources.OVERLAY_ROUTING_TABLE;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.HostResources.RulePriority;
import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.underlay.LocalSubnets;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.agent.internal.wireguard.RoutingCheck;
import io.wgfabric.api.internal.net.AddressRanges;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Manages the policy routing rules (ip-rule(8)) that send overlay traffic into the WireGuard interfaces. Overlay routes
 * are in a dedicated table, which is consulted before the host's tables and those of other VPNs:
 *
 * <ol>
 *   <li>WireGuard's own packets bypass the table, so nothing is encrypted twice, whatever the approved routes and peer
 *       endpoints. So do packets to non-routable and cloud metadata addresses that a subnet route includes, and
 *       packets in a VRF.
 *   <li>Packets to the host's own addresses are delivered. The kernel's rule at priority 0 normally does that, but
 *       hosts with a VRF move it behind ours.
 *   <li>Packets from this node's overlay address use the table.
 *   <li>Packets to a manager's underlay address, a manager's responses, and the agent's UDP packets bypass it. So do
 *       connections on the physical network, and packets to subnets that this host does not use or is inside of, unless it
 *       relays them for other nodes.
 *   <li>The host's own more specific routes take precedence. Packets from other nodes to this node's subnets use the
 *       main table, even if another VPN captures the host's traffic.
 *   <li>All other packets use the table. Each prefix has a fallback unreachable route there, so nothing leaves
 *       unencrypted while the interface is missing.
 * </ol>
 *
 * <p>With an exit node, a similar set of rules follows, after other programs' tables, for traffic that only the main
 * table's default route matches.
 *
 * <p>WireGuard's packets are matched by source port, not by fwmark as in wg-quick. A strict reverse path filter then
 * accepts the replies, because its lookup swaps the ports but has no mark.
 *
 * <p>The kernel inserts a rule without a priority, such as wg-quick's, before the second existing rule, which is ours.
 * Such rules are moved to where they would be without the overlay.
 *
 * <p>Rules and routes use {@code protocol kernel}, because by default systemd-networkd removes all others when it
 * starts.
 *
 * <p>Level-triggered and idempotent. Every step fails closed: an unreachable route is added before the rule that needs
 * it and removed after it. Not thread-safe.
 */
public final class PolicyRoutingRules {
    private static final int PREF_WIREGUARD_BYPASS = RulePriority.WIREGUARD_BYPASS.number();
    private static final int PREF_LOCAL_ADDRESSES = RulePriority.LOCAL_ADDRESSES.number();
    private static final int PREF_OVERLAY_SOURCE = RulePriority.OVERLAY_SOURCE.number();
    private static final int PREF_HOST_BYPASS = RulePriority.HOST_BYPASS.number();
    private static final int PREF_LOCAL_ROUTES = RulePriority.LOCAL_ROUTES.number();
    private static final int PREF_OVERLAY_LOOKUP = RulePriority.OVERLAY_LOOKUP.number();
    private static final int PREF_OVERLAY_END = RulePriority.OVERLAY_END.number();
    private static final int PREF_EXIT_BYPASS = RulePriority.EXIT_BYPASS.number();
    private static final int PREF_EXIT_LOCAL_ROUTES = RulePriority.EXIT_LOCAL_ROUTES.number();
    private static final int PREF_EXIT_LOOKUP = RulePriority.EXIT_LOOKUP.number();
    private static final int PREF_EXIT_END = RulePriority.EXIT_END.number();

    /** The {@code ip route} options for an unreachable route. The high metric lets WireGuard routes win. */
    private static final String UNREACHABLE_SUFFIX = " metric 20000 proto kernel table ";

    /**
     * A rule without effect. The reverse path filter sees a packet's ports only if some rule matches a protocol or port
     * without {@code iif lo}. Otherwise it would drop the replies to packets that bypass a route because of their port.
     */
    private static final String ENABLE_PORT_MATCHING = "from all ipproto 17 nop";

    /**
     * Uses the main table except for its default route, and the two halves with which other VPNs override that. With a
     * length of 0, {@code wg-quick down} would take the rule for its own and delete it.
     */
    private static final String LOOKUP_SPECIFIC_ROUTES = " lookup main suppress_prefixlength 1";

    /** The packet filter marks the packets of connections that use the physical network. */
    private static final String BYPASS_MARKED =
            "from all fwmark " + HostResources.BYPASS_MARK + " goto " + PREF_OVERLAY_END;

    private static final Pattern WIREGUARD_BYPASS_RULE =
            Pattern.compile("ipproto 17 sport (\\d+) goto " + PREF_OVERLAY_END);
    private static final Path PROC_IF_INET6 = Path.of("/proc/net/if_inet6");

    private final ProcessRunner runner;
    private final HostResources resources;
    private final List<String> interfaces;

    /** The rules and routes that this process has changed, in both address families. */
    private final Set<String> ownChanges = new HashSet<>();

    public PolicyRoutingRules(ProcessRunner runner, HostResources resources) {
        this.runner = runner;
        this.resources = resources;
        interfaces = List.copyOf(resources.wireGuardInterfaces());
    }

    /**
     * Installs the rules for both address families and removes obsolete ones. Rules of another cluster on this host are
     * left unchanged.
     *
     * @return the faults that the check finds with these rules in place
     * @throws NetworkConfigException if the kernel rejects a change; the routing then fails closed
     */
    public List<RoutingCheck.Fault> apply(RouteConfig config, RoutingCheck check) {
        List<RoutingCheck.Fault> faults = new ArrayList<>();
        List<LocalSubnets.AttachedAddress> attached = attachedAddresses(check);
        for (boolean v4 : families()) {
            RouteLookups lookups = new RouteLookups(check, v4, resources, attached);
            Observation observed = applyAndObserve(List.of(), lookups, config.useExitNode(), v4);
            // Claim the port rules, which an earlier agent process may have added, so that they can be removed later.
            Set<RoutingRule> bypassRules = new HashSet<>();
            addUdpBypass(config.wireGuardPorts(), PREF_WIREGUARD_BYPASS, PREF_OVERLAY_END, bypassRules);
            bypassRules.forEach(rule -> ownChanges.add(changeKey(rule.command("add"))));
            List<String> changes = diff(config, v4, observed.state(), ownChanges, interfaces);
            if (!changes.isEmpty()) {
                changes.stream().map(PolicyRoutingRules::changeKey).forEach(ownChanges::add);
                observed = applyAndObserve(changes, lookups, config.useExitNode(), v4);
                // Another process of this node may have made the same changes concurrently.
                if (!diff(config, v4, observed.state(), ownChanges, interfaces).isEmpty()) {
                    throw new NetworkConfigException(observed.changeError()
                            .map(error -> "cannot update the policy routing rules: " + error)
                            .orElse("the kernel did not install the policy routing rules as requested:"
                                    + " Linux 4.17 or newer is required"));
                }
            }
            faults.addAll(observed.faults());
        }
        return faults;
    }

    /**
     * Returns the faults that the check finds with the rules as they are.
     *
     * @throws NetworkConfigException if the rules cannot be read
     */
    public List<RoutingCheck.Fault> check(RoutingCheck check) {
        List<LocalSubnets.AttachedAddress> attached = attachedAddresses(check);
        List<RoutingCheck.Fault> faults = new ArrayList<>();
        for (boolean v4 : families()) {
            RouteLookups lookups = new RouteLookups(check, v4, resources, attached);
            if (!lookups.commands().isEmpty()) {
                faults.addAll(applyAndObserve(List.of(), lookups, /* useExitNode= */ false, v4)
                        .faults());
            }
        }
        return faults;
    }

    private static List<LocalSubnets.AttachedAddress> attachedAddresses(RoutingCheck check) {
        return check.peers().isEmpty() ? List.of() : LocalSubnets.attached();
    }

    private static List<Boolean> families() {
        return Files.exists(PROC_IF_INET6) ? List.of(true, false) : List.of(true);
    }

    /** @param changeError the error of the first change that has failed */
    private record Observation(RoutingState state, List<RoutingCheck.Fault> faults, Optional<String> changeError) {}

    /** Makes the changes, even if some fail, and reads the resulting state with the same {@code ip} process. */
    private Observation applyAndObserve(List<String> changes, RouteLookups lookups, boolean useExitNode, boolean v4) {
        List<String> commands = new ArrayList<>(changes);
        commands.addAll(lookups.commands());
        commands.addAll(List.of(
                "rule show", "route show table " + OVERLAY_ROUTING_TABLE, "route show table " + EXIT_ROUTING_TABLE));
        if (useExitNode && v4) {
            commands.add("route show default");
        }
        ProcessRunner.Result result = Iproute2Client.runJsonBatch(runner, List.of(v4 ? "-4" : "-6"), commands);
        IntPredicate hasFailed = index -> result.stderr().contains("Command failed -:" + (index + 1) + "\n");
        // Each query that succeeds prints one document.
        Iterator<JsonNode> documents = JsonOutput.documents(result.text()).iterator();
        List<JsonNode> responses = IntStream.range(changes.size(), commands.size())
                .mapToObj(index ->
                        hasFailed.test(index) || !documents.hasNext() ? MissingNode.getInstance() : documents.next())
                .toList();
        int rules = lookups.commands().size();
        if (responses.get(rules).isEmpty()) {
            Iproute2Client.checkSuccess(
                    result, "cannot " + (changes.isEmpty() ? "list" : "update") + " the policy routing rules");
        }
        RoutingState state = RoutingState.of(
                responses.get(rules),
                responses.subList(rules + 1, rules + 3),
                useExitNode && v4 ? responses.getLast() : MissingNode.getInstance(),
                v4);
        return new Observation(
                state,
                lookups.evaluate(responses, index -> hasFailed.test(changes.size() + index), state),
                result.stderr()
                        .lines()
                        .findFirst()
                        .filter(line -> IntStream.range(0, changes.size()).anyMatch(hasFailed)));
    }

    /** Returns a key that identifies the rule or route in an {@code ip} command. It omits the add or delete verb. */
    private static String changeKey(String change) {
        return change.replaceFirst("^(rule|route) \\S+ ", "").replace(" protocol kernel", "");
    }

    /**
     * Returns the {@code ip} commands that turn the installed rules into the desired ones. Has no side effects.
     *
     * @param ownChanges the {@link #changeKey} of each change that this process has made
     */
    static List<String> diff(
            RouteConfig config, boolean v4, RoutingState state, Set<String> ownChanges, List<String> interfaces) {
        Set<Prefix> unreachable = unreachablePrefixes(config, v4);
        Set<RoutingRule> desired = desiredRules(config, v4, interfaces, state);
        boolean soleOwner = state.rules().stream()
                .allMatch(rule -> mayBeOwnRule(rule, config.wireGuardPorts())
                        || ownChanges.contains(changeKey(rule.command("add"))));
        List<String> changes = new ArrayList<>();
        unreachable.stream()
                .filter(network -> !state.unreachable().contains(network))
                .forEach(network -> changes.add("route replace " + unreachableRoute(network)));
        desired.stream()
                .filter(rule -> !state.rules().contains(rule))
                .forEach(rule -> changes.add(rule.command("add")));
        state.rules().stream()
                .filter(rule -> !desired.contains(rule))
                .sorted(Comparator.comparing(
                        rule -> rule.priority() != PREF_OVERLAY_LOOKUP && rule.priority() != PREF_EXIT_LOOKUP))
                .map(rule -> rule.command("del"))
                .filter(change -> soleOwner || (ownChanges.contains(changeKey(change)) && !isShared(change)))
                .forEach(changes::add);
        state.unreachable().stream()
                .filter(network -> !unreachable.contains(network))
                .map(network -> "route del " + unreachableRoute(network))
                .filter(change -> soleOwner || ownChanges.contains(changeKey(change)))
                .forEach(changes::add);
        if (!desired.isEmpty()) {
            changes.addAll(state.foreignRuleMoves());
        }
        return changes;
    }

    private static boolean mayBeOwnRule(RoutingRule rule, Set<Integer> ports) {
        Matcher matcher = WIREGUARD_BYPASS_RULE.matcher(rule.text());
        return rule.priority() != PREF_WIREGUARD_BYPASS
                || !matcher.find()
                || ports.contains(Integer.parseInt(matcher.group(1)));
    }

    /** Returns whether the change affects a rule that all clusters on this host share. */
    private static boolean isShared(String change) {
        return change.endsWith(ENABLE_PORT_MATCHING)
                || change.endsWith(BYPASS_MARKED)
                || change.endsWith(IN_VRF + " goto " + PREF_OVERLAY_END)
                || change.contains(" pref " + PREF_OVERLAY_LOOKUP + ' ')
                || change.contains(" pref " + PREF_OVERLAY_END + ' ');
    }

    private static String unreachableRoute(Prefix network) {
        return "unreachable " + network + UNREACHABLE_SUFFIX
                + (network.length() == 0 ? EXIT_ROUTING_TABLE : OVERLAY_ROUTING_TABLE);
    }

    private static Set<Prefix> unreachablePrefixes(RouteConfig config, boolean v4) {
        Set<Prefix> unreachable = new TreeSet<>(config.pools(v4));
        unreachable.addAll(config.remoteSubnets(v4));
        if (config.useExitNode()) {
            unreachable.add(Prefix.parse(v4 ? "0.0.0.0/0" : "::/0"));
        }
        return unreachable;
    }

    /**
     * Returns the desired routing rules in the order in which they must be added. Goto targets come first and overlay
     * lookups last. The manager bypass is not limited to TCP, because the agent uses a UDP socket to find its source
     * address toward a manager.
     */
    private static Set<RoutingRule> desiredRules(
            RouteConfig config, boolean v4, List<String> interfaces, RoutingState state) {
        List<Prefix> overlayPrefixes = Stream.concat(config.pools(v4).stream(), config.remoteSubnets(v4).stream())
                .toList();
        Set<RoutingRule> rules = new LinkedHashSet<>();
        if (!overlayPrefixes.isEmpty()) {
            rules.add(new RoutingRule(PREF_OVERLAY_END, "from all nop"));
            if (!config.remoteSubnets(v4).isEmpty()) {
                rules.add(new RoutingRule(PREF_WIREGUARD_BYPASS, ENABLE_PORT_MATCHING));
                rules.add(new RoutingRule(PREF_HOST_BYPASS, BYPASS_MARKED));
            }
            addUdpBypass(config.wireGuardPorts(), PREF_WIREGUARD_BYPASS, PREF_OVERLAY_END, rules);
            Stream.concat(AddressRanges.NON_ROUTABLE.stream(), AddressRanges.METADATA.stream())
                    .filter(range -> config.remoteSubnets(v4).stream().anyMatch(range::overlaps))
                    .forEach(range -> rules.add(bypass(range, PREF_WIREGUARD_BYPASS, PREF_OVERLAY_END)));
            if (state.hasVrfs()) {
                rules.add(new RoutingRule(PREF_WIREGUARD_BYPASS, IN_VRF + " goto " + PREF_OVERLAY_END));
            }
            if (!state.deliversLocallyFirst()) {
                // Only for the destinations that the following rules capture. The host's order applies to all others.
                List<Prefix> captured = new ArrayList<>(overlayPrefixes);
                captured.addAll(config.localSubnets(v4));
                for (Prefix network : Prefix.outermost(captured)) {
                    rules.add(new RoutingRule(PREF_LOCAL_ADDRESSES, "from all to " + show(network) + " lookup local"));
                }
            }
            for (Address address : config.addresses()) {
                if (address.isV4() == v4) {
                    rules.add(new RoutingRule(
                            PREF_OVERLAY_SOURCE, "from " + address + " lookup " + OVERLAY_ROUTING_TABLE));
                }
            }
            String bypass = " goto " + PREF_OVERLAY_END;
            for (Endpoint manager : config.managers()) {
                if (overlayPrefixes.stream().anyMatch(network -> network.contains(manager.address()))) {
                    rules.add(
                            new RoutingRule(PREF_HOST_BYPASS, "from all to " + manager.address() + " iif lo" + bypass));
                }
            }
            addUdpBypass(config.agentPorts(), PREF_HOST_BYPASS, PREF_OVERLAY_END, rules);
            for (int port : config.apiPorts()) {
                rules.add(new RoutingRule(PREF_HOST_BYPASS, "from all iif lo ipproto 6 sport " + port + bypass));
            }
            addLocalRouteRules(config, v4, rules);
            addSubnetBypass(config.bypassedSubnets(v4), interfaces, rules);
            for (Prefix network : config.localSubnets(v4)) {
                for (String name : interfaces) {
                    String match = "from all to " + show(network) + " iif " + name;
                    rules.add(new RoutingRule(PREF_LOCAL_ROUTES, match + LOOKUP_SPECIFIC_ROUTES));
                }
            }
            rules.add(new RoutingRule(PREF_OVERLAY_LOOKUP, "from all lookup " + OVERLAY_ROUTING_TABLE));
        }
        if (config.useExitNode()) {
            rules.add(new RoutingRule(PREF_EXIT_END, "from all nop"));
            rules.add(new RoutingRule(PREF_EXIT_BYPASS, ENABLE_PORT_MATCHING));
            addUdpBypass(config.wireGuardPorts(), PREF_EXIT_BYPASS, PREF_EXIT_END, rules);
            addUdpBypass(config.agentPorts(), PREF_EXIT_BYPASS, PREF_EXIT_END, rules);
            AddressRanges.METADATA.stream()
                    .filter(range -> range.isV4() == v4)
                    .forEach(range -> rules.add(bypass(range, PREF_EXIT_BYPASS, PREF_EXIT_END)));
            for (Endpoint manager : config.managers()) {
                if (manager.address().isV4() == v4) {
                    String match = "from all to " + manager.address() + " iif lo dport " + manager.port();
                    rules.add(new RoutingRule(PREF_EXIT_BYPASS, match + " goto " + PREF_EXIT_END));
                }
            }
            // A strict reverse path filter would drop the gateway's ARP requests if the route to it led into the
            // tunnel.
            state.onLinkGateways()
                    .forEach(gateway -> rules.add(bypass(gateway.toPrefix(), PREF_EXIT_BYPASS, PREF_EXIT_END)));
            if (!config.exitDns().directNames().isEmpty()) {
                // The leak guard redirects the queries for all other names.
                rules.add(
                        new RoutingRule(PREF_EXIT_BYPASS, "from all iif lo ipproto 17 dport 53 goto " + PREF_EXIT_END));
            }
            if (state.hasVrfs()) {
                rules.add(new RoutingRule(PREF_EXIT_BYPASS, IN_VRF + " goto " + PREF_EXIT_END));
            }
            // Unconditional, or moving the kernel's rule while the agent is stopped would lock the administrator out.
            rules.add(new RoutingRule(PREF_EXIT_BYPASS, LOOKUP_LOCAL));
            rules.add(new RoutingRule(PREF_EXIT_LOCAL_ROUTES, "from all" + LOOKUP_SPECIFIC_ROUTES));
            rules.add(new RoutingRule(PREF_EXIT_LOOKUP, "from all lookup " + EXIT_ROUTING_TABLE));
        }
        return rules;
    }

    private static RoutingRule bypass(Prefix destination, int priority, int target) {
        return new RoutingRule(priority, "from all to " + show(destination) + " goto " + target);
    }

    /** Adds the rules that leave subnets to the host's own routes. Packets from a tunnel skip them. */
    private static void addSubnetBypass(List<Prefix> subnets, List<String> interfaces, Set<RoutingRule> rules) {
        if (subnets.isEmpty()) {
            return;
        }
        for (String name : interfaces) {
            rules.add(new RoutingRule(PREF_OVERLAY_SOURCE, "from all iif " + name + " goto " + PREF_LOCAL_ROUTES));
        }
        subnets.forEach(subnet -> rules.add(bypass(subnet, PREF_HOST_BYPASS, PREF_OVERLAY_END)));
    }

    private static void addUdpBypass(Set<Integer> sourcePorts, int priority, int target, Set<RoutingRule> rules) {
        for (int port : sourcePorts) {
            rules.add(new RoutingRule(priority, "from all iif lo ipproto 17 sport " + port + " goto " + target));
        }
    }

    /**
     * Adds the rules that give the host's own routes precedence over overlay routes. Within a pool, only directly
     * attached subnets qualify, because other routes may have been pushed by another VPN. For a subnet route, any main
     * table route that is at least as specific qualifies.
     */
    private static void addLocalRouteRules(RouteConfig config, boolean v4, Set<RoutingRule> rules) {
        for (Prefix subnet : config.attachedSubnetsInPools(v4)) {
            rules.add(new RoutingRule(PREF_LOCAL_ROUTES, "from all to " + show(subnet) + " lookup main"));
        }
        for (Prefix network : config.remoteSubnets(v4)) {
            String lookup = " lookup main suppress_prefixlength " + (network.length() - 1);
            rules.add(new RoutingRule(PREF_LOCAL_ROUTES, "from all to " + show(network) + lookup));
        }
    }

    private static String show(Prefix network) {
        return network.length() == network.address().bits() ? network.address().toString() : network.toString();
    }
}

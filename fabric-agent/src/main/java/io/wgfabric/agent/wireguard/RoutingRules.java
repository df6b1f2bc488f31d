package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.Prefix;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Sends packets into the fabric, and WireGuard's own past it, by rules of policy routing (ip-rule(8)). The fabric's
 * routes are in a table of their own, which is asked before the host's own tables, also those of other VPNs:
 * <ol>
 *   <li>packets that WireGuard itself sends pass the table over, so that no packet is encrypted twice, whatever an
 *       operator approved and wherever a peer seems to be;
 *   <li>packets from this node's address in the fabric go by the table;
 *   <li>packets to a manager's address below the fabric pass it over, and so do a manager's answers;
 *   <li>where the host has a nearer route itself, that one counts; packets of other nodes to the networks behind this
 *       one go by the host's own lines, whatever another VPN takes of the host's packets;
 *   <li>all other packets look into the table. There each network ends with a route that says unreachable: while the
 *       interface is missing, nothing leaves in the clear.
 * </ol>
 * With an exit node the same follows once more, behind the tables of others, for all that the main table has no route
 * for but its default one.
 *
 * <p>WireGuard's packets are known by their source port, not by a mark as with wg-quick: a strict reverse path filter
 * then finds the way back of the answers too, since it asks with the ports swapped, while it knows no mark.
 *
 * <p>A rule that is put without a number, as by wg-quick, gets the place before the second one there is, which is ours.
 * It goes to where it would be without the fabric.
 *
 * <p>Rules and routes say that the kernel made them ({@code protocol kernel}): systemd-networkd removes all others when
 * it starts, unless it is told not to.
 *
 * <p>Level-triggered and idempotent; each step leaves nothing open: a closing route is put before the rule that needs
 * it, and goes after it. Confined to one thread.
 */
final class RoutingRules {
    /**
     * The routing table with the fabric's networks. Nobody else uses this number, as far as is known: wg-quick begins
     * at 51820, Tailscale has 52.
     */
    static final int TABLE = 5181;

    /** The routing table with the default routes to exit nodes. */
    static final int EXIT_TABLE = 5182;

    /** The first priority of our rules: before strongSwan's 220 and Tailscale's 5210. */
    private static final int WIREGUARD = 181;

    private static final int FROM_HERE = 182;
    private static final int MANAGERS = 183;
    private static final int NEARER = 184;
    private static final int FABRIC = 185;
    private static final int PAST_FABRIC = 189;

    /** The priority of the system's rule for the main table. */
    private static final int MAIN = 32766;

    private static final int PAST_EXIT_TOO = 5180;
    private static final int NEARER_THAN_EXIT = 5181;
    private static final int ALL_ELSE = 5182;
    private static final int PAST_EXIT = 5183;

    private static final Set<Integer> LEVELS = Set.of(
            WIREGUARD,
            FROM_HERE,
            MANAGERS,
            NEARER,
            FABRIC,
            PAST_FABRIC,
            PAST_EXIT_TOO,
            NEARER_THAN_EXIT,
            ALL_ELSE,
            PAST_EXIT);

    /** The end of the command for a route that closes a network; by its metric the routes of both planes come first. */
    private static final String LAST = " metric 20000 proto kernel table ";

    private static final Pattern RULE = Pattern.compile("^(\\d+):\\s+(.*?)(?: \\[unresolved])?$");
    private static final Pattern CLOSED = Pattern.compile("^unreachable (\\S+).*");
    private static final Pattern SENDS = Pattern.compile("ipproto 17 sport (\\d+) goto " + PAST_FABRIC);
    private static final Path V6 = Path.of("/proc/net/if_inet6");

    private final Commands commands;
    private final List<String> interfaces;

    /** The changes that this process has made, in both families. */
    private final Set<String> made = new HashSet<>();

    /** @param interfaces the interfaces of both planes, whether they exist or not */
    RoutingRules(Commands commands, List<String> interfaces) {
        this.commands = commands;
        this.interfaces = List.copyOf(interfaces);
    }

    /** A rule, as the system shows it. */
    record Rule(int level, String text) {
        private String command(String verb) {
            return "rule " + verb + " pref " + level + ' ' + text + (verb.equals("add") ? " protocol kernel" : "");
        }

        private boolean leadsAway() {
            return level == FABRIC || level == ALL_ELSE;
        }
    }

    /**
     * The rules and the closed networks that the system has.
     *
     * @param rules those at our levels
     * @param closed the networks that our tables end with, a /0 for the one of exit nodes
     * @param others all other rules but the first, in their order
     */
    record Shown(Set<Rule> rules, Set<Prefix> closed, List<Rule> others) {
        static Shown parse(String text, boolean v4) {
            Set<Rule> rules = new LinkedHashSet<>();
            List<Rule> others = new ArrayList<>();
            Set<Prefix> closed = new TreeSet<>();
            for (String line : text.lines().map(String::strip).toList()) {
                Matcher rule = RULE.matcher(line);
                Matcher route = CLOSED.matcher(line);
                if (rule.matches()) {
                    Rule each = new Rule(Integer.parseInt(rule.group(1)), numbered(rule.group(2)));
                    if (LEVELS.contains(each.level())) {
                        rules.add(each);
                    } else if (each.level() > 0) {
                        others.add(each);
                    }
                } else if (route.matches()) {
                    closed.add(network(route.group(1), v4));
                }
            }
            return new Shown(rules, closed, others);
        }

        /**
         * Returns the changes that move each rule which the kernel has put before ours to where it would be without
         * them.
         */
        private List<String> moves() {
            int to = others.stream()
                    .mapToInt(Rule::level)
                    .filter(level -> level > PAST_FABRIC)
                    .findFirst()
                    .orElse(MAIN);
            List<String> moves = new ArrayList<>();
            int from = WIREGUARD;
            for (int i = others.size() - 1; i >= 0; i--) {
                Rule each = others.get(i);
                if (each.level() == from - 1) {
                    from--;
                    to--;
                    moves.add("rule add pref " + to + ' ' + each.text());
                    moves.add(each.command("del"));
                }
            }
            return moves;
        }

        /**
         * Returns a rule with the numbers of protocols. Without /etc/protocols, as in small images, the system neither
         * shows their names nor takes them. The note that an interface is missing is left out.
         */
        private static String numbered(String rule) {
            return rule.replace(" [detached]", "")
                    .replace("ipproto udp ", "ipproto 17 ")
                    .replace("ipproto tcp ", "ipproto 6 ")
                    .replace("ipproto ipproto-", "ipproto ");
        }

        private static Prefix network(String text, boolean v4) {
            if (text.equals("default")) {
                return Prefix.parse(v4 ? "0.0.0.0/0" : "::/0");
            }
            return text.indexOf('/') < 0 ? Address.parse(text).toPrefix() : Prefix.parse(text);
        }
    }

    /**
     * Puts the rules into force, for both families, and takes away what is not wanted any more. Of another fabric on
     * this host nothing is touched.
     *
     * @return whether the fabric's table was not asked before
     * @throws TunnelException if the system refuses; then nothing is open that was not before
     */
    boolean set(Ways ways) {
        boolean begins = false;
        for (boolean v4 : Files.exists(V6) ? new boolean[] {true, false} : new boolean[] {true}) {
            Shown shown = shown(v4);
            // An earlier process of this node may have made the rule for a port that is given up later.
            Set<Rule> ports = new HashSet<>();
            wireguard(ways, WIREGUARD, PAST_FABRIC, ports);
            ports.forEach(rule -> made.add(essence(rule.command("add"))));
            List<String> changes = changes(ways, v4, shown, made, interfaces);
            if (!changes.isEmpty()) {
                changes.stream().map(RoutingRules::essence).forEach(made::add);
                Commands.Output output = run(v4, changes);
                // Another process of this node may have done the same meanwhile.
                if (!changes(ways, v4, shown(v4), made, interfaces).isEmpty()) {
                    IpLinks.require(output, "cannot change the rules of policy routing");
                    throw new TunnelException("the kernel does not keep the rules of policy routing as they were"
                            + " given: Linux 4.17 or newer is needed");
                }
            }
            begins |= changes.stream().anyMatch(change -> change.startsWith("rule add pref " + FABRIC + ' '));
        }
        return begins;
    }

    private Shown shown(boolean v4) {
        List<String> questions = List.of("rule show", "route show table " + TABLE, "route show table " + EXIT_TABLE);
        Commands.Output output = run(v4, questions);
        if (!output.text().contains("lookup")) {
            IpLinks.require(output, "cannot look at the rules of policy routing");
        }
        return Shown.parse(output.text(), v4);
    }

    private Commands.Output run(boolean v4, List<String> lines) {
        return commands.run(
                List.of("ip", "-force", v4 ? "-4" : "-6", "-batch", "-"),
                (String.join("\n", lines) + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    /** Returns the rule or route that a change is about, whether it adds or removes it. */
    private static String essence(String change) {
        return change.replaceFirst("^(rule|route) \\S+ ", "").replace(" protocol kernel", "");
    }

    /**
     * Returns the changes that lead from the rules that are shown to those that are wanted. Pure.
     *
     * @param made {@link #essence} of what this process has changed before
     */
    static List<String> changes(Ways ways, boolean v4, Shown shown, Set<String> made, List<String> interfaces) {
        Set<Prefix> closed = closed(ways, v4);
        Set<Rule> wanted = rules(ways, v4, interfaces);
        boolean alone = shown.rules().stream().allMatch(rule -> isNobodyElses(rule, ways.ports()));
        List<String> changes = new ArrayList<>();
        closed.stream()
                .filter(network -> !shown.closed().contains(network))
                .forEach(network -> changes.add("route replace " + end(network)));
        wanted.stream().filter(rule -> !shown.rules().contains(rule)).forEach(rule -> changes.add(rule.command("add")));
        shown.rules().stream()
                .filter(rule -> !wanted.contains(rule))
                .sorted(Comparator.comparing(rule -> !rule.leadsAway()))
                .map(rule -> rule.command("del"))
                .filter(change -> alone || (made.contains(essence(change)) && !isShared(change)))
                .forEach(changes::add);
        shown.closed().stream()
                .filter(network -> !closed.contains(network))
                .map(network -> "route del " + end(network))
                .filter(change -> alone || made.contains(essence(change)))
                .forEach(changes::add);
        if (!wanted.isEmpty()) {
            changes.addAll(shown.moves());
        }
        return changes;
    }

    private static boolean isNobodyElses(Rule rule, Set<Integer> ports) {
        Matcher sends = SENDS.matcher(rule.text());
        return !sends.find() || ports.contains(Integer.parseInt(sends.group(1)));
    }

    /** Whether each fabric on this host needs the rule of a change in the same words. */
    private static boolean isShared(String change) {
        return change.contains(" pref " + FABRIC + ' ') || change.contains(" pref " + PAST_FABRIC + ' ');
    }

    private static String end(Prefix network) {
        return "unreachable " + network + LAST + (network.length() == 0 ? EXIT_TABLE : TABLE);
    }

    private static Set<Prefix> closed(Ways ways, boolean v4) {
        Set<Prefix> closed = new TreeSet<>(ways.pools(v4));
        closed.addAll(ways.behind(v4));
        if (ways.exit()) {
            closed.add(Prefix.parse(v4 ? "0.0.0.0/0" : "::/0"));
        }
        return closed;
    }

    /**
     * Returns the wanted rules in the order in which they are added: the target of a rule is there first, and the rules
     * that lead packets away come last. Packets to managers are not only TCP: by a UDP socket the agent finds out from
     * which address it reaches them.
     */
    private static Set<Rule> rules(Ways ways, boolean v4, List<String> interfaces) {
        List<Prefix> fabric =
                Stream.concat(ways.pools(v4).stream(), ways.behind(v4).stream()).toList();
        Set<Rule> rules = new LinkedHashSet<>();
        if (!fabric.isEmpty()) {
            rules.add(new Rule(PAST_FABRIC, "from all nop"));
            wireguard(ways, WIREGUARD, PAST_FABRIC, rules);
            ways.own().stream()
                    .filter(address -> address.isV4() == v4)
                    .forEach(address -> rules.add(new Rule(FROM_HERE, "from " + address + " lookup " + TABLE)));
            ways.managers().stream()
                    .map(Endpoint::address)
                    .filter(address -> fabric.stream().anyMatch(network -> network.contains(address)))
                    .forEach(address ->
                            rules.add(new Rule(MANAGERS, "from all to " + address + " iif lo goto " + PAST_FABRIC)));
            ways.answers()
                    .forEach(port -> rules.add(
                            new Rule(MANAGERS, "from all iif lo ipproto 6 sport " + port + " goto " + PAST_FABRIC)));
            nearer(ways, v4, rules);
            for (Prefix network : ways.served(v4)) {
                interfaces.forEach(name -> rules.add(new Rule(
                        NEARER,
                        "from all to " + shown(network) + " iif " + name + " lookup main suppress_prefixlength 0")));
            }
            rules.add(new Rule(FABRIC, "from all lookup " + TABLE));
        }
        if (ways.exit()) {
            rules.add(new Rule(PAST_EXIT, "from all nop"));
            wireguard(ways, PAST_EXIT_TOO, PAST_EXIT, rules);
            ways.managers().stream()
                    .filter(manager -> manager.address().isV4() == v4)
                    .forEach(manager -> rules.add(new Rule(
                            PAST_EXIT_TOO,
                            "from all to " + manager.address() + " iif lo dport " + manager.port() + " goto "
                                    + PAST_EXIT)));
            rules.add(new Rule(NEARER_THAN_EXIT, "from all lookup main suppress_prefixlength 0"));
            rules.add(new Rule(ALL_ELSE, "from all lookup " + EXIT_TABLE));
        }
        return rules;
    }

    private static void wireguard(Ways ways, int level, int past, Set<Rule> rules) {
        ways.ports()
                .forEach(port ->
                        rules.add(new Rule(level, "from all iif lo ipproto 17 sport " + port + " goto " + past)));
    }

    /**
     * Adds the rules by which nearer routes count. In a pool these are only the networks that this host is in, and
     * nobody else's routes: another VPN may have been told one. For a network behind a node, each route of the main
     * table counts that is at least as narrow.
     */
    private static void nearer(Ways ways, boolean v4, Set<Rule> rules) {
        ways.nearer(v4).forEach(line -> rules.add(new Rule(NEARER, "from all to " + shown(line) + " lookup main")));
        for (Prefix network : ways.behind(v4)) {
            rules.add(new Rule(
                    NEARER,
                    "from all to " + shown(network) + " lookup main suppress_prefixlength " + (network.length() - 1)));
        }
    }

    private static String shown(Prefix network) {
        return network.length() == network.address().bits() ? network.address().toString() : network.toString();
    }
}

package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds host firewall chains that block overlay traffic. Those that {@link FirewallAllowRules} has opened
 * no longer do. A blocking chain has a drop policy and no rule for the overlay
 * interfaces. Each result includes a command that fixes it. Explicit drop rules are not detected.
 */
public final class FirewallConflictDetector {
    private static final Pattern TABLE = Pattern.compile("table (\\S+) (\\S+) \\{");
    private static final Pattern LISTED_TABLE = Pattern.compile("table \\w+ ([\\w.-]+)");
    private static final Pattern CHAIN = Pattern.compile("\\s*chain (\\S+) \\{");
    private static final Pattern DROP_POLICY = Pattern.compile("\\s*type filter hook (input|forward) .*policy drop;.*");

    private FirewallConflictDetector() {}

    /** The netfilter hook at which a chain drops overlay packets. */
    public enum Hook {
        INPUT("INPUT", "blocks inbound overlay traffic that its rules do not explicitly allow"),
        FORWARD("FORWARD", "blocks forwarding, so no node or subnet is reachable through this host");

        private final String chain;
        private final String summaryPrefix;

        Hook(String chain, String effect) {
            this.chain = chain;
            this.summaryPrefix = "the host firewall " + effect + " (drop policy in chain ";
        }

        /** Returns whether an iptables rule accepts all packets that arrive on the named interface. */
        private boolean acceptsInterface(String rule, String name) {
            String owner = rule.startsWith("-A ") ? rule.split(" ", 3)[1].toUpperCase(Locale.ROOT) : "";
            return (owner.contains(chain) || (this == FORWARD && owner.equals(FirewallAllowRules.DOCKER_CHAIN)))
                    && rule.contains("-i " + name + ' ')
                    && rule.endsWith("-j ACCEPT");
        }

        private Stream<String> iptablesCommands(String program, String name) {
            return (this == INPUT ? Stream.of(" -i ") : Stream.of(" -i ", " -o "))
                    .map(direction -> program + " -I " + chain + direction + name + " -j ACCEPT");
        }

        private Stream<String> ufwCommands(String name) {
            return this == INPUT
                    ? Stream.of("ufw allow in on " + name)
                    : Stream.of("ufw route allow in on " + name, "ufw route allow out on " + name);
        }
    }

    /** A firewall chain that drops overlay traffic. {@code fixCommand} is a shell command that allows the traffic. */
    public record Conflict(Hook hook, String summary, String fixCommand) {
        public String text() {
            return summary + "; to allow it, run: " + fixCommand;
        }
    }

    /**
     * Finds the firewall chains that drop traffic on the named interfaces. Searches iptables and nftables. The
     * interfaces need not exist.
     */
    public static List<Conflict> find(Set<String> interfaces) {
        return find(interfaces, new ProcessRunner(List.of()));
    }

    static List<Conflict> find(Set<String> interfaces, ProcessRunner runner) {
        List<Conflict> conflicts = new ArrayList<>();
        for (String program : IptablesVariants.inUse()) {
            conflicts.addAll(
                    findInIptables(program, runner.run(program, "-w", "5", "-S").text(), interfaces));
        }
        if (NftablesFirewall.isInstalled()) {
            String chains = runner.run("nft", "list", "chains").text();
            findLeftoverTables(interfaces, runner).ifPresent(conflicts::add);
            for (DropChain dropChain : parseDropChains(chains)) {
                String chain = runner.run(dropChain.command("list chain")).text();
                if (!interfaces.stream().allMatch(name -> chain.contains('"' + name + '"'))) {
                    conflicts.add(dropChain.toConflict(interfaces));
                }
            }
        }
        return conflicts.stream().distinct().toList();
    }

    /**
     * Finds the tables of another node whose interfaces are gone. They still drop that cluster's addresses and divert its
     * ports. They are not deleted automatically, because that node may only be stopped.
     */
    public static Optional<Conflict> findLeftoverTables(Set<String> interfaces, ProcessRunner runner) {
        if (!NftablesFirewall.isInstalled()) {
            return Optional.empty();
        }
        String listing = runner.run("nft", "list", "tables").text();
        List<String> tables = tablesOfOtherNodes(listing, interfaces);
        if (!tables.isEmpty()) {
            Set<String> existing = new TreeSet<>(interfaces);
            runner.run("ip", "-brief", "link").text().lines().forEach(line -> existing.add(line.split(" ", 2)[0]));
            tables = tablesOfOtherNodes(listing, existing);
        }
        return tables.isEmpty()
                ? Optional.empty()
                : Optional.of(new Conflict(
                        Hook.INPUT,
                        "the nftables tables of a node that no longer runs on this host can block overlay traffic",
                        "nft 'delete " + String.join("; delete ", tables) + "'"));
    }

    /**
     * Returns the lines of {@code nft list tables} that name an agent's table, except those of the nodes with these main
     * interfaces. It also omits a table that has a copy, which proves that its agent is running.
     */
    static List<String> tablesOfOtherNodes(String listing, Set<String> interfaces) {
        Map<String, String> lines = new TreeMap<>();
        listing.lines()
                .map(LISTED_TABLE::matcher)
                .filter(line -> line.matches() && HostResources.isAgentTable(line.group(1)))
                .forEach(line -> lines.put(line.group(1), line.group()));
        for (String name : List.copyOf(lines.keySet())) {
            String original = NftablesFlushProtection.originalOf(name);
            if (!original.equals(name)) {
                lines.remove(name);
                lines.remove(original);
            }
        }
        interfaces.forEach(name -> lines.keySet().removeAll(new HostResources(name).tables()));
        return List.copyOf(lines.values());
    }

    /** Finds the iptables chains that drop overlay traffic. The listing is the output of {@code iptables -S}. */
    static List<Conflict> findInIptables(String program, String listing, Set<String> interfaces) {
        List<String> lines = listing.lines().toList();
        boolean ufw = lines.stream().anyMatch(line -> line.matches("-N ufw6?-user-forward"));
        List<Conflict> conflicts = new ArrayList<>();
        for (Hook hook : Hook.values()) {
            boolean dropsByDefault = lines.contains("-P " + hook.chain + " DROP");
            List<String> fixCommands = new TreeSet<>(interfaces)
                    .stream()
                            .filter(name -> dropsByDefault
                                    && lines.stream().noneMatch(line -> hook.acceptsInterface(line, name)))
                            .flatMap(name -> ufw ? hook.ufwCommands(name) : hook.iptablesCommands(program, name))
                            .toList();
            if (!fixCommands.isEmpty()) {
                String summary = hook.summaryPrefix + hook.chain + " of " + program + ")";
                conflicts.add(new Conflict(hook, summary, String.join(" && ", fixCommands)));
            }
        }
        return conflicts;
    }

    /** An nftables base chain whose policy is drop. */
    record DropChain(String family, String table, String chain, Hook hook) {
        private String[] command(String verb) {
            return ("nft " + verb + ' ' + family + ' ' + table + ' ' + chain).split(" ", -1);
        }

        private Conflict toConflict(Set<String> interfaces) {
            String names = String.join(", ", new TreeSet<>(interfaces));
            String fix = String.join(" ", command("insert rule")) + " iifname { " + names + " } accept";
            return new Conflict(hook, hook.summaryPrefix + chain + " of table " + table + ")", fix);
        }
    }

    /** Finds other programs' chains with a drop policy in the output of {@code nft list chains}. */
    static List<DropChain> parseDropChains(String listing) {
        List<DropChain> chains = new ArrayList<>();
        String family = "";
        String table = "";
        String chain = "";
        for (String line : listing.lines().toList()) {
            Matcher tableMatcher = TABLE.matcher(line);
            Matcher chainMatcher = CHAIN.matcher(line);
            Matcher policyMatcher = DROP_POLICY.matcher(line);
            if (tableMatcher.matches()) {
                family = tableMatcher.group(1);
                table = tableMatcher.group(2);
            } else if (chainMatcher.matches()) {
                chain = chainMatcher.group(1);
            } else if (policyMatcher.matches()
                    && !HostResources.isAgentTable(table)
                    && !isIptablesChain(table, chain)) {
                chains.add(new DropChain(
                        family, table, chain, policyMatcher.group(1).equals("input") ? Hook.INPUT : Hook.FORWARD));
            }
        }
        return chains;
    }

    private static boolean isIptablesChain(String table, String chain) {
        return table.equals("filter") && Stream.of(Hook.values()).anyMatch(hook -> hook.chain.equals(chain));
    }
}

package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.system.JsonOutput.text;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.IptablesVariants;
import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.NftablesListing;
import io.wgfabric.agent.internal.system.ProcessRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Finds host firewall chains that block overlay traffic. Those that {@link FirewallAllowRules} has opened
 * no longer do. A blocking chain has a drop policy and no rule for the overlay
 * interfaces. Each result includes a command that fixes it. Explicit drop rules are not detected.
 */
public final class FirewallConflictDetector {

    /** The names that can be part of a command without quoting. */
    private static final Pattern PLAIN_NAME = Pattern.compile("[\\w./-]+");

    private static final Map<String, Hook> HOOKS = Map.of("input", Hook.INPUT, "forward", Hook.FORWARD);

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
            NftablesListing chains = NftablesListing.read(runner, "chains");
            findLeftoverTables(interfaces, runner).ifPresent(conflicts::add);
            for (DropChain dropChain : parseDropChains(chains)) {
                NftablesListing chain = NftablesListing.read(runner, "chain " + dropChain.path());
                if (!interfaces.stream().allMatch(chain::mentions)) {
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
        NftablesListing listing = NftablesListing.read(runner, "tables");
        List<String> tables = tablesOfOtherNodes(listing, interfaces);
        if (!tables.isEmpty()) {
            Set<String> existing = new TreeSet<>(interfaces);
            JsonOutput.entries(runner.run("ip", "-json", "link").text())
                    .forEach(link -> existing.add(text(link, "ifname")));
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
     * Returns {@code table FAMILY NAME} for the agents' tables in a listing, except those of the nodes with these main
     * interfaces. It also omits a table that has a copy, which proves that its agent is running.
     */
    static List<String> tablesOfOtherNodes(NftablesListing listing, Set<String> interfaces) {
        Map<String, String> lines = new TreeMap<>();
        listing.objects("table")
                .filter(table ->
                        HostResources.isAgentTable(text(table, "name")) && hasPlainNames(table, "family", "name"))
                .forEach(table ->
                        lines.put(text(table, "name"), "table " + text(table, "family") + " " + text(table, "name")));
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
        private String path() {
            return family + ' ' + table + ' ' + chain;
        }

        private Conflict toConflict(Set<String> interfaces) {
            String names = String.join(", ", new TreeSet<>(interfaces));
            String fix = "nft insert rule " + path() + " iifname { " + names + " } accept";
            return new Conflict(hook, hook.summaryPrefix + chain + " of table " + table + ")", fix);
        }
    }

    /** Finds other programs' chains with a drop policy in the output of {@code nft list chains}. */
    static List<DropChain> parseDropChains(NftablesListing listing) {
        return JsonOutput.read(listing.objects("chain"), chain -> {
            Hook hook = HOOKS.get(text(chain, "hook"));
            String table = text(chain, "table");
            return hook != null
                            && text(chain, "policy").equals("drop")
                            && hasPlainNames(chain, "family", "table", "name")
                            && !HostResources.isAgentTable(table)
                            && !isIptablesChain(table, text(chain, "name"))
                    ? new DropChain(text(chain, "family"), table, text(chain, "name"), hook)
                    : null;
        });
    }

    private static boolean hasPlainNames(JsonNode object, String... fields) {
        return Stream.of(fields)
                .allMatch(field -> PLAIN_NAME.matcher(text(object, field)).matches());
    }

    private static boolean isIptablesChain(String table, String chain) {
        return table.equals("filter") && Stream.of(Hook.values()).anyMatch(hook -> hook.chain.equals(chain));
    }
}

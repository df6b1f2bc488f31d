package io.wgfabric.agent.firewall;

import io.wgfabric.agent.system.NetworkConfigException;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.access.TrafficSourceOrDestination;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Configures IP forwarding, forward-chain rules and masquerading for a relay, subnet router or exit node.
 *
 * <p>Packets from the overlay may be forwarded back into it, to the pools and other nodes' subnets, or out of another
 * interface to this node's approved subnets. On a host that did not already forward, other interfaces forward only
 * replies. Traffic to this node's subnets is masqueraded, so they need no return route. Level-triggered; runs on the
 * reconcile thread.
 *
 * <p>IPv4 forwarding is enabled per inbound interface. IPv6 supports that since Linux 6.17 ({@code force_forwarding}).
 * Older kernels have only the host-wide sysctl, which also disables router advertisements (RFC 4861 section 6.2.2) on
 * interfaces whose {@code accept_ra} is not 2. That sysctl is therefore enabled only together with a firewall rule that
 * blocks forwarding of unrelated traffic.
 */
public final class ForwardingConfigurator {
    private static final Logger LOGGER = System.getLogger(ForwardingConfigurator.class.getName());
    private static final String TABLE = "wgfabric";

    /** The comment that marks the agent's nftables drop rule. It shows that the agent enabled IP forwarding. */
    private static final String GUARD_MARKER = "for the fabric alone: ";

    private final Set<String> interfaces;
    private final Path ipv4Conf;
    private final Path ipv6Conf;
    private final NftablesFirewall firewall;
    private final Set<String> loggedWarnings = new TreeSet<>();
    private final StateStore store;
    private boolean cleanedUp;
    private boolean active;
    private @Nullable Set<String> enabledFamilies;

    /** Persists the address families for which the agent has enabled host-wide forwarding. */
    public interface StateStore {
        /** Returns the families ({@code ipv4}, {@code ipv6}) for which the agent has enabled forwarding since boot. */
        Set<String> enabledFamilies() throws IOException;

        void enabledFamilies(Set<String> families) throws IOException;
    }

    /**
     * The traffic that a node forwards.
     *
     * @param localSubnets the subnets behind this node; a /0 makes it an exit node
     * @param remoteSubnets the subnets behind other nodes, to which it forwards if it relays
     */
    public record Config(boolean relays, List<Prefix> pools, List<Prefix> localSubnets, List<Prefix> remoteSubnets) {
        public static final Config NONE = new Config(false, List.of(), List.of(), List.of());

        public Config {
            pools = List.copyOf(pools);
            localSubnets = List.copyOf(localSubnets);
            remoteSubnets = List.copyOf(remoteSubnets);
        }

        /**
         * Returns a copy that forwards only to the prefixes that this host advertises. Advertising a pool permits
         * relaying.
         */
        public Config restrictTo(List<Prefix> advertised) {
            return new Config(
                    relays && pools.stream().anyMatch(advertised::contains),
                    pools,
                    localSubnets.stream().filter(advertised::contains).toList(),
                    remoteSubnets);
        }

        public boolean isEmpty() {
            return !relays && localSubnets.isEmpty();
        }
    }

    public ForwardingConfigurator(Set<String> interfaces, StateStore store, NftablesFirewall firewall) {
        this(interfaces, store, Path.of("/proc/sys/net"), firewall);
    }

    ForwardingConfigurator(Set<String> interfaces, StateStore store, Path sysctlRoot, NftablesFirewall firewall) {
        this.store = store;
        this.firewall = firewall;
        this.interfaces = new TreeSet<>(interfaces);
        ipv4Conf = sysctlRoot.resolve("ipv4/conf");
        ipv6Conf = sysctlRoot.resolve("ipv6/conf");
    }

    /**
     * Applies the forwarding configuration and restores rules that another program has flushed. Forwarding that an
     * agent enabled is disabled when no longer needed, even after a restart; forwarding that the host already had is
     * left unchanged.
     */
    public void set(Config config) {
        try {
            if (!config.isEmpty()) {
                cleanedUp = false;
                enable(config);
            } else if (!cleanedUp) {
                disable();
                cleanedUp = true;
            }
        } catch (IOException | NetworkConfigException e) {
            warnOnce("Cannot configure IP forwarding on this node: " + e.getMessage());
        }
    }

    /**
     * Returns this node's nftables forwarding rules as text. Empty if the installed rules name none of this node's
     * interfaces.
     */
    private String readOwnRules() {
        String rules = firewall.read(TABLE);
        return interfaces.stream().anyMatch(name -> rules.contains('"' + name + '"')) ? rules : "";
    }

    /** Returns the IP families for which this agent has enabled forwarding. Includes earlier runs. */
    private Set<String> loadEnabledFamilies(String installedRules) throws IOException {
        Set<String> families = new TreeSet<>(store.enabledFamilies());
        Stream.of("ipv4", "ipv6")
                .filter(family -> installedRules.contains(GUARD_MARKER + family))
                .forEach(families::add);
        return families;
    }

    /** Persists the IP families for which the agent enables host-wide forwarding. Called before enabling it. */
    private void saveEnabledFamilies(Set<String> families) throws IOException {
        if (!families.equals(enabledFamilies == null ? store.enabledFamilies() : enabledFamilies)) {
            store.enabledFamilies(families);
        }
        enabledFamilies = Set.copyOf(families);
    }

    private void enable(Config config) throws IOException {
        Set<String> families =
                new TreeSet<>(enabledFamilies == null ? loadEnabledFamilies(readOwnRules()) : enabledFamilies);
        boolean routesIpv6 = config.localSubnets().stream().anyMatch(network -> !network.isV4());
        boolean routesIpv4 = config.localSubnets().stream().anyMatch(Prefix::isV4);
        if (isSysctlOff(ipv6Conf.resolve("all/forwarding")) && (routesIpv6 || lacksForceForwarding())) {
            families.add("ipv6");
        }
        if (isSysctlOff(ipv4Conf.resolve("all/forwarding")) && routesIpv4) {
            families.add("ipv4");
        }
        saveEnabledFamilies(families);
        boolean rulesInstalled = installRules(renderRules(config, families));
        if (!rulesInstalled && !config.relays()) {
            return;
        }
        active = true;
        enableOnInterfaces();
        if (!rulesInstalled) {
            return;
        }
        if (families.contains("ipv6")) {
            preserveRouterAdvertisements();
            enableSysctl(ipv6Conf.resolve("all/forwarding"));
        }
        if (families.contains("ipv4")) {
            enableSysctl(ipv4Conf.resolve("all/forwarding"));
        }
    }

    private boolean installRules(String rules) {
        if (!NftablesFirewall.isInstalled()) {
            warnOnce("nft is missing; install nftables. Until then, relayed traffic is unfiltered and subnet"
                    + " routes are disabled. Before Linux 6.17, IPv6 is not forwarded either");
        }
        return firewall.apply(TABLE, rules).isEmpty();
    }

    /**
     * Enables forwarding on the overlay interfaces. The IPv6 sysctl is skipped if host-wide IPv6 forwarding is on,
     * because it then has no effect and may be read-only in a container.
     */
    void enableOnInterfaces() throws IOException {
        for (String name : interfaces) {
            enableSysctl(ipv4Conf.resolve(name).resolve("forwarding"));
            if (isSysctlOff(ipv6Conf.resolve("all/forwarding"))) {
                enableSysctl(ipv6Conf.resolve(name).resolve("force_forwarding"));
            }
        }
    }

    /** Returns whether an existing interface lacks the per-interface IPv6 forwarding sysctl. */
    private boolean lacksForceForwarding() {
        return interfaces.stream()
                .map(ipv6Conf::resolve)
                .anyMatch(conf -> Files.exists(conf) && !Files.exists(conf.resolve("force_forwarding")));
    }

    /** Returns the body of the nftables forwarding table. */
    String renderRules(Config config, Set<String> enabledFamilies) {
        String names = interfaces.stream().map(name -> '"' + name + '"').collect(Collectors.joining(", ", "{ ", " }"));
        StringBuilder rules = new StringBuilder(1024);
        rules.append("  chain forward {\n");
        rules.append("    type filter hook forward priority filter; policy accept;\n");
        for (boolean v4 : new boolean[] {true, false}) {
            String family = v4 ? "ipv4" : "ipv6";
            String inbound = "    iifname " + names + " meta nfproto " + family;
            rules.append(inbound + " oifname " + names + relayDropCondition(config, v4) + " drop\n");
            rules.append(inbound + " oifname != " + names + egressDropCondition(config, v4) + " drop\n");
            if (enabledFamilies.contains(family)) {
                rules.append("    iifname != " + names + " meta nfproto " + family);
                rules.append(" ct state != { established, related } drop comment \"" + GUARD_MARKER + family + "\"\n");
            }
        }
        rules.append("  }\n");
        if (!config.localSubnets().isEmpty()) {
            rules.append("  chain leaving {\n    type nat hook postrouting priority srcnat; policy accept;\n");
            for (boolean v4 : new boolean[] {true, false}) {
                String nodes = set(config.pools().stream(), v4);
                String networks = set(config.localSubnets().stream(), v4);
                if (!nodes.isEmpty() && !networks.isEmpty()) {
                    String family = v4 ? " ip" : " ip6";
                    rules.append("    oifname != " + names + family + " saddr " + nodes);
                    rules.append(isExit(config, v4) ? "" : family + " daddr " + networks);
                    rules.append(" masquerade\n");
                }
            }
            rules.append("  }\n");
        }
        return rules.toString();
    }

    /** Returns an nftables expression that matches the packets that this node must not relay. */
    private static String relayDropCondition(Config config, boolean v4) {
        String allowed =
                config.relays() ? set(Stream.concat(config.pools().stream(), config.remoteSubnets().stream()), v4) : "";
        return allowed.isEmpty() ? "" : (v4 ? " ip" : " ip6") + " daddr != " + allowed;
    }

    /** Returns the nftables match for packets that must not leave through a non-overlay interface. */
    private static String egressDropCondition(Config config, boolean v4) {
        String daddr = (v4 ? " ip" : " ip6") + " daddr ";
        String subnets = set(config.localSubnets().stream().filter(network -> network.length() > 0), v4);
        String outsideSubnets = subnets.isEmpty() ? "" : daddr + "!= " + subnets;
        return isExit(config, v4)
                ? outsideSubnets + daddr + set(TrafficSourceOrDestination.NON_INTERNET_PREFIXES.stream(), v4)
                : outsideSubnets;
    }

    private static boolean isExit(Config config, boolean v4) {
        return config.localSubnets().stream().anyMatch(network -> network.length() == 0 && network.isV4() == v4);
    }

    /** Formats the prefixes of one IP family as an nftables set, or as an empty string if there are none. */
    private static String set(Stream<Prefix> prefixes, boolean v4) {
        List<Prefix> ofFamily = prefixes.filter(prefix -> prefix.isV4() == v4).toList();
        String elements =
                Prefix.outermost(ofFamily).stream().map(Prefix::toString).collect(Collectors.joining(", "));
        return elements.isEmpty() ? "" : "{ " + elements + " }";
    }

    /** Keeps IPv6 router advertisements working while forwarding is enabled. Raises {@code accept_ra} from 1 to 2. */
    private void preserveRouterAdvertisements() throws IOException {
        try (var entries = Files.list(ipv6Conf)) {
            for (Path conf : entries.toList()) {
                Path acceptRa = conf.resolve("accept_ra");
                if (Files.exists(acceptRa) && Files.readString(acceptRa).strip().equals("1")) {
                    Files.writeString(acceptRa, "2");
                }
            }
        }
    }

    private void disable() throws IOException {
        String installedRules = readOwnRules();
        Set<String> families = loadEnabledFamilies(installedRules);
        if (installedRules.isEmpty() && families.isEmpty() && !active) {
            return;
        }
        active = false;
        for (String name : interfaces) {
            disableSysctl(ipv4Conf.resolve(name).resolve("forwarding"));
            disableSysctl(ipv6Conf.resolve(name).resolve("force_forwarding"));
        }
        if (families.contains("ipv6")) {
            disableSysctl(ipv6Conf.resolve("all/forwarding"));
        }
        if (families.contains("ipv4")) {
            disableSysctl(ipv4Conf.resolve("all/forwarding"));
        }
        saveEnabledFamilies(Set.of());
        if (!installedRules.isEmpty()) {
            firewall.delete(TABLE);
        }
    }

    private static boolean isSysctlOff(Path sysctl) throws IOException {
        return Files.exists(sysctl) && Files.readString(sysctl).strip().equals("0");
    }

    private static void enableSysctl(Path sysctl) throws IOException {
        if (isSysctlOff(sysctl)) {
            Files.writeString(sysctl, "1");
        }
    }

    private static void disableSysctl(Path sysctl) throws IOException {
        if (Files.exists(sysctl) && !isSysctlOff(sysctl)) {
            Files.writeString(sysctl, "0");
        }
    }

    private void warnOnce(String message) {
        if (loggedWarnings.add(message)) {
            LOGGER.log(Level.WARNING, message);
        }
    }
}

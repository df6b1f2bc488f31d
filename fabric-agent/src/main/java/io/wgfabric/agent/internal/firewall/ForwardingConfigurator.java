package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.firewall.NftablesTable.anyOf;
import static io.wgfabric.agent.internal.firewall.NftablesTable.family;
import static io.wgfabric.agent.internal.firewall.NftablesTable.quoted;
import static io.wgfabric.agent.internal.firewall.NftablesTable.set;

import io.wgfabric.agent.internal.firewall.NftablesTable.Chain;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.HostResources.Table;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Enables IP forwarding on a hub, subnet router or exit node. The {@link PacketFilter} decides which
 * packets enter and leave the overlay.
 *
 * <p>An interface on which
 * the agent has {@linkplain ForwardingSysctls enabled forwarding} forwards only into the overlay, so that the host does
 * not become a router between its other networks. Level-triggered; runs on the reconcile thread.
 */
public final class ForwardingConfigurator {
    private static final Logger LOGGER = System.getLogger(ForwardingConfigurator.class.getName());

    private final Set<String> interfaces;
    private final String tableName;
    private final Path sysctlRoot;
    private final NftablesFirewall firewall;
    private final StateStore store;
    private String lastWarning = "";
    private boolean cleanedUp;

    /** Persists which forwarding sysctls the agent has enabled. */
    public interface StateStore {
        /** Returns the sysctls enabled since boot, such as {@code ipv4/eth0}. */
        Set<String> load() throws IOException;

        void save(Set<String> sysctls) throws IOException;
    }

    /**
     * The traffic that a node forwards.
     *
     * @param localSubnets the subnets behind this node; a /0 makes it an exit node
     * @param remoteSubnets the subnets behind other nodes, to which it forwards as a hub
     * @param withoutSnat the local subnets to which it forwards without source NAT
     * @param declined the parts of the remote subnets with which this host and its networks exchange no traffic
     */
    public record Config(
            boolean isHub,
            List<Prefix> pools,
            List<Prefix> localSubnets,
            List<Prefix> remoteSubnets,
            List<Prefix> withoutSnat,
            List<Prefix> declined) {
        public static final Config NONE = new Config(false, List.of(), List.of(), List.of());

        public Config {
            pools = List.copyOf(pools);
            localSubnets = List.copyOf(localSubnets);
            remoteSubnets = List.copyOf(remoteSubnets);
            withoutSnat = List.copyOf(withoutSnat);
            declined = Prefix.intersection(declined, remoteSubnets);
        }

        /** Creates the configuration of a host with default settings. */
        public Config(boolean isHub, List<Prefix> pools, List<Prefix> localSubnets, List<Prefix> remoteSubnets) {
            this(isHub, pools, localSubnets, remoteSubnets, List.of(), List.of());
        }

        /** Returns a copy with the settings of this host's administrator. */
        public Config withHostSettings(List<Prefix> newWithoutSnat, List<Prefix> newDeclined) {
            return new Config(isHub, pools, localSubnets, remoteSubnets, newWithoutSnat, newDeclined);
        }

        /**
         * Returns a copy that forwards only to the prefixes that this host advertises. Advertising a pool permits
         * forwarding as a hub.
         */
        public Config restrictTo(List<Prefix> advertised) {
            return new Config(
                    isHub && pools.stream().anyMatch(advertised::contains),
                    pools,
                    localSubnets.stream().filter(advertised::contains).toList(),
                    remoteSubnets,
                    withoutSnat,
                    declined);
        }

        /** Returns the subnets behind this node, without the internet. */
        List<Prefix> sites() {
            return localSubnets.stream().filter(subnet -> subnet.length() > 0).toList();
        }

        /** Returns the addresses of all nodes and of the subnets behind other nodes. */
        List<Prefix> remotePrefixes() {
            return Stream.concat(pools.stream(), remoteSubnets.stream()).toList();
        }

        boolean isExit(boolean v4) {
            return localSubnets.stream().anyMatch(subnet -> subnet.length() == 0 && subnet.isV4() == v4);
        }

        public boolean isEmpty() {
            return !isHub && localSubnets.isEmpty();
        }
    }

    public ForwardingConfigurator(HostResources resources, StateStore store, NftablesFirewall firewall) {
        this(resources, store, Path.of("/proc/sys/net"), firewall);
    }

    ForwardingConfigurator(HostResources resources, StateStore store, Path sysctlRoot, NftablesFirewall firewall) {
        this.store = store;
        this.firewall = firewall;
        interfaces = resources.wireGuardInterfaces();
        tableName = resources.table(Table.FORWARDING);
        this.sysctlRoot = sysctlRoot;
    }

    /**
     * Applies the forwarding configuration and restores rules that another program has flushed. Forwarding that the
     * agent enabled is disabled when no longer needed, even after a restart, unless the host now relies on it.
     */
    public void apply(Config config, HostInterfaces host) {
        if (config.isEmpty() && cleanedUp) {
            return;
        }
        cleanedUp = false;
        try {
            Set<String> saved = store.load();
            Map<Boolean, Set<String>> owned = new TreeMap<>();
            Set<String> state = new TreeSet<>();
            for (boolean v4 : new boolean[] {true, false}) {
                Set<String> names = retainRequiredSysctls(config, host, saved, v4);
                owned.put(v4, names);
                names.forEach(name -> state.add(family(v4) + "/" + name));
            }
            // Record the sysctls before enabling them, so that they are reverted even after a crash.
            if (!state.equals(saved)) {
                store.save(state);
            }
            if (config.isEmpty()) {
                firewall.delete(tableName);
                cleanedUp = true;
            } else {
                enable(config, owned);
            }
        } catch (IOException | NetworkConfigException e) {
            warn("Cannot configure IP forwarding on this node: " + e.getMessage());
        }
    }

    /** Reverts the sysctls of one family that are no longer required. Returns those that the agent owns from now on. */
    private Set<String> retainRequiredSysctls(Config config, HostInterfaces host, Set<String> saved, boolean v4)
            throws IOException {
        ForwardingSysctls sysctls = new ForwardingSysctls(sysctlRoot, v4);
        String prefix = family(v4) + "/";
        // The service user can edit the saved names, and root reads them, so they must not become paths.
        Set<String> owned = Stream.concat(sysctls.interfaces().stream(), Stream.of(ForwardingSysctls.ALL))
                .filter(name -> saved.contains(prefix + name))
                .collect(Collectors.toSet());
        if (sysctls.isHostRouter(owned, host)) {
            return Set.of();
        }
        Set<String> required = sysctls.interfaces();
        if (config.localSubnets().stream().noneMatch(subnet -> subnet.isV4() == v4)) {
            required.retainAll(config.isHub() ? interfaces : Set.of());
        }
        Set<String> selected = sysctls.select(required, owned);
        for (String name : owned) {
            if (!selected.contains(name)) {
                sysctls.disable(name);
            }
        }
        return selected;
    }

    private void enable(Config config, Map<Boolean, Set<String>> owned) throws IOException {
        String error = firewall.apply(tableName, renderRules(owned));
        if (!error.isEmpty()) {
            warn("Subnet routes are disabled, and so is forwarding IPv6 as a hub before Linux 6.17: " + error);
        }
        for (Map.Entry<Boolean, Set<String>> entry : owned.entrySet()) {
            for (String name : entry.getValue()) {
                if (error.isEmpty() || (config.isHub() && interfaces.contains(name))) {
                    new ForwardingSysctls(sysctlRoot, entry.getKey()).enable(name);
                }
            }
        }
    }

    private NftablesRuleset renderRules(Map<Boolean, Set<String>> owned) {
        String overlay = set(quoted(interfaces));
        NftablesTable table = new NftablesTable();
        Chain forward = table.hook("forward", 0)
                .add("iifname " + overlay + " accept")
                .add("oifname " + overlay + " accept")
                .add("ct state { established, related } accept");
        owned.forEach((v4, names) -> {
            boolean hostWide = names.contains(ForwardingSysctls.ALL);
            Set<String> restricted =
                    hostWide ? new ForwardingSysctls(sysctlRoot, v4).interfaces() : new TreeSet<>(names);
            restricted.removeAll(interfaces);
            // With br_netfilter, bridged packets pass this hook although they are not routed.
            restricted.stream()
                    .filter(HostInterfaces::isBridge)
                    .forEach(bridge -> forward.add("iifname \"%1$s\" oifname \"%1$s\" accept".formatted(bridge)));
            String drop = "meta nfproto " + family(v4) + " drop";
            if (hostWide) {
                forward.add(drop);
            } else {
                forward.add(anyOf("iifname", quoted(restricted)), drop);
            }
        });
        return table.build();
    }

    private void warn(String message) {
        if (!message.equals(lastWarning)) {
            LOGGER.log(Level.WARNING, message);
            lastWarning = message;
        }
    }
}

package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.HostResources.Table;
import io.wgfabric.protocol.internal.relay.CheckEnvelope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Lets the agent send and receive on WireGuard's UDP ports, which a second socket cannot bind. What the agent sends from
 * its own port leaves with WireGuard's. What arrives at WireGuard's port and matches the {@link SharedPorts} is delivered to
 * the agent's. Connection tracking and the host's firewall see only WireGuard's port.
 *
 * <p>The packets between WireGuard and the agent's loopback sockets are not tracked. A rule that masquerades on all
 * interfaces would otherwise give them the address of another interface. Not thread-safe.
 */
public final class PortSharingRules {

    /** The second to fourth payload bytes are zero in every WireGuard message (WireGuard paper, section 5.4). */
    private static final String NOT_WIREGUARD = "@th,72,24 != 0";

    /** The counter of a {@link CheckEnvelope}. */
    private static final String IS_CHECK = "@th,128,64 0xffffffffffffffff";

    /** The hook priority before connection tracking (-200) and the raw table (-300). */
    private static final int BEFORE_TRACKING = -310;

    /** The hook priority after the filters (0 to 50) and source NAT (100). */
    private static final int AFTER_FILTERS = 200;

    private static final Path UID_MAP = Path.of("/proc/self/uid_map");

    private final NftablesFirewall firewall;
    private final String table;
    private final boolean inUserNamespace = isInUserNamespace();

    public PortSharingRules(NftablesFirewall firewall, String interfaceName) {
        this.firewall = firewall;
        table = new HostResources(interfaceName).table(Table.PORT_SHARING);
    }

    /**
     * Installs the rules, or restores them if another program has removed them.
     *
     * @return the reason why the rules are not active; empty if they are
     */
    public String apply(SharedPorts ports) {
        return firewall.apply(table, inUserNamespace ? renderWithNat(ports) : render(ports));
    }

    private static NftablesRuleset render(SharedPorts ports) {
        NftablesTable rules = new NftablesTable();
        NftablesTable.Chain output = outputChain(rules, ports);
        NftablesTable.Chain input = rules.hook("input", AFTER_FILTERS);
        ports.agentPorts().forEach((wireGuard, agent) -> {
            // The checksums of a batch are computed later, so a raw write must leave them alone
            // (findings/nftables-corrupts-udp-batches-without-checksum-offload.sh).
            output.add("udp sport " + agent + " udp length >= " + SharedPorts.MIN_BATCH_BYTES + " @th,0,16 set "
                    + wireGuard);
            output.add("udp sport " + agent + " udp sport set " + wireGuard);
            forAgent(wireGuard, ports).forEach(match -> input.add(match + " udp dport set " + agent));
        });
        return rules.build();
    }

    /**
     * Recent kernels do not let a user namespace rewrite headers, but do allow NAT. NAT applies to a whole flow, so the
     * agent's packets are tracked in a zone apart from WireGuard's. A firewall in the same namespace sees the agent's port.
     */
    private static NftablesRuleset renderWithNat(SharedPorts ports) {
        NftablesTable rules = new NftablesTable();
        NftablesTable.Chain output = outputChain(rules, ports).add("oifname \"lo\" accept");
        NftablesTable.Chain prerouting =
                rules.hook("prerouting", BEFORE_TRACKING).add("iifname \"lo\" accept");
        NftablesTable.Chain source =
                rules.chain("source_nat").add("type nat hook postrouting priority 90; policy accept;");
        NftablesTable.Chain destination =
                rules.chain("destination_nat").add("type nat hook prerouting priority -110; policy accept;");
        ports.agentPorts().forEach((wireGuard, agent) -> {
            // A new zone for each agent process leaves its predecessor's flows behind.
            String zone = " ct zone " + agent;
            output.add("udp sport " + agent + " ct zone set " + agent);
            forAgent(wireGuard, ports)
                    .forEach(match -> prerouting.add(match + " fib daddr type local ct zone set " + agent));
            source.add("udp sport " + agent + zone + " masquerade to :" + wireGuard);
            destination.add("udp dport " + wireGuard + zone + " redirect to :" + agent);
        });
        return rules.build();
    }

    private static NftablesTable.Chain outputChain(NftablesTable rules, SharedPorts ports) {
        NftablesTable.Chain loopback = rules.chain("loopback");
        for (int port : ports.agentPorts().keySet()) {
            loopback.add("udp sport " + port + " notrack").add("udp dport " + port + " notrack");
        }
        return rules.hook("output", BEFORE_TRACKING).add("ip daddr 127.0.0.1 jump " + loopback.name());
    }

    private static Stream<String> forAgent(int wireGuardPort, SharedPorts ports) {
        Stream<String> diverted = ports.diverted().stream()
                .map(from -> NftablesTable.header(from.address().isV4()) + " saddr " + from.address() + " udp sport "
                        + from.port())
                .sorted();
        return Stream.concat(Stream.of(NOT_WIREGUARD, IS_CHECK), diverted)
                .map(match -> "udp dport " + wireGuardPort + " " + match);
    }

    private static boolean isInUserNamespace() {
        try {
            return !Files.readString(UID_MAP).matches("\\s*0\\s+0\\s+4294967295\\s*");
        } catch (IOException e) {
            return false;
        }
    }
}

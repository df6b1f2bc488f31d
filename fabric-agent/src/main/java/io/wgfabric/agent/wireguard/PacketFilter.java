package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.access.FilterRule;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Drops packets that come in from the fabric and that no rule of the access policy allows. It decides before the
 * addresses of packets are rewritten, so a port that a container engine publishes is closed like any other. Answers to
 * a flow that began here pass; all other packets are looked at one by one, so a rule that goes closes flows that are
 * under way. Used by one thread.
 */
public final class PacketFilter {
    /**
     * The beginning of the table's name. The name of the node's interface follows, since one host may have several
     * nodes.
     */
    private static final String TABLE = "wgfabric_";

    private final Firewall firewall;
    private final String table;
    private final String interfaces;
    private final boolean hasInterfaces;
    private @Nullable Scope scope;
    private String rules = "";
    private boolean withdrawn;

    /**
     * The packets that are let in.
     *
     * @param rules the rules of the access policy, for this node
     * @param own this node's addresses
     * @param behind the networks and devices behind this node, but for the internet
     * @param elsewhere the addresses of other nodes and the networks behind those, where this node only passes packets
     *     on: the receiver decides
     * @param services the TCP ports at which this node serves the fabric itself
     * @param signals the UDP ports at which nodes tell each other of dead ways, and ask for names
     * @param shared the addresses that this node has as a gateway, where devices ask for names
     * @param known the only sources of the fabric's own packets, such as echo requests; null for all nodes
     */
    public record Scope(
            List<FilterRule> rules,
            List<Address> own,
            List<Prefix> behind,
            List<Prefix> elsewhere,
            Set<Integer> services,
            Set<Integer> signals,
            List<Address> shared,
            @Nullable List<Prefix> known) {}

    /** @param names the names of the interfaces of both planes */
    public PacketFilter(Firewall firewall, String interfaceName, Set<String> names) {
        this.firewall = firewall;
        table = TABLE + interfaceName;
        hasInterfaces = !names.isEmpty();
        interfaces =
                names.stream().sorted().map(name -> '"' + name + '"').collect(Collectors.joining(", ", "{ ", " }"));
    }

    /**
     * Brings the rules into force, and puts them back if somebody took them away.
     *
     * @param wanted the same object while nothing has changed; null to let in everything
     * @return why more is let in than that; empty if it is not
     */
    @SuppressWarnings("ReferenceEquality")
    public String keep(@Nullable Scope wanted) {
        if (!hasInterfaces) {
            return wanted == null ? "" : "an application has its own tunnel here, and keeps its own rules";
        }
        if (wanted == null) {
            if (!withdrawn) {
                firewall.drop(table);
                scope = null;
                withdrawn = true;
            }
            return "";
        }
        if (wanted != scope) {
            rules = PacketRules.of(wanted, interfaces);
            scope = wanted;
        }
        withdrawn = false;
        return firewall.keep(table, rules);
    }
}

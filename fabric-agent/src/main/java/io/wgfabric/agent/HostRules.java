package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.Confinement;
import io.wgfabric.agent.wireguard.Firewall;
import io.wgfabric.agent.wireguard.Forwarding;
import io.wgfabric.agent.wireguard.Neighbours;
import io.wgfabric.agent.wireguard.PacketFilter;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.agent.wireguard.Ways;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.core.netmap.Netmap;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the agent's settings on its host, beside the interfaces: for the packets that it lets in and forwards, for the
 * firewalls of other programs that would drop the fabric's packets, and for the names of nodes. Used by the reconciling
 * thread alone.
 */
final class HostRules {
    private static final Logger LOGGER = System.getLogger(HostRules.class.getName());

    private final HostMemory memory;
    private final Role role;
    private final Firewall firewall = new Firewall();
    private final Confinement confinement;
    private final Forwarding forwarding;
    private final PacketFilter filter;
    private final HostNames names;

    /** Other firewalls are told of the interface for devices only on a gateway. */
    private final Neighbours ofPlanes;

    private final Neighbours ofGateway;

    /** The last forwarding that managers asked for and that this host does not do, or only in part. */
    private Forwarding.@Nullable Duty refused;

    /** The configuration from which the next two fields come: what the access policy lets in, and its rules. */
    private @Nullable Netmap filtered;

    private PacketFilter.@Nullable Scope admitted;
    private @Nullable List<AccessRule> rules;

    HostRules(HostMemory memory, NodeStore.Identity identity) {
        this.memory = memory;
        role = identity.role();
        String interfaceName = identity.interfaceName();
        Set<String> interfaces = interfaceName == null ? Set.of() : Tunnels.allInterfaces(interfaceName);
        confinement = new Confinement(firewall, interfaceName);
        forwarding = new Forwarding(interfaces, memory.forwarding(), firewall);
        names = new HostNames(interfaceName);
        filter = new PacketFilter(firewall, String.valueOf(interfaceName), interfaces);
        ofPlanes = new Neighbours(interfaceName == null ? Set.of() : Tunnels.interfaceNames(interfaceName));
        ofGateway = new Neighbours(interfaces);
    }

    /** @param listener runs when somebody changes the firewall */
    void onChange(Runnable listener) {
        firewall.onChange(listener);
    }

    /**
     * Lets in the packets that the access policy allows, and no others.
     *
     * @return why more is let in than that; empty if it is not
     */
    String admit(Netmap current, Netmap.Member self) {
        return filter.keep(admitted(current, self));
    }

    /** Keeps packets for other nodes from leaving by another interface than the fabric's. */
    void confine(Ways ways) {
        confinement.keep(ways);
    }

    /** @param here whether the interfaces are this host's, and no application's own */
    void follow(Netmap current, Netmap.Member self, boolean here) throws IOException {
        Forwarding.Duty duty = own(DesiredNetworks.forwarding(current, self));
        forwarding.set(duty);
        names.keep(current, self, memory.named());
        if (here) {
            Neighbours neighbours = self.isGateway() ? ofGateway : ofPlanes;
            neighbours.listen(firewall);
            neighbours.keep(current.pools(), !duty.isNone());
        }
    }

    /** Follows a configuration in which only nodes have changed that nothing but their names depends on. */
    void followNames(Netmap current) {
        names.follow(current);
    }

    /** Removes all of these settings, since the node is no member any more. */
    void clear() {
        forwarding.set(Forwarding.Duty.NONE);
        filter.keep(null);
        names.clear();
        ofGateway.keep(List.of(), false);
    }

    /** Stops listening for changes of the firewall, and for questions; the rules stay. */
    void release() {
        firewall.release();
        names.release();
    }

    /**
     * Returns the packets that the access policy lets in: null for all, and the same object while the configuration is
     * the same.
     */
    @SuppressWarnings("ReferenceEquality")
    private PacketFilter.@Nullable Scope admitted(Netmap current, Netmap.Member self) {
        if (filtered != current) {
            filtered = current;
            admitted = DesiredNetworks.admitted(current, self);
            if (!Objects.equals(current.rules(), rules)) {
                rules = current.rules();
                LOGGER.log(
                        Level.INFO,
                        "revision {0} has "
                                + (rules == null
                                        ? "no access policy"
                                        : "an access policy of " + rules.size() + " rules"),
                        current.revision());
            }
        }
        return admitted;
    }

    /**
     * Returns the part of the forwarding that this machine's administrator has offered: a manager that was taken over
     * gets no more than that.
     */
    private Forwarding.Duty own(Forwarding.Duty told) throws IOException {
        List<Prefix> offered = new ArrayList<>(memory.offered());
        if (role == Role.MGMT) {
            offered.addAll(told.pools());
        }
        Forwarding.Duty own = told.within(offered);
        if (!own.equals(told) && !told.equals(refused)) {
            LOGGER.log(
                    Level.WARNING,
                    "the managers have this machine forward "
                            + (told.relays() && !own.relays() ? "between other nodes" : "to " + told.own())
                            + ", and it offers " + memory.offered()
                            + ": nothing else is forwarded; 'fabric peer offer' changes that");
        }
        refused = own.equals(told) ? null : told;
        return own;
    }
}

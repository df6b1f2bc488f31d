package io.wgfabric.api;

import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node in forwarding the packets of others.
 *
 * @param hub whether it forwards between nodes that have no tunnel with each other; null for what its role says: a
 *     manager does, a peer does not
 * @param offered networks behind it that it would forward to, at most {@link Limits#ROUTES}; a pool of the cluster
 *     among them says that it would be a hub
 * @param approved those of them that the others send to it, as an operator has allowed
 * @param standby those of the approved ones that another router of the site carries now; null for none
 * @param gateway the gateway that carries a device now; a gateway names itself, and other nodes have null
 * @param bypassed true while spokes use other hubs, since the agent of this one has long been silent; else null
 */
public record Routing(
        @Nullable Boolean hub,
        List<Prefix> offered,
        List<Prefix> approved,
        @Nullable List<Prefix> standby,
        @Nullable NodeId gateway,
        @Nullable Boolean bypassed) {
    /** The routing of a node of which nothing was said. */
    public static final Routing NONE = new Routing(null, List.of(), List.of());

    public Routing {
        offered = List.copyOf(offered);
        approved = List.copyOf(approved);
        // "None" is always null, so that a node without any is written as before.
        standby = standby == null || Collections.disjoint(standby, approved)
                ? null
                : approved.stream().filter(standby::contains).toList();
        if (offered.size() > Limits.ROUTES || approved.size() > Limits.ROUTES) {
            throw new IllegalArgumentException("a node forwards to at most " + Limits.ROUTES + " networks");
        }
    }

    /** Makes the routing of a node that stands by for nobody and has nothing to do with devices. */
    public Routing(@Nullable Boolean hub, List<Prefix> offered, List<Prefix> approved) {
        this(hub, offered, approved, null, null, null);
    }

    /** Returns the approved networks that the others send to this node now. */
    public List<Prefix> carried() {
        List<Prefix> idle = standby;
        return idle == null
                ? approved
                : approved.stream().filter(network -> !idle.contains(network)).toList();
    }

    /** Returns the routing in which this node carries one of its approved networks, or stands by for it. */
    public Routing carrying(Prefix network, boolean carries) {
        List<Prefix> before = carried();
        List<Prefix> idle = approved.stream()
                .filter(each -> each.equals(network) ? !carries : !before.contains(each))
                .toList();
        return new Routing(hub, offered, approved, idle, gateway, bypassed);
    }

    public Routing withGateway(@Nullable NodeId node) {
        return new Routing(hub, offered, approved, standby, node, bypassed);
    }

    public boolean isBypassed() {
        return Boolean.TRUE.equals(bypassed);
    }

    public Routing withBypassed(boolean now) {
        return new Routing(hub, offered, approved, standby, gateway, now ? Boolean.TRUE : null);
    }

    public Routing withHub(boolean told) {
        return new Routing(told, offered, approved, standby, gateway, bypassed);
    }

    /**
     * Returns the routing with these networks as the offered ones; what is offered no longer is not approved any more.
     */
    public Routing withOffered(List<Prefix> networks) {
        return new Routing(
                hub, networks, approved.stream().filter(networks::contains).toList(), standby, gateway, bypassed);
    }

    public Routing withApproved(List<Prefix> networks) {
        return new Routing(hub, offered, networks, standby, gateway, bypassed);
    }
}

package io.wgfabric.agent.internal.firewall;

import java.util.Locale;

/** The reason why the packet filter dropped a packet. */
public enum DropReason {
    /** No rule of the access policy allows the packet. */
    POLICY,
    /** A host that is neither a node nor in an approved subnet tried to reach the overlay. */
    EXTERNAL,
    /** This node does not serve the destination, or does not use the route to the other end. */
    UNROUTED;

    /** Returns the lower-case name that metrics use. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the name of the nftables chain that drops such packets, and of its counter. */
    String chain() {
        return "drop_" + label();
    }

    String verdict() {
        return "goto " + chain();
    }
}

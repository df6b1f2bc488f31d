package io.wgfabric.api;

import java.util.Locale;

/** The role of a node in the fabric, and of the nodes that a token admits. */
public enum Role {
    /** A management node, which replicates the state, answers requests, and takes part in the mesh. */
    MGMT,
    /** A node that takes part in the mesh alone. */
    PEER,
    /** A node without an agent, such as a phone or a router, which reaches the others through a gateway. */
    DEVICE;

    /** Reads a role as {@link #text} writes it, or as people say it: {@code manager} is {@link #MGMT}. */
    public static Role parse(String text) {
        if (text.equals("manager")) {
            return MGMT;
        }
        for (Role role : values()) {
            if (role.text().equals(text)) {
                return role;
            }
        }
        throw new IllegalArgumentException("a role is 'peer', 'device' or 'manager'");
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}

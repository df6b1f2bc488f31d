package io.wgfabric.api.common;

/** The role of a node, or of the nodes that a join token admits. */
public enum NodeRole implements TextEnum {
    /** A manager, which replicates the state, serves the API and is part of the mesh. */
    MGMT,
    /** A peer, which runs only the agent. */
    PEER,
    /** A WireGuard client without an agent, such as a phone or router, that connects through a gateway. */
    DEVICE;

    /** Returns the name to display, which is {@code manager} for {@link #MGMT}. */
    public String label() {
        return this == MGMT ? "manager" : text();
    }

    /**
     * Parses a role name. Accepts the values of {@link #text} and {@link #label}.
     *
     * @throws IllegalArgumentException if the text is not a role
     */
    public static NodeRole parse(String text) {

        for (NodeRole role : values()) {
            if (role.text().equals(text) || role.label().equals(text)) {
                return role;
            }
        }
        throw new IllegalArgumentException("invalid role: must be 'peer', 'device' or 'manager'");
    }
}

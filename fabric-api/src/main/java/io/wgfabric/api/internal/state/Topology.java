package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;

/** The network topology, which determines which nodes have direct tunnels to each other. */
public enum Topology implements TextEnum {
    /** Full mesh: every node has a tunnel to every other node. */
    MESH,
    /** Hub and spoke: every node has a tunnel to each hub, and the hubs forward traffic between spokes. */
    HUB;

    /**
     * Parses {@code mesh} or {@code hub}.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static Topology parse(String text) {
        for (Topology topology : values()) {
            if (topology.text().equals(text)) {
                return topology;
            }
        }
        throw new IllegalArgumentException("invalid topology: must be 'mesh' or 'hub'");
    }
}

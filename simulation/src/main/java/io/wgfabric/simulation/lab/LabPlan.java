package io.wgfabric.simulation.lab;

/**
 * The settings of a lab, as the user asks for them.
 *
 * @param managers how many, one to {@link #MAX_MANAGERS}
 * @param peers how many join before the failover, two to {@link #MAX_PEERS}; one more joins after it
 * @param keep whether the lab stays after the story, until the user ends it
 */
public record LabPlan(int managers, int peers, boolean keep) {
    public static final int MAX_MANAGERS = 7;
    public static final int MAX_PEERS = 200;

    /** @throws IllegalArgumentException with one line for people */
    public LabPlan {
        if (managers < 1 || managers > MAX_MANAGERS) {
            throw new IllegalArgumentException("--managers lies between 1 and " + MAX_MANAGERS + ", not " + managers);
        }
        if (peers < 2 || peers > MAX_PEERS) {
            throw new IllegalArgumentException("--peers lies between 2 and " + MAX_PEERS + ", not " + peers);
        }
    }
}

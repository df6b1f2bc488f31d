package io.wgfabric.simulation.lab;

/**
 * The validated command-line options of {@code fabric lab}, which runs a local demo cluster.
 *
 * @param managers the number of managers, from 1 to {@link #MAX_MANAGERS}
 * @param peers the number of initial peers, from 2 to {@link #MAX_PEERS}; one more joins after the failover
 * @param keep whether the cluster keeps running after the scenarios until the user stops it
 */
record LabOptions(int managers, int peers, boolean keep) {
    public static final int MAX_MANAGERS = 7;
    public static final int MAX_PEERS = 200;

    /**
     * Validates the options.
     *
     * @throws IllegalArgumentException if a count is out of range, with a message suitable for users
     */
    LabOptions {
        if (managers < 1 || managers > MAX_MANAGERS) {
            throw new IllegalArgumentException(
                    "--managers must be between 1 and " + MAX_MANAGERS + ", got " + managers);
        }
        if (peers < 2 || peers > MAX_PEERS) {
            throw new IllegalArgumentException("--peers must be between 2 and " + MAX_PEERS + ", got " + peers);
        }
    }
}

package io.wgfabric.lab;

/** The validated command-line options of {@code fabric lab}, which runs a local demo cluster. */
record DemoClusterOptions(int managers, int peers, boolean keep) {
    public static final int MAX_MANAGERS = 7;
    public static final int MAX_PEERS = 200;

    DemoClusterOptions {
        if (managers < 1 || managers > MAX_MANAGERS) {
            throw new IllegalArgumentException(
                    "--managers must be between 1 and " + MAX_MANAGERS + ", got " + managers);
        }
        if (peers < 2 || peers > MAX_PEERS) {
            throw new IllegalArgumentException("--peers must be between 2 and " + MAX_PEERS + ", got " + peers);
        }
    }
}

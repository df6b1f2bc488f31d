package io.wgfabric.protocol.internal.relay;

/** How often a node refreshes its relay sessions. NATs and the kernel dictate these values, so they are fixed. */
public final class RelayKeepalive {
    /** The interval between a node's packets to each relay. It is below the 30 s UDP timeout of Linux and most NATs. */
    public static final long REFRESH_INTERVAL_MILLIS = 27_000;

    /**
     * A session over UDP is refreshed in every second interval at least. Linux evicts a neighbor entry that is unused for
     * 60 s, so rarer responses would each need an ARP broadcast on a large LAN.
     */
    public static final int MAX_INTERVALS_PER_REFRESH = 2;

    /** The longest time between two refreshes of a session. */
    public static final long MAX_SESSION_AGE_MILLIS = MAX_INTERVALS_PER_REFRESH * REFRESH_INTERVAL_MILLIS;

    private RelayKeepalive() {}
}

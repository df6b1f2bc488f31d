package io.wgfabric.simulation.internal.netns;

/**
 * Simulates a typical home NAT on a router of the test network, using nftables. Inbound packets are allowed only in
 * response to outbound ones (address and port-dependent filtering, RFC 4787 section 5).
 */
public final class NatRouter {
    /** The NAT mapping behavior (RFC 4787 section 4.1). */
    public enum Mapping {
        /** Endpoint-independent mapping, which uses the same external port for every destination. */
        INDEPENDENT,
        /** Endpoint-dependent mapping (symmetric NAT), which uses a different external port for each destination. */
        DEPENDENT
    }

    /**
     * The NAT ruleset. Without the filter chains, an unsolicited inbound packet would claim the port in the conntrack
     * table, and the outbound packet would be mapped to a different one.
     */
    private static final String RULES = """
            table inet lab-nat
            delete table inet lab-nat
            table inet lab-nat {
              chain out {
                type nat hook postrouting priority srcnat;
                oifname "eth0" meta nfproto ipv4 udp sport %d %s
                oifname "eth0" meta nfproto ipv4 masquerade
              }
              chain input {
                type filter hook input priority filter;
                iifname "eth0" meta nfproto ipv4 ct state new drop
              }
              chain forward {
                type filter hook forward priority filter;
                iifname "eth0" ct state new drop
              }
            }
            """;

    private final NamespaceTestHost router;
    private final int port;
    private int portOffset;

    private NatRouter(NamespaceTestHost router, int port) {
        this.router = router;
        this.port = port;
    }

    /** Enables NAT on a router. The UDP port under test initially maps to the same external port. */
    public static NatRouter enable(NamespaceTestHost router, Mapping mapping, int port) {
        NatRouter nat = new NatRouter(router, port);
        nat.applyRules(mapping);
        return nat;
    }

    private void applyRules(Mapping mapping) {
        String rule =
                mapping == Mapping.DEPENDENT ? "masquerade fully-random" : "masquerade to :" + (port + portOffset);
        router.nft(RULES.formatted(port, rule));
    }

    /** Simulates a reboot, after which the NAT has lost its connections and assigns different ports. */
    public void reboot(Mapping mapping) {
        portOffset += 1_000;
        applyRules(mapping);
        forgetConnections();
    }

    /** Drops all NAT mappings, as if they had timed out. */
    public void forgetConnections() {
        // Masquerading flushes the conntrack entries of an interface that goes down.
        router.disconnect();
        router.reconnect();
    }
}

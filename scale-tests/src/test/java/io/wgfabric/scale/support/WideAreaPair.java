package io.wgfabric.scale.support;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.dataplane.TcpStallMonitor;
import io.wgfabric.scale.policy.FlowDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.DelayLine;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.List;

/** Two nodes on links with delay, and the assertions that hold for every WireGuard backend. */
public final class WideAreaPair {
    /** The one-way delay of each node's uplink. */
    public static final Duration UPLINK_DELAY = Duration.ofMillis(22);

    /** A path that has returned must be in use again within this time. */
    public static final Duration RETURN_DEADLINE = Duration.ofSeconds(30);

    /** Drops the WireGuard messages of a range of types, as deep packet inspection does. */
    public static final String DROP_WIREGUARD =
            "table inet lab-dpi { chain c { type filter hook forward priority 0; meta l4proto udp @th,64,8 %s @th,72,24 0 drop; }; }";

    /** Three times the overlay's MTU. */
    private static final int LARGE_BYTES = 4_260;

    private final NamespaceNetwork network;
    private final NodeDriver a;
    private final NodeDriver b;

    public WideAreaPair(NamespaceNetwork network, NodeDriver a, NodeDriver b) {
        this.network = network;
        this.a = a;
        this.b = b;
    }

    /** Asserts that TCP and UDP carry more than fits into a packet, in both directions and IP families. */
    public void assertLargePacketsPass() {
        assertLargePacketsPass(a.v4(), b.host(), b.v4());
        assertLargePacketsPass(a.v6(), b.host(), b.v6());
        try (var stream = new TcpStallMonitor(b.host(), a.host(), a.v4(), LARGE_BYTES)) {
            stream.awaitDelivery();
        }
    }

    /** The same for one destination, with TCP only from the first node. */
    public void assertLargePacketsPass(Address from, NamespaceTestHost server, Address to) {
        try (var stream = new TcpStallMonitor(a.host(), server, to, LARGE_BYTES)) {
            stream.awaitDelivery();
        }
        FlowDriver flows = new FlowDriver();
        List<FlowDriver.Flow> datagrams = List.of(flows.open(a.host(), from, server, to, "udp/7000", LARGE_BYTES));
        flows.request(datagrams);
        flows.push(datagrams);
        flows.closeAll();
    }

    /** Returns whether any of the next 20 data messages between the two nodes takes their uplinks. Requires traffic. */
    public boolean usesUplinks() {
        String counter =
                "table inet %1$s; delete table inet %1$s; table inet %1$s { chain c { type filter hook %2$s priority 0; %3$s meta l4proto udp @th,64,32 0x04000000 @th,128,64 != 0xffffffffffffffff counter; }; }";
        network.backbone()
                .nft(counter.formatted(
                        "lab-uplink", "forward", "ip daddr { %s, %s }".formatted(a.address(), b.address())));
        a.host().nft(counter.formatted("lab-data", "input", ""));
        Await.until("traffic", () -> a.host().countedPackets("lab-data") >= 20);
        return network.backbone().countedPackets("lab-uplink") > 0;
    }

    /** Ends the outage of a LAN, and returns how long the pair's traffic takes to leave the uplinks. */
    public Duration restore(DelayLine lan) {
        var unused = lan.setMtu(DelayLine.FULL_MTU);
        return Await.until("the pair to use its LAN", RETURN_DEADLINE, () -> !usesUplinks());
    }
}

package io.wgfabric.scale.dataplane;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.probe.ProbeClient;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;

/** Measures TCP stalls between two nodes by running a {@link TcpStallProbe} on each. Not thread-safe. */
public final class TcpStallMonitor implements AutoCloseable {
    private final ProbeClient receiver;
    private final ProbeClient sender;

    /** Opens a connection that carries a chunk every 5 ms. A host can receive only one at a time. */
    public TcpStallMonitor(NamespaceTestHost from, NamespaceTestHost to, Address address, int chunkBytes) {
        receiver = new ProbeClient(to, TcpStallProbe.class);
        sender = new ProbeClient(from, TcpStallProbe.class);
        receiver.call("listen", chunkBytes);
        sender.call("send", address, chunkBytes);
    }

    /** Opens a connection whose chunks fit into one packet. */
    public static TcpStallMonitor between(NodeDriver from, NodeDriver to) {
        return new TcpStallMonitor(from.host(), to.host(), to.v4(), 1_000);
    }

    /** Waits for more data, which shows that the connection is intact. */
    public void awaitDelivery() {
        String before = receiver.call("chunks");
        Await.until(
                "the TCP stream to deliver data", () -> !receiver.call("chunks").equals(before));
    }

    /** Discards the stalls observed so far. */
    void reset() {
        var unused = maxStallMillis();
    }

    /** Returns the longest stall since the previous call. */
    double maxStallMillis() {
        return Double.parseDouble(receiver.call("stall"));
    }

    @Override
    public void close() {
        sender.close();
        receiver.close();
    }
}

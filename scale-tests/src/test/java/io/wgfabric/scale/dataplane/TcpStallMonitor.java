package io.wgfabric.scale.dataplane;

import io.wgfabric.scale.probe.ProbeClient;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;

/** Measures TCP stalls between two nodes by running a {@link TcpStallProbe} on each. Not thread-safe. */
public final class TcpStallMonitor implements AutoCloseable {
    private final ProbeClient receiver;
    private final ProbeClient sender;

    private TcpStallMonitor(NodeDriver from, NodeDriver to) {
        receiver = new ProbeClient(to.host(), TcpStallProbe.class);
        sender = new ProbeClient(from.host(), TcpStallProbe.class);
        receiver.call("listen");
        sender.call("send", to.v4());
    }

    /** Opens a connection. A node can receive only one at a time. */
    public static TcpStallMonitor between(NodeDriver from, NodeDriver to) {
        return new TcpStallMonitor(from, to);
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

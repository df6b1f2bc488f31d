package io.wgfabric.peer.internal.proxy;

import io.wgfabric.api.net.Prefix;
import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/** Forwards a UDP port. Each sender gets its own socket to the target, so that replies find their way back. Thread-safe. */
final class UdpForwarder implements Closeable {
    private final DatagramSocket listener;
    private final SocketProvider senders;
    private final SocketProvider network;
    private final InetSocketAddress target;
    private final IntSupplier maxFlows;

    /** By sender, with the least recently active first. */
    private final Map<SocketAddress, Flow> flows = new LinkedHashMap<>(16, 0.75f, true);

    private record Flow(Prefix owner, DatagramSocket socket, InetSocketAddress destination, AtomicBoolean hasSent) {}

    UdpForwarder(
            DatagramSocket listener,
            SocketProvider senders,
            SocketProvider network,
            InetSocketAddress target,
            IntSupplier maxFlows) {
        this.listener = listener;
        this.senders = senders;
        this.network = network;
        this.target = target;
        this.maxFlows = maxFlows;
    }

    void run() throws IOException {
        DatagramHandler.receiveAll(listener, packet -> {
            Flow flow = flowOf((InetSocketAddress) packet.getSocketAddress());
            flow.hasSent().set(true);
            packet.setSocketAddress(flow.destination());
            flow.socket().send(packet);
        });
    }

    private synchronized Flow flowOf(InetSocketAddress sender) throws IOException {
        if (listener.isClosed()) {
            throw new SocketException("Socket closed");
        }
        Flow existing = flows.get(sender);
        if (existing != null) {
            return existing;
        }
        InetSocketAddress destination = resolveTarget();
        if (flows.size() >= maxFlows.getAsInt()) {
            evict();
        }
        var flow = new Flow(
                senders.ownerOf(sender.getAddress()),
                network.newDatagramSocket(new InetSocketAddress(0)),
                destination,
                new AtomicBoolean());
        try {

            flow.socket().setSoTimeout(ProxyLimits.UDP_IDLE_TIMEOUT_MILLIS);
            SocketTask.start(() -> forwardReplies(sender, flow));
        } catch (IOException e) {
            flow.socket().close();
            throw e;
        }
        flows.put(sender, flow);
        return flow;
    }

    /** Ends the least recently active flow of the owner that has the most, so that a flood displaces only its own flows. */
    private void evict() {
        Map<Prefix, Long> counts =
                flows.values().stream().collect(Collectors.groupingBy(Flow::owner, Collectors.counting()));
        Long most = Collections.max(counts.values());
        flows.entrySet().stream()
                .filter(entry -> most.equals(counts.get(entry.getValue().owner())))
                .findFirst()
                .ifPresent(entry -> remove(entry.getKey(), entry.getValue()));
    }

    private InetSocketAddress resolveTarget() throws UnknownHostException {
        return new InetSocketAddress(network.resolve(target.getHostString()).get(0), target.getPort());
    }

    /** A flow without replies lasts while its sender is active and the target keeps its address. */
    private void forwardReplies(SocketAddress sender, Flow flow) throws IOException {
        try {
            do {
                forwardUntilSilent(sender, flow);
            } while (flow.hasSent().getAndSet(false) && resolveTarget().equals(flow.destination()));
        } finally {
            remove(sender, flow);
        }
    }

    private void forwardUntilSilent(SocketAddress sender, Flow flow) throws IOException {
        try {
            DatagramHandler.receiveAll(flow.socket(), packet -> {
                // The socket is not connected, because the JDK would then drop empty datagrams.
                if (packet.getSocketAddress().equals(flow.destination())) {
                    packet.setSocketAddress(sender);
                    listener.send(packet);
                }
            });
        } catch (SocketTimeoutException e) {
            // The caller decides whether the flow has expired.
        }
    }

    private synchronized void remove(SocketAddress sender, Flow flow) {
        flows.remove(sender, flow);
        flow.socket().close();
    }

    @Override
    public synchronized void close() {
        listener.close();
        Map.copyOf(flows).forEach(this::remove);
    }
}

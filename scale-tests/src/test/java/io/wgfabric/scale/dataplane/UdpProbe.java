package io.wgfabric.scale.dataplane;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.probe.Probe;
import io.wgfabric.scale.probe.ProbeSockets;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends numbered UDP datagrams to each peer at a steady rate and tracks the datagrams that it receives. One probe runs
 * in each node's network namespace. Datagrams are not echoed, so every loss can be attributed to a direction.
 *
 * <p>The commands are {@code configure INDEX INTERVAL_MILLIS PEER_INDEX=ADDRESS...}, {@code go}, {@code stop} and {@code
 * report}. Each returns the {@link ProbeStats}.
 */
public final class UdpProbe extends Probe {
    static final int PORT = 9_999;

    private static final int DATAGRAM_BYTES = 200;
    private static final int RECEIVE_BUFFER_BYTES = 4 << 20;

    private int nodeIndex;
    private long intervalNanos;
    private final DatagramSocket socket;
    private final TreeMap<Integer, SocketAddress> peers = new TreeMap<>();
    private final TreeMap<Integer, DatagramLossTracker> trackers = new TreeMap<>();
    private final TreeMap<Integer, Long> sent = new TreeMap<>();
    private volatile boolean sending;
    private long maxPauseNanos;
    private @Nullable Thread sender;

    public UdpProbe(ProbeSockets sockets) throws IOException {
        super(sockets);
        socket = own(sockets.datagramSocket(new InetSocketAddress(PORT)));
        socket.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
    }

    /** The datagrams that one node has sent to and received from each peer so far. */
    record ProbeStats(List<SendCount> sent, List<UdpReceiveStats> heard, double longestPauseMillis) {}

    /** The number of datagrams sent to one peer, including those that the kernel rejected. */
    record SendCount(int to, long count) {}

    @Override
    protected String execute(String[] words) {
        switch (words[0]) {
            case "configure" -> configure(words);
            case "go" -> {
                sending = true;
                sender = start(this::sendLoop);
            }
            case "stop" -> {
                sending = false;
                join(Objects.requireNonNull(sender));
            }
            case "report" -> {}
            default -> throw new IllegalArgumentException("unknown command: " + words[0]);
        }
        return Json.mapper().writeValueAsString(stats());
    }

    private void configure(String[] words) {
        nodeIndex = Integer.parseInt(words[1]);
        intervalNanos = TimeUnit.MILLISECONDS.toNanos(Long.parseLong(words[2]));
        for (String peer : List.of(words).subList(3, words.length)) {
            String[] parts = peer.split("=", 2);
            addPeer(Integer.parseInt(parts[0]), parts[1]);
        }
        start(this::receiveLoop);
    }

    private void addPeer(int peer, String address) {
        peers.put(peer, new InetSocketAddress(address, PORT));
        trackers.put(peer, new DatagramLossTracker(peer));
        sent.put(peer, 0L);
    }

    /** Sends one datagram to each peer per interval. Missed intervals are skipped to avoid bursts. */
    private void sendLoop() {
        ByteBuffer datagram = ByteBuffer.allocate(DATAGRAM_BYTES);
        long nextTickNanos = System.nanoTime();
        long lastTickNanos = nextTickNanos;
        for (long sequence = 0; sending && !socket.isClosed(); sequence++) {
            LockSupport.parkNanos(nextTickNanos - System.nanoTime());
            long now = System.nanoTime();
            for (var peer : peers.entrySet()) {
                datagram.clear();
                datagram.putLong(sequence).putLong(System.nanoTime()).putInt(nodeIndex);
                send(datagram.array(), peer.getValue());
            }
            synchronized (this) {
                sent.replaceAll((peer, count) -> count + 1);
                maxPauseNanos = Math.max(maxPauseNanos, now - lastTickNanos);
            }
            lastTickNanos = now;
            nextTickNanos = Math.max(nextTickNanos + intervalNanos, now);
        }
    }

    /** Sends a datagram. A failed send counts as lost, as it would for an application. */
    private void send(byte[] datagram, SocketAddress peer) {
        try {
            socket.send(new DatagramPacket(datagram, DATAGRAM_BYTES, peer));
        } catch (IOException e) {
            System.err.println(peer + ": " + e.getMessage());
        }
    }

    private void receiveLoop() throws IOException {
        byte[] buffer = new byte[2 * DATAGRAM_BYTES];
        while (true) {
            var packet = new DatagramPacket(buffer, buffer.length);
            socket.receive(packet);
            ByteBuffer datagram = ByteBuffer.wrap(buffer, 0, packet.getLength());
            if (datagram.remaining() == DATAGRAM_BYTES) {
                long sequence = datagram.getLong();
                long sentNanos = datagram.getLong();
                DatagramLossTracker tracker = trackers.get(datagram.getInt());
                if (tracker != null) {
                    tracker.add(sequence, sentNanos, System.nanoTime());
                }
            }
        }
    }

    private ProbeStats stats() {
        List<UdpReceiveStats> receiveStats = new ArrayList<>();
        trackers.values().forEach(tracker -> receiveStats.add(tracker.stats()));
        List<SendCount> counts = new ArrayList<>();
        double maxPauseMillis;
        synchronized (this) {
            sent.forEach((peer, count) -> counts.add(new SendCount(peer, count)));
            maxPauseMillis = maxPauseNanos / 1e6;
        }
        return new ProbeStats(counts, receiveStats, maxPauseMillis);
    }
}

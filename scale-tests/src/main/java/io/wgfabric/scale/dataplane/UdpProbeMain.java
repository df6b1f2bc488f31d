package io.wgfabric.scale.dataplane;

import io.wgfabric.core.codec.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends numbered UDP datagrams to each peer at a steady rate and tracks the datagrams that it receives. One probe runs
 * in each node's network namespace. Datagrams are not echoed, so every loss can be attributed to a direction.
 *
 * <p>Reads one command per line ({@code go}, {@code stop} or {@code report}) and replies to each with a
 * {@link ProbeStats} on one line. Exits when standard input is closed.
 */
final class UdpProbeMain {
    static final int PORT = 9_999;

    private static final int DATAGRAM_BYTES = 200;
    private static final int RECEIVE_BUFFER_BYTES = 4 << 20;

    private final int nodeIndex;
    private final long intervalNanos;
    private final DatagramChannel channel;
    private final TreeMap<Integer, SocketAddress> peers = new TreeMap<>();
    private final TreeMap<Integer, DatagramLossTracker> trackers = new TreeMap<>();
    private final TreeMap<Integer, Long> sent = new TreeMap<>();
    private volatile boolean sending;
    private long maxPauseNanos;

    private UdpProbeMain(int nodeIndex, long intervalNanos, DatagramChannel channel) {
        this.nodeIndex = nodeIndex;
        this.intervalNanos = intervalNanos;
        this.channel = channel;
    }

    /** The datagrams that one node has sent to and received from each peer so far. */
    record ProbeStats(List<SendCount> sent, List<UdpReceiveStats> heard, double longestPauseMillis) {}

    /** The number of datagrams sent to one peer, including those that the kernel rejected. */
    record SendCount(int to, long count) {}

    /** Runs the probe. Arguments: this node's index, the send interval in ms, and {@code INDEX=ADDRESS} per peer. */
    public static void main(String[] arguments) throws IOException {
        try (DatagramChannel channel = DatagramChannel.open()) {
            channel.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
            channel.bind(new InetSocketAddress(PORT));
            long intervalNanos = TimeUnit.MILLISECONDS.toNanos(Long.parseLong(arguments[1]));
            UdpProbeMain probe = new UdpProbeMain(Integer.parseInt(arguments[0]), intervalNanos, channel);
            for (String peer : List.of(arguments).subList(2, arguments.length)) {
                String[] parts = peer.split("=", 2);
                probe.addPeer(Integer.parseInt(parts[0]), parts[1]);
            }
            probe.runCommandLoop(new PrintStream(System.out, true, StandardCharsets.UTF_8));
        }
        Runtime.getRuntime().halt(0);
    }

    private void addPeer(int peer, String address) {
        peers.put(peer, new InetSocketAddress(address, PORT));
        trackers.put(peer, new DatagramLossTracker(peer));
        sent.put(peer, 0L);
    }

    private void runCommandLoop(PrintStream out) throws IOException {
        startDaemon(this::receiveLoop, "receive");
        Thread senderThread = null;
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        printStats(out);
        for (String command = in.readLine(); command != null; command = in.readLine()) {
            if (command.equals("go")) {
                sending = true;
                senderThread = startDaemon(this::sendLoop, "send");
            } else if (command.equals("stop")) {
                sending = false;
                join(senderThread);
            }
            printStats(out);
        }
    }

    private static Thread startDaemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private static void join(@Nullable Thread thread) {
        try {
            if (thread != null) {
                thread.join(TimeUnit.SECONDS.toMillis(5));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends one datagram to each peer per interval. Missed intervals are skipped to avoid bursts. */
    private void sendLoop() {
        ByteBuffer datagram = ByteBuffer.allocateDirect(DATAGRAM_BYTES);
        long nextTickNanos = System.nanoTime();
        long lastTickNanos = nextTickNanos;
        for (long sequence = 0; sending; sequence++) {
            LockSupport.parkNanos(nextTickNanos - System.nanoTime());
            long now = System.nanoTime();
            for (var peer : peers.entrySet()) {
                datagram.clear();
                datagram.putLong(sequence).putLong(System.nanoTime()).putInt(nodeIndex);
                datagram.clear();
                send(datagram, peer.getValue());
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
    private void send(ByteBuffer datagram, SocketAddress peer) {
        try {
            channel.send(datagram, peer);
        } catch (IOException e) {
            System.err.println(peer + ": " + e.getMessage());
        }
    }

    private void receiveLoop() {
        ByteBuffer datagram = ByteBuffer.allocateDirect(2 * DATAGRAM_BYTES);
        while (true) {
            datagram.clear();
            try {
                channel.receive(datagram);
            } catch (IOException e) {
                System.err.println("cannot receive datagrams: " + e.getMessage());
                return;
            }
            datagram.flip();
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

    private void printStats(PrintStream out) {
        List<UdpReceiveStats> receiveStats = new ArrayList<>();
        trackers.values().forEach(tracker -> receiveStats.add(tracker.stats()));
        List<SendCount> counts = new ArrayList<>();
        double maxPauseMillis;
        synchronized (this) {
            sent.forEach((peer, count) -> counts.add(new SendCount(peer, count)));
            maxPauseMillis = maxPauseNanos / 1e6;
        }
        out.println(Json.mapper().writeValueAsString(new ProbeStats(counts, receiveStats, maxPauseMillis)));
    }
}

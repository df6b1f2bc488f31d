package io.wgfabric.agent.paths;

import io.wgfabric.api.Address;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.netmap.Netmap;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends echo requests over the overlay, to notice that a path has died: WireGuard itself reports it only after minutes.
 * Where raw sockets are not allowed, Java asks TCP's echo port, and a refusal counts as an answer too. Thread-safe;
 * {@link #ask} never blocks.
 */
public final class Echoes implements AutoCloseable {
    /** The pause between two requests to a node that is watched. */
    static final Duration EVERY = Duration.ofMillis(2_500);

    /** The time in which a node has to answer. */
    static final Duration LIMIT = Duration.ofSeconds(2);

    /** The shorter time for the first two answers of a node that is doubted; each next one has twice as long. */
    static final Duration FIRST_LIMIT = Duration.ofMillis(400);

    /** The limit of that time on slow lines: a longer round trip comes from a busy moment, and not from the line. */
    private static final Duration LONG_LINE = Duration.ofMillis(800);

    /**
     * The requests to a node that did not answer at once.
     *
     * @param nanos when it was asked last
     */
    private record Doubt(long nanos, int times) {}

    /** The number of threads: as many nodes can be silent at once without delaying the others. */
    private static final int THREADS = 8;

    /** The number of requests that wait for a thread; if there are more nodes, they are asked less often. */
    private static final int QUEUE = 64;

    private final Map<NodeId, Echo> found = new ConcurrentHashMap<>();
    private final Map<NodeId, Doubt> doubts = new ConcurrentHashMap<>();
    private final Set<NodeId> underWay = ConcurrentHashMap.newKeySet();
    private final ThreadPoolExecutor threads =
            new ThreadPoolExecutor(THREADS, THREADS, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(QUEUE), task -> {
                Thread thread = new Thread(task, "fabric-echo");
                thread.setDaemon(true);
                return thread;
            });

    private long lastNanos = System.nanoTime() - EVERY.toNanos();

    /** Starts no threads until a node is asked. */
    public Echoes() {
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns the last result for a node. */
    public Echo of(NodeId node) {
        return found.getOrDefault(node, Echo.NONE);
    }

    /**
     * Asks nodes, and forgets those that are no members.
     *
     * @param watched the nodes that are asked if it is time again
     * @param doubted the nodes that are asked at once, and have to answer soon
     */
    public synchronized void ask(Netmap netmap, Set<NodeId> watched, Set<NodeId> doubted) {
        long now = System.nanoTime();
        for (NodeId node : doubted) {
            Doubt before = doubts.get(node);
            // Requests that were lost in an earlier doubt say nothing about this one.
            int times = before == null || now - before.nanos() > EVERY.toNanos() ? 0 : before.times();
            if (ask(netmap, node, limit(times, of(node).roundTrip()))) {
                doubts.put(node, new Doubt(now, times + 1));
            }
        }
        if (now - lastNanos < EVERY.toNanos()) {
            return;
        }
        lastNanos = now;
        found.keySet().removeIf(node -> netmap.member(node).isEmpty());
        doubts.keySet().removeIf(node -> netmap.member(node).isEmpty());
        watched.forEach(node -> ask(netmap, node, LIMIT));
    }

    /**
     * Returns the time in which a doubted node has to answer. Long lines get the time that they need.
     *
     * @param times how often it was asked in the same doubt
     * @param known the last round trip; null if none is known
     */
    static Duration limit(int times, @Nullable Duration known) {
        Duration line = known == null ? Duration.ZERO : known.multipliedBy(3);
        Duration first =
                line.compareTo(FIRST_LIMIT) < 0 ? FIRST_LIMIT : line.compareTo(LONG_LINE) > 0 ? LONG_LINE : line;
        Duration next = first.multipliedBy(1L << Math.max(0, Math.min(times, 4) - 1));
        return next.compareTo(LIMIT) < 0 ? next : LIMIT;
    }

    /** Sends a request to a node, unless one is under way; returns whether it did. */
    private boolean ask(Netmap netmap, NodeId node, Duration limit) {
        Address address = netmap.member(node)
                .flatMap(member -> member.addresses().stream().findFirst())
                .orElse(null);
        if (address == null || !underWay.add(node)) {
            return false;
        }
        start(node, address, limit);
        return true;
    }

    private void start(NodeId node, Address address, Duration limit) {
        try {
            threads.execute(() -> {
                try {
                    found.put(node, new Echo(0, roundTrip(address.toInetAddress(), limit)));
                } catch (IOException e) {
                    found.merge(
                            node, new Echo(1, null), (before, lost) -> new Echo(before.lost() + 1, before.roundTrip()));
                } finally {
                    underWay.remove(node);
                }
            });
        } catch (RejectedExecutionException e) {
            underWay.remove(node);
        }
    }

    /**
     * Blocks until one echo request is answered.
     *
     * @throws IOException if none came within 2 s, or the network refuses
     */
    public static Duration roundTrip(InetAddress address) throws IOException {
        return roundTrip(address, LIMIT);
    }

    private static Duration roundTrip(InetAddress address, Duration limit) throws IOException {
        long start = System.nanoTime();
        if (!address.isReachable((int) limit.toMillis())) {
            throw new IOException("no answer");
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}

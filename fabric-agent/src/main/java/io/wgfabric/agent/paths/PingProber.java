package io.wgfabric.agent.paths;

import static io.wgfabric.agent.paths.PeerPathEvaluation.max;
import static io.wgfabric.agent.paths.PeerPathEvaluation.min;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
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
 * Pings peers through their tunnels to detect broken connectivity. WireGuard itself takes minutes to report it. Without
 * raw socket permission, the JDK connects to the TCP echo port instead and treats a refused connection as a reply.
 * Thread-safe; {@link #probe} never blocks.
 */
public final class PingProber implements AutoCloseable {
    static final Duration PROBE_INTERVAL = Duration.ofMillis(2_500);

    static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The minimum ping timeout for an unresponsive node. */
    static final Duration MIN_SUSPECT_TIMEOUT = Duration.ofMillis(400);

    private static final Duration MAX_INITIAL_TIMEOUT = Duration.ofMillis(800);

    /** The number of pings sent to an unexpectedly silent node, and the time of the last one. */
    private record SilentPeerPings(long nanos, int attempts) {}

    /** The number of ping threads. Further pings are delayed while all threads wait for replies. */
    private static final int THREADS = 8;

    /** The maximum number of queued pings. With more nodes than this, each is pinged less often. */
    private static final int QUEUE_CAPACITY = 64;

    private final Map<NodeId, PingResult> results = new ConcurrentHashMap<>();
    private final Map<NodeId, SilentPeerPings> suspects = new ConcurrentHashMap<>();
    private final Set<NodeId> inFlight = ConcurrentHashMap.newKeySet();
    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            THREADS, THREADS, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(QUEUE_CAPACITY), task -> {
                Thread thread = new Thread(task, "fabric-ping");
                thread.setDaemon(true);
                return thread;
            });

    private long lastProbeNanos = System.nanoTime() - PROBE_INTERVAL.toNanos();

    public PingProber() {
        executor.allowCoreThreadTimeOut(true);
    }

    public PingResult result(NodeId node) {
        return results.getOrDefault(node, PingResult.NONE);
    }

    /**
     * Pings the given nodes. Also forgets nodes that have left the netmap.
     *
     * @param monitored the nodes to ping if the probe interval has elapsed
     * @param suspected the nodes to ping immediately, with a short timeout
     */
    public synchronized void probe(Netmap netmap, Set<NodeId> monitored, Set<NodeId> suspected) {
        long now = System.nanoTime();
        for (NodeId node : suspected) {
            SilentPeerPings previous = suspects.get(node);
            // Do not count pings from an earlier period of suspicion.
            int attempts =
                    previous == null || now - previous.nanos() > PROBE_INTERVAL.toNanos() ? 0 : previous.attempts();
            if (probe(netmap, node, suspectTimeout(attempts, result(node).roundTrip()))) {
                suspects.put(node, new SilentPeerPings(now, attempts + 1));
            }
        }
        if (now - lastProbeNanos < PROBE_INTERVAL.toNanos()) {
            return;
        }
        lastProbeNanos = now;
        results.keySet().removeIf(node -> netmap.member(node).isEmpty());
        suspects.keySet().removeIf(node -> netmap.member(node).isEmpty());
        monitored.forEach(node -> probe(netmap, node, TIMEOUT));
    }

    /**
     * Returns the ping timeout for a node that has stopped responding. The timeout grows with the node's latency and
     * the number of lost pings.
     */
    static Duration suspectTimeout(int attempts, @Nullable Duration lastRoundTrip) {
        Duration scaled = lastRoundTrip == null ? Duration.ZERO : lastRoundTrip.multipliedBy(3);
        Duration initial = min(max(scaled, MIN_SUSPECT_TIMEOUT), MAX_INITIAL_TIMEOUT);
        return min(initial.multipliedBy(1L << Math.max(0, Math.min(attempts, 4) - 1)), TIMEOUT);
    }

    /** Pings a node. Returns false without pinging if the node has no address or a ping is in flight. */
    private boolean probe(Netmap netmap, NodeId node, Duration timeout) {
        Address address = netmap.member(node)
                .flatMap(member -> member.addresses().stream().findFirst())
                .orElse(null);
        if (address == null || !inFlight.add(node)) {
            return false;
        }
        start(node, address, timeout);
        return true;
    }

    private void start(NodeId node, Address address, Duration timeout) {
        try {
            executor.execute(() -> {
                try {
                    results.put(node, new PingResult(0, ping(address.toInetAddress(), timeout)));
                } catch (IOException e) {
                    results.merge(
                            node,
                            new PingResult(1, null),
                            (last, lost) -> new PingResult(last.lost() + 1, last.roundTrip()));
                } finally {
                    inFlight.remove(node);
                }
            });
        } catch (RejectedExecutionException e) {
            inFlight.remove(node);
        }
    }

    /** Sends one ping and returns the round-trip time, or throws if there is no reply within 2 s. */
    public static Duration ping(InetAddress address) throws IOException {
        return ping(address, TIMEOUT);
    }

    private static Duration ping(InetAddress address, Duration timeout) throws IOException {
        long start = System.nanoTime();
        if (!address.isReachable((int) timeout.toMillis())) {
            throw new IOException("ping timed out");
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}

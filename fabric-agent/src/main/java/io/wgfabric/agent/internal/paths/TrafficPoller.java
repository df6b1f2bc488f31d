package io.wgfabric.agent.internal.paths;

import io.wgfabric.agent.internal.wireguard.InterfaceCounters;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Polls the main interface on behalf of a busy node; see {@link ConnectionLoad}. The interface's packet
 * counters are cheap to read, so the counters of the peers are read only if those have changed. Confined to the reconcile
 * thread.
 */
final class TrafficPoller {
    static final Duration INTERVAL = Duration.ofSeconds(1);

    private long polledAt = PathState.NEVER;
    private Optional<InterfaceCounters> sampled = Optional.empty();

    /** Returns the time until the next poll, or empty if the connections need none. */
    Optional<Duration> nextDelay(PeerConnectionManager connections) {
        return connections.isBusy()
                ? Optional.of(Duration.ofMillis(Math.max(0, polledAt + INTERVAL.toMillis() - UdpEventLoop.nowMillis())))
                : Optional.empty();
    }

    /** Polls if that is due. Fails like {@link WireGuardBackend#read()}. */
    void poll(WireGuardBackend tunnel, PeerConnectionManager connections) {
        if (nextDelay(connections).filter(Duration::isZero).isEmpty()) {
            return;
        }
        polledAt = UdpEventLoop.nowMillis();
        Optional<InterfaceCounters> current = tunnel.counters();
        boolean mayDiffer = current.isEmpty() || !current.equals(sampled);
        connections.onTrafficSample(mayDiffer ? tunnel.traffic() : Map.of());
        sampled = current;
    }
}

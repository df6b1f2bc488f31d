package io.wgfabric.agent.internal;

import io.wgfabric.agent.internal.firewall.DropReason;
import io.wgfabric.agent.internal.heartbeat.ReconcileStatus;
import io.wgfabric.agent.internal.heartbeat.StatusReporter;
import io.wgfabric.agent.internal.metrics.NodeMetrics;
import io.wgfabric.agent.internal.metrics.PeerStats;
import io.wgfabric.agent.internal.metrics.TrafficCounter;
import io.wgfabric.agent.internal.netmap.Exclusion;
import io.wgfabric.agent.internal.netmap.NetmapReceiver;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import java.io.IOException;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Collects the node's Prometheus metrics from the agent's existing state. Not thread-safe. */
final class AgentMetricsCollector {
    private final LocalNodeStore store;
    private final String backend;
    private final NetmapReceiver receiver;
    private final StatusReporter reporter;
    private final Supplier<WireGuardKeys> keys;
    private final Supplier<@Nullable ObservedWireGuardState> interfaces;
    private final Supplier<Map<DropReason, Long>> drops;
    private final TrafficCounter traffic = new TrafficCounter();
    private PublicKey mainKey;
    private long rotations;

    AgentMetricsCollector(
            LocalNodeStore store,
            String backend,
            NetmapReceiver receiver,
            StatusReporter reporter,
            Supplier<WireGuardKeys> keys,
            Supplier<@Nullable ObservedWireGuardState> interfaces,
            Supplier<Map<DropReason, Long>> drops) {
        this.store = store;
        this.backend = backend;
        this.receiver = receiver;
        this.reporter = reporter;
        this.keys = keys;
        this.interfaces = interfaces;
        this.drops = drops;
        mainKey = keys.get().main().publicKey();
    }

    NodeMetrics collect() throws IOException {
        ReconcileStatus status = reporter.statusAsOfNow();
        Exclusion exclusion = receiver.exclusion();
        ObservedWireGuardState actual = interfaces.get();
        return new NodeMetrics(
                BuildVersion.text(),
                backend,
                exclusion != null && !exclusion.expired(),
                exclusion != null ? PeerStats.NONE : status.stats(),
                actual == null ? TrafficCounter.ByteTotals.NONE : traffic.update(actual),
                status.applied(),
                store.netmapFile().modifiedAt().orElse(null),
                reporter.lastContact(),
                store.identityStore().certificate().getNotAfter().toInstant(),
                receiver.rejectedCount(),
                countRotations(),
                receiver.streamCount(),
                drops.get(),
                status.observedAt());
    }

    /**
     * Returns the number of WireGuard key rotations seen so far. Each change of the main interface's key counts as one.
     * None is missed, as each outlasts the collection interval.
     */
    private long countRotations() {
        PublicKey current = keys.get().main().publicKey();
        if (!current.equals(mainKey)) {
            mainKey = current;
            rotations++;
        }
        return rotations;
    }
}

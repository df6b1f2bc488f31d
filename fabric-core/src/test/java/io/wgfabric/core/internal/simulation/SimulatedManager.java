package io.wgfabric.core.internal.simulation;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.cluster.ClusterCommands.BootstrapCluster;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.presence.ClusterClock;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.simulation.SimulatedCluster.LogEntry;
import io.wgfabric.core.internal.state.ApplyResult;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A manager: a replica that follows the log at its own pace, a snapshot on disk and a clock. It must handle
 * commands as {@code FabricStateReplica} does, which cannot run here because it has its own threads and timers.
 */
final class SimulatedManager {
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Snapshot(int index, byte[] state) {}

    private static final Snapshot EMPTY_SNAPSHOT = new Snapshot(0, StateCodec.encode(FabricState.empty()));

    private final String id;
    private final SimulatedCluster cluster;
    private Duration clockSkew = Duration.ZERO;
    private Snapshot snapshot = EMPTY_SNAPSHOT;

    // A restart loses these fields.
    private ClusterClock clock;
    private FabricState state = FabricState.empty();
    private int appliedIndex;
    private @Nullable Netmap published;

    SimulatedManager(String id, SimulatedCluster cluster) {
        this.id = id;
        this.cluster = cluster;
        clock = newClock();
    }

    String id() {
        return id;
    }

    FabricState state() {
        return state;
    }

    /** Timestamps a command and sends it to the log. The network may lose or duplicate the command and the response. */
    void propose(Actor actor, RequestId request, Command command, Consumer<byte[]> client) {
        Instant fallback = command instanceof BootstrapCluster ? clock.instant() : CommandEnvelope.UNKNOWN_TIME;
        Instant time = clock.clusterTime().orElse(fallback).truncatedTo(ChronoUnit.MILLIS);
        CommandEnvelope envelope = new CommandEnvelope(time, clock.uptime(), id, actor, request, command);
        cluster.network.send(() -> cluster.commit(CommandCodec.encode(envelope), id, client));
    }

    /** Applies the next committed entries, at most {@code limit}. */
    void apply(int limit) {
        for (int i = 0; i < limit && appliedIndex < cluster.commitIndex(); i++) {
            LogEntry entry = cluster.entryAt(++appliedIndex);
            ApplyResult result = entry.applyTo(state);
            cluster.checker.checkApplied(id, appliedIndex, result);
            setState(result.state());
            if (entry.proposer().equals(id)) {
                byte[] response = StateCodec.encode(result.outcome());
                cluster.network.send(() -> entry.client().accept(response));
            }
        }
    }

    private void setState(FabricState newState) {
        state = newState;
        clock.advanceUptime(newState.uptime());
    }

    void takeSnapshot() {
        snapshot = new Snapshot(appliedIndex, StateCodec.encode(state));
    }

    /** Installs another manager's snapshot if it is ahead of this replica. The skipped commands get no response. */
    void installSnapshotFrom(SimulatedManager other) {
        if (other.snapshot.index() > appliedIndex) {
            snapshot = other.snapshot;
            restoreSnapshot();
        }
    }

    /** Restarts from the snapshot on disk. The replica is outdated until it has applied the later entries again. */
    void restart() {
        clock = newClock();
        published = null;
        restoreSnapshot();
    }

    void restartWithEmptyDisk() {
        snapshot = EMPTY_SNAPSHOT;
        restart();
    }

    private void restoreSnapshot() {
        appliedIndex = snapshot.index();
        setState(StateCodec.decodeState(snapshot.state()));
        cluster.checker.checkRestored(id, appliedIndex, state);
    }

    /**
     * Returns the netmap for an agent that has the given version, or null before bootstrap. As in {@code
     * NetmapPublisher}, unchanged content keeps its revision unless the agent already has a later one.
     */
    @Nullable Netmap publishNetmap(StateVersion agentVersion) {
        Netmap current = Netmap.of(new ReplicatedStateView(state)).orElse(null);
        if (published == null
                || current == null
                || !published.contentEquals(current)
                || published.stateVersion().isBefore(agentVersion)) {
            published = current;
        }
        return published;
    }

    void setClockSkew(Duration skew) {
        clockSkew = skew;
    }

    void tickClock() {
        clock.tick();
    }

    private ClusterClock newClock() {
        return new ClusterClock(() -> cluster.now().plus(clockSkew), cluster::now, this::status, this::broadcast);
    }

    private RaftMemberStatus status() {
        Set<String> connected =
                cluster.managers.stream().map(SimulatedManager::id).collect(Collectors.toSet());
        return new RaftMemberStatus(
                id, RaftRole.FOLLOWER, null, 1, 1, appliedIndex, appliedIndex, cluster.voters, connected);
    }

    private void broadcast(byte[] datagram) {
        for (SimulatedManager other : cluster.managers) {
            if (!other.id.equals(id)) {
                cluster.network.send(() -> other.clock.receive(id, datagram));
            }
        }
    }
}

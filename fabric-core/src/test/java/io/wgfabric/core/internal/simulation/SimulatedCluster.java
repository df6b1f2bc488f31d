package io.wgfabric.core.internal.simulation;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.machine.FabricStateMachine;
import io.wgfabric.core.internal.state.ApplyResult;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.FabricState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;

/** The managers of one run, and what they share: the replicated log, the voter set, the network and the true time. */
final class SimulatedCluster {
    /** With a single voter, no other clock could correct a skewed one. */
    private static final int MIN_VOTERS = 2;

    /**
     * A command in the log. It is decoded once for all replicas, because decoding is slow. The proposer passes the
     * encoded outcome to {@code client} whenever it applies the entry.
     */
    record LogEntry(CommandEnvelope envelope, Bytes fingerprint, String proposer, Consumer<byte[]> client) {
        ApplyResult applyTo(FabricState state) {
            return FabricStateMachine.apply(state, envelope, fingerprint);
        }
    }

    final SplittableRandom random;
    final SimulatedNetwork network;
    final StateMachineInvariantChecker checker = new StateMachineInvariantChecker();
    final List<SimulatedManager> managers = new ArrayList<>();
    final SortedSet<String> voters = new TreeSet<>();

    /** The committed entries. The entry with log index 1 comes first. */
    private final List<LogEntry> log = new ArrayList<>();

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");

    SimulatedCluster(SplittableRandom random) {
        this.random = random;
        network = new SimulatedNetwork(random);
        int size = 3 + random.nextInt(3);
        for (int i = 0; i < size; i++) {
            voters.add("m" + i);
            managers.add(new SimulatedManager("m" + i, this));
        }
    }

    Instant now() {
        return now;
    }

    void advanceTime(Duration duration) {
        now = now.plus(duration);
    }

    SimulatedManager randomManager() {
        return managers.get(random.nextInt(managers.size()));
    }

    void commit(byte[] command, String proposer, Consumer<byte[]> client) {
        CommandEnvelope envelope = CommandCodec.decode(command);
        LogEntry entry = new LogEntry(envelope, CommandCodec.fingerprint(envelope), proposer, client);
        log.add(entry);
        checker.checkCommitted(entry, now);
    }

    int commitIndex() {
        return log.size();
    }

    LogEntry entryAt(int index) {
        return log.get(index - 1);
    }

    /** Promotes a random manager to voter, or demotes it. Only the voters' clocks determine the cluster time. */
    void changeVoters() {
        String id = randomManager().id();
        if (!voters.add(id) && voters.size() > MIN_VOTERS) {
            voters.remove(id);
        }
    }
}

package io.wgfabric.simulation.simulator;

import static io.wgfabric.simulation.simulator.InvariantViolationException.check;

import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.node.PendingRaftQuery;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Simulates clients and checks the responses that they receive. An acknowledged command must be committed exactly once,
 * and a read must observe everything committed before it started. The checks run outside the simulated process, after
 * the step that produced the response.
 */
final class SimulatedClients {
    private static final Duration TIMEOUT = Duration.ofMillis(1_500);

    private final SimulatedCluster cluster;
    private final ArrayDeque<Runnable> pendingChecks = new ArrayDeque<>();
    /** The Raft log index of each command, by command ID. Unused when the real state machine runs. */
    private final Map<Long, Long> indexByCommand = new HashMap<>();

    private long scannedIndex;
    private long commandCount;
    private int reads;
    private int changes;

    SimulatedClients(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    int reads() {
        return reads;
    }

    int changes() {
        return changes;
    }

    /** Submits a client command on the given Raft member. Runs the callback once the client learns of the commit. */
    void submit(
            SimulatedRaftMember member, SimulatedProcess process, SplittableRandom random, Runnable onAcknowledged) {
        if (cluster.profile.fullStack()) {
            cluster.workload.submit(process, member.id(), random, pendingChecks, onAcknowledged);
            return;
        }
        long commandId = ++commandCount;
        byte[] command =
                ByteBuffer.allocate(8 + random.nextInt(12)).putLong(commandId).array();
        CompletableFuture<Void> unused = process.requests
                .append(command, TIMEOUT)
                .thenRun(() -> {
                    pendingChecks.add(() -> checkCommitted(commandId));
                    pendingChecks.add(onAcknowledged);
                });
    }

    private void checkCommitted(long commandId) {
        scanLog();
        check(indexByCommand.containsKey(commandId), "command " + commandId + " was acknowledged but is not committed");
    }

    /** Checks that each command appears in the log at most once, regardless of retransmissions. */
    private void scanLog() {
        RaftSafetyChecker raft = cluster.raftChecker;
        while (scannedIndex < raft.commitIndex()) {
            RaftEntry entry = raft.committedAt(++scannedIndex);
            if (entry.kind() == RaftEntry.Kind.COMMAND) {
                Long previousIndex =
                        indexByCommand.put(ByteBuffer.wrap(entry.data()).getLong(), scannedIndex);
                check(
                        previousIndex == null,
                        "duplicate command at log indexes " + previousIndex + " and " + scannedIndex);
            }
        }
    }

    void read(SimulatedRaftMember member, SimulatedProcess process) {
        long minIndex = cluster.raftChecker.commitIndex();
        long minRevision = cluster.workload.acknowledgedRevision();
        CompletableFuture<Void> unused = process.requests
                .query(PendingRaftQuery.Kind.READ, "", TIMEOUT)
                .thenRun(() -> {
                    long applied = process.applier.appliedIndex();
                    long observedRevision = process.replica.state().revision().number();
                    pendingChecks.add(() -> {
                        checkRead(member.id(), applied, minIndex);
                        check(
                                observedRevision >= minRevision,
                                "stale read on " + member.id() + ": missed acknowledged revision " + minRevision);
                    });
                });
    }

    private void checkRead(String member, long applied, long minIndex) {
        reads++;
        check(
                applied >= minIndex,
                "stale read on " + member + ": observed index " + applied + ", but index " + minIndex
                        + " was already committed");
    }

    void changeMembership(SimulatedProcess process, PendingRaftQuery.Kind kind, String memberId) {
        CompletableFuture<Void> unused =
                process.requests.query(kind, memberId, TIMEOUT).thenRun(() -> changes++);
    }

    void runPendingChecks() {
        while (!pendingChecks.isEmpty()) {
            pendingChecks.remove().run();
        }
    }

    void onCrash(String member) {
        if (cluster.profile.fullStack()) {
            cluster.workload.onCrash(member);
            cluster.workload.agents.onManagerCrash(member);
        }
    }

    void checkFinalState() {
        if (!cluster.profile.fullStack()) {
            scanLog();
        }
    }
}

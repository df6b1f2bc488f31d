package io.wgfabric.core.internal.replica;

import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.state.FabricState;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the verdicts of a {@link DivergenceDetector} whether a replica may serve. A dispute suspends the replica
 * until the conflict ends; a divergence is permanent. Thread-safe.
 */
final class ConsistencyGuard {
    private static final Logger LOGGER = System.getLogger(ConsistencyGuard.class.getName());

    private final DivergenceDetector detector;
    private final Consumer<ReplicaDivergedException> onDiverged;

    /** The reason why the replica's state cannot be trusted, or null. */
    private volatile @Nullable String inconsistency;

    private boolean diverged;

    ConsistencyGuard(DivergenceDetector detector, Consumer<ReplicaDivergedException> onDiverged) {
        this.detector = detector;
        this.onDiverged = onDiverged;
    }

    /** Runs one divergence check and acts on its verdict. */
    synchronized void check(FabricState state, RaftMemberStatus status) {
        if (diverged) {
            return;
        }
        DivergenceDetector.Result result = detector.check(state, status);
        switch (result.verdict()) {
            case CONSISTENT -> resume();
            case DISPUTED -> suspend(describe(result));
            case DIVERGED -> halt(describe(result));
        }
    }

    boolean isConsistent() {
        return inconsistency == null;
    }

    /** Fails a request that has not been proposed, unless the replica is consistent. */
    void requireConsistent() {
        String reason = inconsistency;
        if (reason != null) {
            throw ReplicatedLogException.noQuorum(reason);
        }
    }

    /** Returns the outcome of a committed command, unless the replica that computed it cannot be trusted. */
    byte[] requireTrusted(byte[] outcome) {
        String reason = inconsistency;
        if (reason != null) {
            throw new ReplicatedLogException(ReplicatedLogException.Outcome.UNKNOWN, reason);
        }
        return outcome;
    }

    private static String describe(DivergenceDetector.Result result) {
        return result.conflicts().entrySet().stream()
                .map(conflict -> conflict.getKey() + " at revision " + conflict.getValue())
                .collect(Collectors.joining(", "));
    }

    private void resume() {
        if (inconsistency != null) {
            inconsistency = null;
            LOGGER.log(Level.INFO, "Serving again: the conflict with the other replicas has ended");
        }
    }

    private void suspend(String conflicts) {
        boolean wasServing = inconsistency == null;
        inconsistency = "this replica's state conflicts with that of " + conflicts + ", and no majority confirms"
                + " either; start the missing managers, or stop the faulty one and replace it"
                + " (see docs/runbook/manager-recovery.md)";
        if (wasServing) {
            LOGGER.log(Level.ERROR, "Not serving: " + inconsistency);
        }
    }

    private void halt(String conflicts) {
        String message = "this replica has diverged: its state conflicts with that of a majority (" + conflicts
                + "); move its data directory aside and join it to the cluster again"
                + " (see docs/runbook/manager-recovery.md)";
        diverged = true;
        inconsistency = message;
        onDiverged.accept(new ReplicaDivergedException(message));
    }
}

package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.NodeTable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** The latest cluster states. They share their structure, so each costs only what has changed. Thread-safe. */
final class StateHistory {
    private static final int MAX_STATES = 1_000;

    /** How many states before and after the most likely one are searched for a node. */
    private static final int MAX_NEIGHBORS = 16;

    /** How long a node may still use a state that has been replaced. */
    private static final Duration PROPAGATION_DELAY = Duration.ofSeconds(15);

    private final List<FabricStateView> states = new ArrayList<>();

    /** Returns false if changes are missing, as after a snapshot. Rejected commands change only the revision. */
    private boolean continuesWith(FabricStateView state) {
        if (states.isEmpty()) {
            return false;
        }
        FabricStateView last = states.get(states.size() - 1);
        return state.revision().number() <= last.revision().number() + 1
                || (last.cluster().equals(state.cluster()) && nodes(last).equals(nodes(state)));
    }

    private static NodeTable nodes(FabricStateView view) {
        return ((ReplicatedStateView) view).state().nodeTable();
    }

    synchronized void add(FabricStateView before, FabricStateView after) {
        if (!continuesWith(before)) {

            states.clear();
            states.add(before);
        }
        states.add(after);
        if (states.size() > MAX_STATES) {
            states.remove(0);
        }
    }

    /**
     * Returns the states that a node may have acted on in a window, or none if they are forgotten. The most likely one
     * comes first: the state at the start, or that of the node's netmap if it is later. The netmap alone would not do,
     * because it keeps its version while the changes do not concern the node.
     */
    synchronized List<FabricStateView> during(
            Instant start, Instant end, StateVersion netmap, FabricStateView current) {
        List<FabricStateView> known = continuesWith(current) ? states : List.of(current);
        int likely = known.size() - 1;
        while (likely >= 0
                && known.get(likely).time().isAfter(start)
                && netmap.isBefore(known.get(likely).stateVersion())) {
            likely--;
        }
        if (likely < 0) {
            return List.of();
        }
        List<FabricStateView> result = new ArrayList<>(List.of(known.get(likely)));
        known.subList(likely + 1, known.size()).stream()
                .limit(MAX_NEIGHBORS)
                .filter(state -> !state.time().isAfter(end))
                .forEach(result::add);
        Instant earliest = start.minus(PROPAGATION_DELAY);
        for (int i = likely;
                i > Math.max(0, likely - MAX_NEIGHBORS) && known.get(i).time().isAfter(earliest);
                i--) {
            result.add(known.get(i - 1));
        }
        return List.copyOf(result);
    }
}

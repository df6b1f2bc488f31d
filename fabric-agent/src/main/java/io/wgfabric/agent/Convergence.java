package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.Plan;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.wire.Heartbeat;
import java.time.Instant;
import java.util.List;

/**
 * The result of a comparison of the interfaces, as one value, so that nobody mixes the parts of two comparisons.
 *
 * @param applied the configuration with which they were last compared
 * @param settled the newest at which all pairs of this node were on their planes
 * @param awaited the nodes for which this one waits, if it waits for nothing else and they are few enough to be
 *     reported
 * @param looked the time of the vitals
 */
record Convergence(StateVersion applied, StateVersion settled, List<NodeId> awaited, Vitals vitals, Instant looked) {
    static final Convergence NONE =
            new Convergence(StateVersion.NONE, StateVersion.NONE, List.of(), Vitals.NONE, Instant.EPOCH);

    /** Returns the progress after a comparison with a configuration, whose plan was applied. */
    Convergence after(StateVersion edition, Plan plan, Vitals now, Instant at) {
        boolean told = plan.changes().isEmpty() && plan.awaited().size() <= Heartbeat.MAX_AWAITED;
        return new Convergence(
                edition,
                plan.settles() ? edition : settled,
                told ? plan.awaited().stream().map(NodeId::new).toList() : List.of(),
                now,
                at);
    }

    /** Whether nothing has moved since. */
    boolean isWhere(Convergence before) {
        return applied.equals(before.applied)
                && settled.equals(before.settled)
                && awaited.equals(before.awaited)
                && vitals.livePeers() == before.vitals.livePeers();
    }
}

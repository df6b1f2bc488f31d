package io.wgfabric.core.internal.replica;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.command.Event;
import java.util.List;

/** The effect of one accepted command on the cluster state. Immutable. */
public record StateTransition(FabricStateView before, FabricStateView after, List<Event> events) {
    public StateTransition {
        events = List.copyOf(events);
    }
}

package io.wgfabric.core.internal.replica;

import io.wgfabric.api.Event;
import io.wgfabric.api.FabricStateView;
import java.util.List;

/** The effect of one accepted command on the cluster state. Immutable. */
public record StateTransition(FabricStateView before, FabricStateView after, List<Event> events) {
    public StateTransition {
        events = List.copyOf(events);
    }
}

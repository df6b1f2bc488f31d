package io.wgfabric.agent.internal;

import io.wgfabric.agent.internal.paths.PathReport;
import org.jspecify.annotations.Nullable;

/**
 * What only a running agent knows about its node.
 *
 * @param quarantineReason why the node is quarantined; null if it is not
 * @param filterWarning why the packet filter is not installed, and the consequence; null if it is
 * @param reconcileError why the netmap is not completely applied and stored; null if it is
 */
public record AgentState(
        @Nullable String quarantineReason,
        @Nullable String filterWarning,
        @Nullable String reconcileError,
        PathReport paths) {
    /** Stands in for the state of an agent that is stopped or does not respond. */
    public static final AgentState UNKNOWN = new AgentState(null, null, null, PathReport.INITIAL);
}

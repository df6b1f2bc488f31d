package io.wgfabric.agent.internal;

import io.wgfabric.agent.internal.netmap.Exclusion;
import io.wgfabric.agent.internal.paths.PathReport;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse.SignInStatus;
import org.jspecify.annotations.Nullable;

/**
 * What only a running agent knows about its node.
 *
 * @param exclusion why the node is quarantined or has expired; null if it is active
 * @param signIn the sign-in of the node's owner; null if it is unknown or the node does not expire
 * @param filterWarning why the packet filter is not installed, and the consequence; null if it is
 * @param reconcileError why the netmap is not completely applied and stored; null if it is
 * @param rejection why the managers reject the node's heartbeats; null if they do not
 * @param trafficProblem why the node cannot pass traffic; null if it can
 */
public record AgentState(
        @Nullable Exclusion exclusion,
        @Nullable SignInStatus signIn,
        @Nullable String filterWarning,
        @Nullable String reconcileError,
        @Nullable String rejection,
        @Nullable String trafficProblem,
        PathReport paths) {
    /** Stands in for the state of an agent that is stopped or does not respond. */
    public static final AgentState UNKNOWN =
            new AgentState(null, null, null, null, null, "the agent is not running", PathReport.INITIAL);
}

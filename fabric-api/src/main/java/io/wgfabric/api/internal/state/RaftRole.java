package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;

/** The role of a member in the Raft protocol. */
public enum RaftRole implements TextEnum {
    LEADER,
    FOLLOWER,
    CANDIDATE,
    /** A member that receives the log but does not vote. */
    LEARNER,
    /** A member that makes no progress, usually because its disk hangs. It is disconnected until it continues. */
    STALLED,
    /** A member that was stopped by an error or a shutdown. */
    HALTED
}

package io.wgfabric.raft.node;

/** Sends frames to other members by member ID. It never blocks for long and drops frames that it cannot send. */
public interface FrameSender {

    /** Sends a frame. Returns false if the member is unreachable. */
    boolean send(String member, RaftFrame frame);
}

package io.wgfabric.jgroups.stack;

/** Sends frames to other members by their raft ids. Never blocks for long; what it cannot send is lost. */
public interface FrameSender {

    /** Sends a frame; returns false when no address of the member is known. */
    boolean send(String member, Frame frame);
}

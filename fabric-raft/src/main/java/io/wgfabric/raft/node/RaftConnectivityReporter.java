package io.wgfabric.raft.node;

import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.net.RaftConnectionManager;

/** Tells the Raft core which members are connected, retrying if its event queue is full. */
final class RaftConnectivityReporter {
    private final RaftEventQueue mailbox;
    private final RaftConnectionManager connections;
    private volatile boolean pending;

    RaftConnectivityReporter(RaftEventQueue mailbox, RaftConnectionManager connections) {
        this.mailbox = mailbox;
        this.connections = connections;
    }

    void onChange() {
        pending = true;
        sendIfPending();
    }

    void sendIfPending() {
        if (pending) {
            pending = false;
            if (!mailbox.offer(new RaftEvent.ConnectivityChanged(connections.connected()))) {
                pending = true;
            }
        }
    }

    boolean isPending() {
        return pending;
    }
}

package io.wgfabric.jgroups.stack;

import io.wgfabric.jgroups.net.RaftConnectionManager;
import io.wgfabric.jgroups.raft.RaftEvent;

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

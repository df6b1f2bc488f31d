package io.wgfabric.jgroups.stack;

import io.wgfabric.jgroups.net.RaftConnectionManager;
import io.wgfabric.jgroups.raft.RaftEvent;

/** Reports the connected members to the core. A report must not be lost, so it is retried if the mailbox is full. */
final class ConnectivityReporter {
    private final RaftMailbox mailbox;
    private final RaftConnectionManager connections;
    private volatile boolean pending;

    ConnectivityReporter(RaftMailbox mailbox, RaftConnectionManager connections) {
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

package io.wgfabric.raft.wal;

import java.io.IOException;

/** Signals that Raft data on disk is corrupt. The message names the file, the problem and the remedy. */
final class CorruptDataException extends IOException {
    private static final long serialVersionUID = 1L;

    static final String RECOVERY_HINT = "; remove this member from the voters, move its data directory aside"
            + " and rejoin the cluster (the other members have the data)";

    CorruptDataException(String message) {
        super(message + RECOVERY_HINT);
    }
}

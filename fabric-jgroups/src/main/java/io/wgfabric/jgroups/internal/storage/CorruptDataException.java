package io.wgfabric.jgroups.internal.storage;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a file of a Raft member is damaged or missing. The member must not run without what it has stored. */
final class CorruptDataException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptDataException(Path file, String problem) {
        super("corrupt Raft data: " + file + " " + problem
                + "; remove this manager from the cluster, and join it again with an empty data directory");
    }
}

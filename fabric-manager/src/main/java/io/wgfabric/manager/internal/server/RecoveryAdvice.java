package io.wgfabric.manager.internal.server;

import io.wgfabric.core.internal.log.UnusableLogException;
import io.wgfabric.manager.internal.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What to do with a manager that cannot run from its data directory. That directory may be the last copy of the
 * cluster state, so the advice never is to delete it.
 */
public final class RecoveryAdvice {
    /** For a manager whose tombstone a quorum has confirmed. */
    public static final String REJOIN =
            "to use this host again, move its data directory aside and join with a new token";

    private static final String RUNBOOK = " (see docs/runbook/manager-recovery.md)";

    private RecoveryAdvice() {}

    /** Returns the remedy for a Raft log that is missing, damaged or an old copy. */
    public static String forUnusableLog(Path dataDirectory) throws IOException {
        boolean isAlone = DataDirectory.managers(dataDirectory).replication().isEmpty()
                && !DataDirectory.isOldCopy(dataDirectory);
        if (isAlone) {
            return "this manager knows no other, so keep its data directory, and restore a backup into a new one"
                    + RUNBOOK;
        }
        return "keep the data directory until 'fabric status' on another "
                + "manager shows a leader, then replace this manager" + RUNBOOK;
    }

    /** Throws a failure with its remedy if it shows that the Raft log is unusable. */
    static void explainIfLogIsUnusable(Exception failure, Path dataDirectory) throws IOException {
        Optional<UnusableLogException> unusable = UnusableLogException.find(failure);
        if (unusable.isPresent()) {
            throw new IOException(unusable.get().getMessage() + "; " + forUnusableLog(dataDirectory), failure);
        }
    }
}

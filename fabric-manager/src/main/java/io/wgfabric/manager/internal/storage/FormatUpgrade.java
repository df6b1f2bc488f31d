package io.wgfabric.manager.internal.storage;

import io.wgfabric.core.internal.codec.CodecException;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.jgroups.internal.StoppedRaftLog;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.StorageFormat;
import io.wgfabric.protocol.internal.storage.FormatMarker;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Prepares the data directory that an earlier release has written for a manager of this one. */
public final class FormatUpgrade {
    private FormatUpgrade() {}

    /**
     * Marks a directory of format 2 with the current format, because this release may add entries that 0.2.0 cannot read.
     * Nothing needs to be converted.
     *
     * @throws IOException if the directory has format 1, which then stays unchanged
     */
    public static void apply(DataDirectory directory) throws IOException {
        if (isUpgradable(directory)) {
            new FormatMarker(directory.identityStore().directory()).markCurrent();
        }
    }

    /** Throws if the directory has format 1, and changes nothing. */
    public static void check(DataDirectory directory) throws IOException {
        var unused = isUpgradable(directory);
    }

    /** Formats 1 and 2 have the same marker, so only the content of the log tells them apart. */
    private static boolean isUpgradable(DataDirectory directory) throws IOException {
        IdentityStore store = directory.identityStore();
        if (new FormatMarker(store.directory()).requireReadable() == StorageFormat.CURRENT.format()) {
            return false;
        }
        if (!directory.hasLog()) {
            return true;
        }
        IdentityStore.Identity identity = store.identity();
        try (StoppedRaftLog log = StoppedRaftLog.open(
                directory.raftDirectory(),
                identity.cluster().text(),
                identity.node().text())) {
            log.replay(new OfflineStateLoader());
            return true;
        } catch (CodecException e) {
            throw new IOException(directory.root() + " has format 1, which version " + BuildVersion.text()
                    + " reads only from a backup; start the build that wrote it, run 'fabric backup FILE', and"
                    + " then run 'fabric restore FILE' of this version with a new data directory");
        } catch (IOException | UncheckedIOException e) {
            // The log is damaged. Starting it repairs or explains that, and the next start checks again.
            return false;
        }
    }
}

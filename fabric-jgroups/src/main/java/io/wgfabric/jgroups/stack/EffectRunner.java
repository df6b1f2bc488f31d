package io.wgfabric.jgroups.stack;

import io.wgfabric.jgroups.raft.RaftEffects;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.RaftMessage;
import io.wgfabric.jgroups.raft.SnapshotMeta;
import io.wgfabric.jgroups.wal.SnapshotFiles;
import io.wgfabric.jgroups.wal.WriteAheadLog;
import java.io.IOException;
import java.util.List;

/**
 * Carries out the effects of the core in the one order that is safe: a message that acknowledges something leaves after
 * the sync. After an exception nothing more may be carried out. Used by one thread.
 */
public final class EffectRunner {

    /** The receivers of the effects, besides the disk. */
    public interface Surroundings {
        /** Sends a message, which may be lost. */
        void send(String to, RaftMessage message);

        /** Replaces the applied state by a snapshot. */
        void install(SnapshotMeta meta, byte[] state);

        /**
         * Called when the core's role, term, leader, commit index or configuration may have changed, before what
         * follows from it.
         */
        void stepped();

        /** Takes committed entries, which are to be applied in order. */
        void committed(List<RaftEntry> entries);

        void refused(RaftEffects.RejectedProposal refused);

        void answered(RaftEffects.QueryResult answer);
    }

    private final WriteAheadLog wal;
    private final int chunkBytes;
    private final Surroundings surroundings;

    /** @param chunkBytes the largest piece of a snapshot in one message */
    public EffectRunner(WriteAheadLog wal, int chunkBytes, Surroundings surroundings) {
        this.wal = wal;
        this.chunkBytes = chunkBytes;
        this.surroundings = surroundings;
    }

    /**
     * Carries out all effects of a step, in the order of {@link RaftEffects}.
     *
     * @param commit the core's commit index
     * @return the last index that was written, of which the core must be told, or 0
     */
    public long carryOut(RaftEffects effects, long commit) throws IOException {
        RaftEffects.SnapshotInstall install = effects.install();
        if (install != null) {
            wal.install(install.meta(), install.data());
            surroundings.install(install.meta(), install.data());
        }
        RaftEffects.HardState state = effects.hardState();
        if (state != null) {
            wal.vote(state);
        }
        for (RaftEffects.OutboundMessage send : effects.earlyMessages()) {
            surroundings.send(send.to(), send.message());
        }
        List<RaftEntry> entries = effects.entries();
        if (!entries.isEmpty()) {
            wal.append(entries, commit);
        }
        for (RaftEffects.OutboundMessage send : effects.messages()) {
            surroundings.send(send.to(), send.message());
        }
        wal.snapshots().keep(effects.pinnedSnapshot());
        for (RaftEffects.SnapshotChunk chunk : effects.chunks()) {
            send(chunk);
        }
        surroundings.stepped();
        if (!effects.committed().isEmpty()) {
            surroundings.committed(effects.committed());
        }
        effects.rejectedProposals().forEach(surroundings::refused);
        effects.queryResults().forEach(surroundings::answered);
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).index();
    }

    private void send(RaftEffects.SnapshotChunk chunk) throws IOException {
        byte[] piece = wal.snapshots().piece(chunk.meta(), chunk.offset(), chunkBytes);
        SnapshotFiles.Stored stored = wal.snapshots().find(chunk.meta());
        if (piece != null && stored != null) {
            // otherwise a newer one is on disk, and the core will hear of it in a moment
            RaftMessage message = new RaftMessage.SnapshotRequest(
                    chunk.term(), chunk.round(), chunk.meta(), chunk.size(), stored.checksum(), chunk.offset(), piece);
            surroundings.send(chunk.to(), message);
        }
    }
}

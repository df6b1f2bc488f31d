package io.wgfabric.raft.node;

import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftMessage;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.wal.SnapshotStore;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.IOException;
import java.util.List;

/**
 * Performs the disk and network I/O that the Raft core requests. It syncs writes before acknowledging them. No further
 * effects may be executed after an exception. Not thread-safe.
 */
public final class RaftIoExecutor {

    private final WriteAheadLog wal;
    private final int chunkBytes;
    private final Callbacks callbacks;

    public RaftIoExecutor(WriteAheadLog wal, int chunkBytes, Callbacks callbacks) {
        this.wal = wal;
        this.chunkBytes = chunkBytes;
        this.callbacks = callbacks;
    }

    /** Receives the Raft core's outputs other than disk writes, such as messages and committed entries. */
    public interface Callbacks {
        /** Sends a message; delivery is not guaranteed. */
        void send(String to, RaftMessage message);

        void install(SnapshotMeta meta, byte[] state);

        /** Called when the Raft state may have changed. It runs before committed entries and results are delivered. */
        void onStateChanged();

        void onCommitted(List<RaftEntry> entries);

        void onProposalRejected(RaftStepOutput.RejectedProposal rejected);

        void onQueryResult(RaftStepOutput.QueryResult result);
    }

    /**
     * Performs the I/O that the Raft core requested, in order. Returns the last log index written, or 0 if none was.
     */
    public long execute(RaftStepOutput effects, long commitIndex) throws IOException {
        RaftStepOutput.SnapshotInstall install = effects.install();
        if (install != null) {
            wal.install(install.meta(), install.data());
            callbacks.install(install.meta(), install.data());
        }
        RaftStepOutput.HardState state = effects.hardState();
        if (state != null) {
            wal.saveHardState(state);
        }
        for (RaftStepOutput.OutboundMessage outbound : effects.earlyMessages()) {
            callbacks.send(outbound.to(), outbound.message());
        }
        List<RaftEntry> entries = effects.entries();
        if (!entries.isEmpty()) {
            wal.append(entries, commitIndex);
        }
        for (RaftStepOutput.OutboundMessage outbound : effects.messages()) {
            callbacks.send(outbound.to(), outbound.message());
        }
        wal.snapshots().pin(effects.pinnedSnapshot());
        for (RaftStepOutput.SnapshotChunk chunk : effects.chunks()) {
            send(chunk);
        }
        callbacks.onStateChanged();
        if (!effects.committed().isEmpty()) {
            callbacks.onCommitted(effects.committed());
        }
        effects.rejectedProposals().forEach(callbacks::onProposalRejected);
        effects.queryResults().forEach(callbacks::onQueryResult);
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).index();
    }

    private void send(RaftStepOutput.SnapshotChunk chunk) throws IOException {
        byte[] data = wal.snapshots().readChunk(chunk.meta(), chunk.offset(), chunkBytes);
        SnapshotStore.StoredSnapshot stored = wal.snapshots().find(chunk.meta());
        if (data != null && stored != null) {
            // otherwise a newer snapshot has replaced it, which the core will learn shortly
            RaftMessage message = new RaftMessage.SnapshotRequest(
                    chunk.term(), chunk.round(), chunk.meta(), chunk.size(), stored.checksum(), chunk.offset(), data);
            callbacks.send(chunk.to(), message);
        }
    }
}

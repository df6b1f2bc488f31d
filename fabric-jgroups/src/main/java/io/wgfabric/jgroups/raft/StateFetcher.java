package io.wgfabric.jgroups.raft;

import io.wgfabric.jgroups.raft.ControlMessage.FetchRequest;
import io.wgfabric.jgroups.raft.ControlMessage.FetchedChunk;
import io.wgfabric.jgroups.raft.ControlMessage.FetchedEntries;
import io.wgfabric.jgroups.raft.ControlMessage.GenerationNotice;
import io.wgfabric.jgroups.storage.DurableLog;
import io.wgfabric.jgroups.storage.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import org.jgroups.Address;
import org.jgroups.protocols.raft.LogEntries;
import org.jspecify.annotations.Nullable;

/**
 * Brings a member up to date that the leader cannot serve from its log: a new member, one that has missed a stop entry,
 * and one whose next entry has been compacted. It also answers the requests of such members.
 *
 * <p>The member fetches committed state from any member that is ahead. That must work without a leader, because a new
 * generation may need this member's vote to elect one. It requests one chunk at a time, so the transfer neither floods
 * a slow link nor starts over after an interruption. jgroups-raft sends a snapshot as one message instead.
 */
final class StateFetcher {
    private static final int MAX_SNAPSHOT_BYTES = 1 << 30;

    /** The number of consecutive requests that a source may leave unanswered before another one may take over. */
    private static final int MAX_ATTEMPTS = 3;

    /** The longest wait for a response, in election timeouts. */
    private static final int MAX_TIMEOUTS = 64;

    /** A snapshot file of which the first {@code received} bytes have arrived. */
    private static final class Download {
        final int checksum;
        final byte[] content;
        int received;

        Download(SnapshotFile.Chunk first) {
            checksum = first.checksum();
            content = new byte[first.fileBytes()];
        }
    }

    private final HardenedRaft raft;
    private final DurableLog storage;
    private final StateMachineAdapter machine;
    private final RaftTiming timing;
    private final Runnable onServing;
    private @Nullable Address source;
    private @Nullable Download download;
    private long requestId = new SecureRandom().nextLong();
    private long sentAt;
    private long timeout;
    private int attempts;

    /** @param onServing runs whenever another member has requested state */
    StateFetcher(
            HardenedRaft raft, DurableLog storage, StateMachineAdapter machine, RaftTiming timing, Runnable onServing) {
        this.raft = raft;
        this.storage = storage;
        this.machine = machine;
        this.timing = timing;
        this.onServing = onServing;
    }

    /** Tells one member, or all if it is null, this member's generation. */
    void announceGeneration(@Nullable Address member) {
        raft.down(new GenerationNotice(generation()).toMessage(member));
    }

    /** Reacts to the generation of a member's message. Returns whether it is this member's too. */
    boolean compareGeneration(Address member, long otherGeneration) {
        if (otherGeneration > generation()) {
            fetchFrom(member);
        } else if (otherGeneration < generation()) {
            announceGeneration(member);
        }
        return otherGeneration == generation();
    }

    private long generation() {
        return machine.generation().number();
    }

    /** Starts to fetch, unless a fetch is running. */
    void fetchFrom(Address member) {
        if (source == null) {
            source = member;
            attempts = 0;
            timeout = Math.max(timeout, timing.electionTimeout());
            sendRequest();
        }
    }

    private void sendRequest() {
        Download partial = download;
        var request = new FetchRequest(
                ++requestId,
                generation(),
                raft.commitIndex(),
                partial == null ? 0 : partial.checksum,
                partial == null ? 0 : partial.received);
        raft.down(request.toMessage(source));
        sentAt = timing.now();
        timing.after(timeout);
    }

    /** Repeats an unanswered request. The timeout doubles, because a slow link may need that long for one chunk. */
    void tick() {
        if (source != null && timing.isDue(sentAt + timeout)) {
            timeout = Math.min(2 * timeout, MAX_TIMEOUTS * timing.electionTimeout());
            if (++attempts < MAX_ATTEMPTS) {
                sendRequest();
            } else {
                source = null;
            }
        }
    }

    /** Stops waiting for a source whose connection has closed. The part of its snapshot that has arrived is kept. */
    void onDisconnected(Address member) {
        if (member.equals(source)) {
            source = null;
            timeout = 0;
        }
    }

    /** Returns whether a response answers the last request, and adapts the timeout to it. */
    private boolean accept(Address sender, long id) {
        if (!sender.equals(source) || id != requestId) {
            return false;
        }
        attempts = 0;
        timeout = Math.max(timing.electionTimeout(), 4 * (timing.now() - sentAt));
        return true;
    }

    void onEntries(Address sender, FetchedEntries response) {
        if (!accept(sender, response.id())) {
            return;
        }
        download = null;
        if (response.entries().size() == 0) {
            source = null;
        } else {
            raft.appendCommitted(response.previousIndex(), response.entries());
            sendRequest();
        }
    }

    void onChunk(Address sender, FetchedChunk response) {
        SnapshotFile.Chunk chunk = response.chunk();
        if (!accept(sender, response.id()) || chunk.fileBytes() < 0 || chunk.fileBytes() > MAX_SNAPSHOT_BYTES) {
            return;
        }
        Download partial = chunk.offset() == 0 ? new Download(chunk) : download;
        download = null;
        if (partial != null
                && chunk.offset() == partial.received
                && chunk.bytes().length <= partial.content.length - partial.received) {
            System.arraycopy(chunk.bytes(), 0, partial.content, partial.received, chunk.bytes().length);
            partial.received += chunk.bytes().length;
            if (partial.received < partial.content.length) {
                download = partial;
            } else {
                SnapshotFile.parse(partial.content).ifPresent(raft::install);
            }
        }
        sendRequest();
    }

    /** Answers with the next part of the snapshot, or with the entries up to the end of the requester's generation. */
    void onRequest(Address requester, FetchRequest request) {
        long previous = request.commitIndex();
        if (previous < storage.firstAppended()) {
            onServing.run();
            raft.down(new FetchedChunk(request.id(), readChunk(request)).toMessage(requester));
            return;
        }
        var entries = new LogEntries();
        if (request.generation() < generation() && previous < raft.commitIndex()) {
            onServing.run();
            long last = Math.min(raft.commitIndex(), storage.endOfChunk(previous + 1, HardenedRaft.MAX_CHUNK_BYTES));
            storage.forEach(
                    (entry, index) -> entries.add(entry), previous + 1, raft.endOfGeneration(previous + 1, last));
        }
        raft.down(new FetchedEntries(request.id(), previous, entries).toMessage(requester));
    }

    private SnapshotFile.Chunk readChunk(FetchRequest request) {
        try {
            return storage.snapshots()
                    .readChunk(request.snapshotChecksum(), request.snapshotOffset(), HardenedRaft.MAX_CHUNK_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the Raft snapshot: " + e.getMessage(), e);
        }
    }
}

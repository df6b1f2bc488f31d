package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.core.internal.log.UnusableLogException;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.raft.ControlMessage.FetchRequest;
import io.wgfabric.jgroups.internal.raft.ControlMessage.FetchedChunk;
import io.wgfabric.jgroups.internal.raft.ControlMessage.FetchedEntries;
import io.wgfabric.jgroups.internal.raft.ControlMessage.GenerationNotice;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import io.wgfabric.jgroups.internal.storage.Snapshot;
import io.wgfabric.jgroups.internal.storage.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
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
 *
 * <p>A member that is ahead can also prove that the log has forked, because one of the two has run from an old copy of
 * its disk. This member then halts. A fork goes unnoticed if that member must send its snapshot instead of entries.
 */
final class StateFetcher {
    private static final System.Logger LOG = System.getLogger(StateFetcher.class.getName());
    static final String OLD_COPY = "the Raft log is an old copy, such as a disk snapshot";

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
    private final SnapshotScheduler snapshots;
    private @Nullable Address source;
    private @Nullable Download download;
    private long requestId = new SecureRandom().nextLong();
    private long sentAt;
    private long timeout;
    private int attempts;

    StateFetcher(
            HardenedRaft raft,
            DurableLog storage,
            StateMachineAdapter machine,
            RaftTiming timing,
            SnapshotScheduler snapshots) {
        this.raft = raft;
        this.storage = storage;
        this.machine = machine;
        this.timing = timing;
        this.snapshots = snapshots;
    }

    /** Tells one member, or all if it is null, this member's generation. */
    void announceGeneration(@Nullable Address member) {
        raft.down(new GenerationNotice(storage.history(), generation()).toMessage(member));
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

    /**
     * Halts this member for good if it is the sole voter of an earlier generation. Only it can have committed the stop
     * entry of that generation, so it has forgotten doing so.
     */
    void requireNotOldCopy(MemberId witness, long witnessGeneration) {
        if (witnessGeneration > generation() && isSoleVoter() && !raft.hasPendingStop()) {
            storage.setOldCopy(true);
            String message = OLD_COPY + ": manager " + witness.name() + " has changes that this manager has forgotten";
            throw new UncheckedIOException(message, new UnusableLogException(message));
        }
    }

    private boolean isSoleVoter() {
        return machine.generation().voters().equals(List.of(storage.member()));
    }

    private long generation() {
        return machine.generation().number();
    }

    /** Returns whether this member may take over state of the given {@linkplain DurableLog#history history}. */
    boolean isCompatible(long history) {
        return history == storage.history()
                || history == DurableLog.NO_HISTORY
                || storage.history() == DurableLog.NO_HISTORY;
    }

    /**
     * Starts to fetch, unless a fetch is running. While there is a leader, only a voter can be the source, because the
     * source can replace the whole state.
     */
    void fetchFrom(Address member) {
        if (source == null
                && !isSoleVoter()
                && (raft.leader() == null || machine.generation().voter(member).isPresent())) {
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
        timing.scheduleIn(timeout);
    }

    /** Repeats an unanswered request. The timeout doubles, because a slow link may need that long for one chunk. */
    void tick() {
        if (source != null && timing.pollDeadline(sentAt + timeout)) {
            timeout = Math.min(2 * timeout, MAX_TIMEOUTS * timing.electionTimeout());
            if (++attempts < MAX_ATTEMPTS) {
                sendRequest();
            } else {
                source = null;
            }
        }
    }

    /** Stops waiting for a member if it is the source. The part of its snapshot that has arrived is kept. */
    void abandon(Address member) {
        if (member.equals(source)) {
            source = null;
            timeout = 0;
        }
    }

    /** Returns whether a response answers the last request, and adapts the timeout to it. */
    private boolean accept(Address sender, long history, long id) {
        if (!sender.equals(source) || id != requestId || history == DurableLog.NO_HISTORY) {
            return false;
        }
        storage.setHistory(history);
        attempts = 0;
        timeout = Math.max(timing.electionTimeout(), 4 * (timing.now() - sentAt));
        return true;
    }

    void onEntries(MemberId sender, FetchedEntries response) {
        if (!accept(sender.address(), response.history(), response.id())) {
            return;
        }
        long ownTerm = storage.termAt(response.previousIndex());
        if (ownTerm != DurableLog.NO_TERM
                && response.previousTerm() != DurableLog.NO_TERM
                && ownTerm != response.previousTerm()) {
            // This does not show which side is old, because old copies can start later generations too.
            throw new IllegalStateException("the Raft log contradicts that of manager " + sender.name()
                    + ", so some managers were started from old copies of their "
                    + "disks; stop those, and keep every data directory");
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
        if (!accept(sender, response.history(), response.id())
                || chunk.fileBytes() < 0
                || chunk.fileBytes() > MAX_SNAPSHOT_BYTES) {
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
                Optional<Snapshot> snapshot = SnapshotFile.parse(partial.content);
                if (snapshot.isEmpty()) {
                    LOG.log(System.Logger.Level.WARNING, "Received a damaged Raft snapshot; requesting it again");
                    return; // the timeout repeats the request
                }
                raft.install(snapshot.get());
            }
        }
        sendRequest();
    }

    /** Answers with the next part of the snapshot, or with the entries up to the end of the requester's generation. */
    void onRequest(Address requester, FetchRequest request) {
        long previous = request.commitIndex();
        if (previous < storage.firstAppended()) {
            sendChunk(requester, request);
            return;
        }
        var entries = new LogEntries();
        if (request.generation() < generation() && previous < raft.commitIndex()) {
            snapshots.postpone();
            long last = Math.min(raft.commitIndex(), storage.endOfChunk(previous + 1, HardenedRaft.MAX_CHUNK_BYTES));
            storage.forEach(
                    (entry, index) -> entries.add(entry), previous + 1, raft.endOfGeneration(previous + 1, last));
        }
        // The requester has committed that entry. If its generation is over, it cannot have committed more than this
        // one.
        boolean comparable = previous <= raft.commitIndex() || request.generation() < generation();
        long previousTerm = comparable ? committedTermAt(previous) : DurableLog.NO_TERM;
        raft.down(new FetchedEntries(storage.history(), request.id(), previous, previousTerm, entries)
                .toMessage(requester));
    }

    /** Returns the term of a committed entry, or the first term in which a later entry can be committed. */
    private long committedTermAt(long index) {
        return index <= raft.commitIndex()
                ? storage.termAt(index)
                : machine.generation().firstTerm();
    }

    private void sendChunk(Address requester, FetchRequest request) {
        try {
            SnapshotFile.Chunk chunk = storage.snapshots()
                    .readChunk(request.snapshotChecksum(), request.snapshotOffset(), HardenedRaft.MAX_CHUNK_BYTES);
            snapshots.postpone();
            raft.down(new FetchedChunk(storage.history(), request.id(), chunk).toMessage(requester));
        } catch (IOException e) {
            // The state in memory is intact. The requester asks again after its timeout.
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Replacing the Raft snapshot, which cannot be read: {0}",
                    e.getMessage());
            snapshots.replace();
        }
    }
}

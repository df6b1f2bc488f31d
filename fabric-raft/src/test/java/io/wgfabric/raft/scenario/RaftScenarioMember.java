package io.wgfabric.raft.scenario;

import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftCore.Role;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.consensus.RaftMessage;
import io.wgfabric.raft.consensus.RaftSettings;
import io.wgfabric.raft.consensus.RaftStepOutput;
import io.wgfabric.raft.consensus.SnapshotMeta;
import io.wgfabric.raft.consensus.VoterConfiguration;
import io.wgfabric.raft.scenario.RaftScenarioNetwork.Envelope;
import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import io.wgfabric.raft.wal.SnapshotStore;
import io.wgfabric.raft.wal.WriteAheadLog;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A Raft core with its write-ahead log, under the control of a scenario test. Any method may throw
 * {@link SimulatedCrash}, after which the process is gone but its written data remains.
 */
final class RaftScenarioMember {
    private static final RaftSettings SETTINGS = RaftSettings.defaults().withFixedTiming(300, 60);
    private static final long TICK_MILLIS = 10;
    private static final int CHUNK_BYTES = 1 << 16;
    private static final Set<Role> CANDIDATES = Set.of(Role.PRE_CANDIDATE, Role.CANDIDATE);

    private record QueryToken(ScenarioClientRequest request, Consumer<List<String>> onResult) {}

    private record PendingRead(long index, QueryToken token) {}

    private static final AtomicLong INCARNATIONS = new AtomicLong();

    private final long origin = INCARNATIONS.incrementAndGet();
    private final String id;
    private final Path directory;
    private final RaftScenarioCluster cluster;
    private final WriteAheadLog wal;
    private final RaftCore core;
    private final RecordingStateMachine machine;
    /** The commands in the on-disk log, by index. */
    private final TreeMap<Long, String> storedByIndex = new TreeMap<>();

    private final Map<Long, ScenarioClientRequest> proposals = new HashMap<>();
    private final List<PendingRead> reads = new ArrayList<>();
    private final ArrayDeque<RaftEvent> mailbox = new ArrayDeque<>();
    private long now;
    private long lastRequestId;
    private long appliedIndex;
    private long appliedTerm;
    private VoterConfiguration configuration = VoterConfiguration.NONE;
    private long voteRequestsSent;
    private boolean stepping;
    private boolean leaseExpired;
    private int crashAt = -1;
    private @Nullable Runnable beforeAppend;

    RaftScenarioMember(String id, Path directory, boolean bootstrap, RaftScenarioCluster cluster) throws IOException {
        this.id = id;
        this.directory = directory;
        this.cluster = cluster;
        this.machine = new RecordingStateMachine(id, cluster.checker());
        this.wal = WriteAheadLog.open(directory, id);
        if (bootstrap) {
            wal.bootstrap(id);
        }
        PersistentRaftState state = wal.persistentState();
        // Timeouts are long, so that the test decides when elections start, and distinct, so that elections terminate.
        long offset = 20L * (id.charAt(0) % 8);
        this.core = new RaftCore(id, SETTINGS, bound -> bound - 1 - offset, state);
        SnapshotStore.StoredSnapshot stored = wal.snapshots().latest();
        if (stored != null) {
            restore(stored.meta(), wal.snapshots().read(stored));
        }
        state.entries().forEach(this::recordStored);
        step(List.of());
    }

    private void step(List<RaftEvent> events) {
        if (stepping) {
            mailbox.addAll(events); // single-threaded: reentrant events form the next batch
            return;
        }
        stepping = true;
        try {
            execute(core.step(now, events));
            while (!mailbox.isEmpty()) {
                execute(core.step(now, List.of(mailbox.remove())));
            }
        } catch (IOException e) {
            throw new SimulatedCrash(id); // the log's contract requires the member to halt
        } finally {
            stepping = false;
        }
        if (core.role() == Role.LEADER) {
            cluster.checker().onLeaderElected(id, core.term());
        }
    }

    private void execute(RaftStepOutput effects) throws IOException {
        RaftStepOutput.SnapshotInstall install = effects.install();
        if (install != null) {
            install(install);
        }
        RaftStepOutput.HardState state = effects.hardState();
        if (state != null) {
            beforeDiskWrite();
            wal.saveHardState(state);
        }
        effects.earlyMessages().forEach(send -> send(send.to(), send.message()));
        List<RaftEntry> entries = effects.entries();
        if (!entries.isEmpty()) {
            Runnable hook = beforeAppend;
            beforeAppend = null;
            if (hook != null) {
                hook.run();
            }
            beforeDiskWrite();
            wal.append(entries, core.commitIndex());
            storedByIndex.tailMap(entries.get(0).index(), true).clear();
            entries.forEach(this::recordStored);
            mailbox.add(
                    new RaftEvent.LogPersisted(entries.get(entries.size() - 1).index()));
        }
        effects.messages().forEach(send -> send(send.to(), send.message()));
        for (RaftStepOutput.SnapshotChunk chunk : effects.chunks()) {
            send(chunk);
        }
        effects.committed().forEach(this::apply);
        effects.rejectedProposals()
                .forEach(rejected -> reject(rejected.proposal().requestId(), rejected.reason()));
        effects.queryResults().forEach(this::onQueryResult);
    }

    private void beforeDiskWrite() {
        if (crashAt >= 0 && crashAt-- == 0) {
            throw new SimulatedCrash(id);
        }
    }

    private void recordStored(RaftEntry entry) {
        if (entry.kind() == RaftEntry.Kind.COMMAND) {
            storedByIndex.put(entry.index(), text(entry));
        }
    }

    private static String text(RaftEntry entry) {
        return new String(entry.data(), StandardCharsets.UTF_8);
    }

    private void apply(RaftEntry entry) {
        if (entry.index() != appliedIndex + 1) {
            throw new IllegalStateException(
                    "member " + id + " cannot apply entry " + entry.index() + " after index " + appliedIndex);
        }
        appliedIndex = entry.index();
        appliedTerm = entry.term();
        if (entry.kind() == RaftEntry.Kind.COMMAND) {
            machine.apply(text(entry));
            ScenarioClientRequest request = entry.origin() == origin ? proposals.remove(entry.requestId()) : null;
            if (request != null) {
                cluster.onAcknowledged(request, this);
            }
        } else if (entry.kind() == RaftEntry.Kind.CONFIGURATION) {
            configuration = VoterConfiguration.decode(entry.data());
        }
        reads.removeIf(read -> {
            boolean ready = read.index() <= appliedIndex;
            if (ready) {
                read.token().onResult().accept(machine.commands());
            }
            return ready;
        });
    }

    /** Installs a snapshot. A scheduled crash may occur between any two of the file operations. */
    private void install(RaftStepOutput.SnapshotInstall install) throws IOException {
        if (crashAt >= 0) {
            InterruptedSnapshotFixtures interrupted = new InterruptedSnapshotFixtures(directory);
            wal.install(install.meta(), install.data());
            int states = interrupted.stateCount();
            if (crashAt < states) {
                wal.close();
                interrupted.restoreState(crashAt);
                throw new SimulatedCrash(id);
            }
            crashAt -= states;
        } else {
            wal.install(install.meta(), install.data());
        }
        storedByIndex.clear();
        if (install.keepsLog()) {
            for (long index = core.baseIndex() + 1; index <= core.lastIndex(); index++) {
                recordStored(core.entryAt(index));
            }
        }
        restore(install.meta(), install.data());
    }

    private void restore(SnapshotMeta meta, byte[] state) {
        appliedIndex = meta.index();
        appliedTerm = meta.term();
        configuration = meta.configuration();
        try {
            machine.readFrom(new DataInputStream(new ByteArrayInputStream(state)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void send(String to, RaftMessage message) {
        MessageType kind = MessageType.OTHER;
        if (message instanceof RaftMessage.VoteRequest request) {
            kind = request.pre() ? MessageType.PRE_VOTE : MessageType.VOTE_REQUEST;
            voteRequestsSent++;
        } else if (message instanceof RaftMessage.VoteResponse response) {
            kind = response.pre() ? MessageType.PRE_VOTE : MessageType.VOTE;
        } else if (message instanceof RaftMessage.AppendRequest request) {
            kind = request.entries().isEmpty() ? MessageType.APPEND : MessageType.ENTRIES;
        } else if (message instanceof RaftMessage.AppendResponse || message instanceof RaftMessage.SnapshotResponse) {
            kind = MessageType.RESPONSE;
        } else if (message instanceof RaftMessage.SnapshotRequest) {
            kind = MessageType.SNAPSHOT;
        }
        cluster.network().send(new Envelope(id, to, kind, message));
    }

    private void send(RaftStepOutput.SnapshotChunk chunk) throws IOException {
        byte[] data = wal.snapshots().readChunk(chunk.meta(), chunk.offset(), CHUNK_BYTES);
        SnapshotStore.StoredSnapshot stored = wal.snapshots().latest();
        if (data != null && stored != null) {
            RaftMessage request = new RaftMessage.SnapshotRequest(
                    chunk.term(), chunk.round(), chunk.meta(), chunk.size(), stored.checksum(), chunk.offset(), data);
            send(chunk.to(), request);
        }
    }

    private void reject(long requestId, RaftStepOutput.RejectReason reason) {
        ScenarioClientRequest rejected = proposals.remove(requestId);
        if (rejected != null) {
            rejected.reject(reason.name());
        }
    }

    private void onQueryResult(RaftStepOutput.QueryResult result) {
        QueryToken token = (QueryToken) result.token();
        if (result.rejectReason() != null) {
            token.request().reject(result.rejectReason().name());
        } else if (result.index() > appliedIndex) {
            reads.add(new PendingRead(result.index(), token));
        } else {
            token.onResult().accept(machine.commands());
        }
    }

    /** Sets the members that this member can reach, including itself. */
    void connect(List<String> reachable) {
        step(List.of(new RaftEvent.ConnectivityChanged(new TreeSet<>(reachable))));
    }

    void receive(Envelope envelope) {
        leaseExpired = leaseExpired && envelope.type() != MessageType.APPEND && envelope.type() != MessageType.ENTRIES;
        step(List.of(new RaftEvent.MessageReceived(envelope.from(), (RaftMessage) envelope.content())));
    }

    void tick(long millis) {
        now += millis;
        step(List.of());
    }

    /** Makes this member stop assuming that the leader is alive. Simulates one election timeout of silence. */
    void expireLeaderLease() {
        if (core.leader() != null && core.role() != Role.LEADER && !leaseExpired) {
            leaseExpired = true; // only once, or the member would start its own election
            now += SETTINGS.electionMillis();
            step(List.of());
        }
    }

    /**
     * Runs one election attempt.
     *
     * @param deliver delivers the messages among the participants that match a filter
     * @param whileCollectingVotes runs after votes have been requested and before any arrives
     */
    void campaign(Consumer<Predicate<Envelope>> deliver, Runnable whileCollectingVotes) {
        long before = voteRequestsSent;
        long limit = 2 * SETTINGS.electionMillis();
        for (long waited = 0; waited <= limit && voteRequestsSent == before; waited += TICK_MILLIS) {
            tick(TICK_MILLIS);
        }
        deliver.accept(envelope -> envelope.type() == MessageType.PRE_VOTE);
        if (CANDIDATES.contains(core.role())) {
            whileCollectingVotes.run();
        }
    }

    boolean isLeader() {
        return core.role() == Role.LEADER;
    }

    long term() {
        return core.term();
    }

    /** Submits a command to this Raft member only. */
    void propose(ScenarioClientRequest request) {
        long requestId = ++lastRequestId;
        proposals.put(requestId, request);
        step(List.of(new RaftEvent.Proposal(
                core.term(), id, origin, requestId, request.command().getBytes(StandardCharsets.UTF_8))));
    }

    void read(ScenarioClientRequest request, Consumer<List<String>> onResult) {
        step(List.of(new RaftEvent.ReadIndexRequest(id, new QueryToken(request, onResult))));
    }

    void changeMembership(ScenarioClientRequest request, String member, boolean add) {
        step(List.of(
                new RaftEvent.MembershipChange(member, add, new QueryToken(request, state -> request.acknowledge()))));
    }

    /** Transfers leadership, then has the new leader remove this member. */
    void leave(ScenarioClientRequest request) {
        step(List.of(new RaftEvent.TransferLeadership(null)));
        cluster.runUntil(() -> cluster.leader() != null && !id.equals(cluster.leader()));
        String successor = cluster.leader();
        if (successor == null || successor.equals(id)) {
            request.reject("leadership transfer failed");
            return;
        }
        ScenarioClientRequest[] last = {cluster.changeMembership(successor, id, false)};
        cluster.runUntil(() -> {
            if (last[0].isDone() && !last[0].isAcknowledged()) {
                last[0] = cluster.changeMembership(successor, id, false);
            }
            return last[0].isAcknowledged();
        });
        if (last[0].isAcknowledged()) {
            request.acknowledge();
        } else {
            request.reject(last[0].toString());
        }
    }

    void snapshot() {
        SnapshotMeta meta = new SnapshotMeta(appliedIndex, appliedTerm, configuration);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            machine.writeTo(new DataOutputStream(bytes));
            beforeDiskWrite();
            SnapshotStore.StoredSnapshot stored = wal.snapshots().write(meta, bytes.toByteArray());
            step(List.of(new RaftEvent.SnapshotTaken(meta, stored.size(), meta.index())));
            beforeDiskWrite();
            wal.compactTo(core.baseIndex());
        } catch (IOException e) {
            throw new SimulatedCrash(id);
        }
    }

    List<String> appliedCommands() {
        return machine.commands();
    }

    /** Returns the commands on this member's disk. */
    Set<String> storedCommands() {
        Set<String> commands = new HashSet<>(machine.commands());
        commands.addAll(storedByIndex.values());
        return commands;
    }

    Collection<String> voters() {
        return core.configuration().voters();
    }

    /** Makes this member crash after the given number of further disk writes. */
    void crashAt(int operation) {
        crashAt = operation;
    }

    /** Sets a one-time hook that runs just before this member writes the next entries to its log. */
    void beforeAppend(Runnable hook) {
        beforeAppend = hook;
    }

    /** Kills the process, like {@code kill -9}. */
    void crash() {
        try {
            wal.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

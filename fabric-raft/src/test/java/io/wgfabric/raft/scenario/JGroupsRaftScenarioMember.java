package io.wgfabric.raft.scenario;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.Envelope;
import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.FileBasedLog;
import org.jgroups.protocols.raft.InstallSnapshotRequest;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.protocols.raft.election.VoteResponse;
import org.jgroups.raft.StateMachine;
import org.jgroups.raft.util.Utils;
import org.jgroups.stack.Protocol;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * A Raft member for scenario tests that runs the unmodified jgroups-raft library. It uses ELECTION, RAFT and REDIRECT
 * on a FileBasedLog with fsync. A protocol below them passes their messages to the test, and one above discards
 * everything. The test supplies the views and drives their threads.
 */
final class JGroupsRaftScenarioMember implements RaftScenarioMember {
    private static final Logger JGROUPS_LOGGER = Logger.getLogger("org.jgroups");
    private static final String READ = "?";
    private static final long RESEND_MILLIS = 1000;
    private static final long VOTE_MILLIS = 600;

    static {
        JGROUPS_LOGGER.setLevel(Level.OFF); // JGroups logs the exceptions that it swallows
    }

    private final String id;
    private final RaftScenarioCluster cluster;
    private final ExtendedUUID address;
    private final FileBasedLog fileLog = new FileBasedLog();
    private final ManuallySteppedRaftProtocol raft = new ManuallySteppedRaftProtocol();
    private final ManuallySteppedElectionProtocol election = new ManuallySteppedElectionProtocol();
    private final REDIRECT redirect = new REDIRECT();
    private final RecordingStateMachine machine;
    private long viewNumber;
    private long idleMillis;
    private long millisSinceVote;
    private boolean processing;
    private boolean crashed;
    private int crashAt = -1;
    private @Nullable Runnable beforeAppend;

    JGroupsRaftScenarioMember(String id, Path directory, List<String> voters, RaftScenarioCluster cluster)
            throws Exception {
        this.id = id;
        this.cluster = cluster;
        this.machine = new RecordingStateMachine(id, cluster.checker());
        this.address = ExtendedUUID.randomUUID(id).put(RAFT.raft_id_key, Util.stringToBytes(id));
        fileLog.init(directory.toString(), Map.of());
        raft.raftId(id)
                .members(voters)
                .stateMachine(new StateMachineAdapter())
                .logUseFsync(true)
                .resendInterval(1);
        raft.log(fileLog);
        election.voteTimeout(1);
        election.raft(raft);
        wire(new NetworkProtocol(), election, raft, redirect, new SinkProtocol());
        raft.init();
        election.init();
        redirect.init();
        raft.addRoleListener(role -> {
            if (role == Role.Leader && !crashed) {
                cluster.checker().onLeaderElected(id, raft.currentTerm());
            }
        });
        raft.start();
        raft.log(WriteInterceptingRaftLog.wrap(raft.log(), new CrashInjector()));
    }

    private void wire(Protocol... protocols) {
        for (int i = 0; i < protocols.length; i++) {
            protocols[i].setAddress(address);
            if (i > 0) {
                protocols[i].setDownProtocol(protocols[i - 1]);
                protocols[i - 1].setUpProtocol(protocols[i]);
            }
        }
    }

    /** Passes outbound messages to the test network. A multicast goes to every group member. */
    private final class NetworkProtocol extends Protocol {
        @Override
        public @Nullable Object down(Event event) {
            return null;
        }

        @Override
        public @Nullable Object down(Message message) {
            if (crashed) {
                return null;
            }
            message.setSrc(address);
            if (message.dest() != null) {
                sendTo(message.dest(), message);
            } else if (view() != null) {
                for (Address member : view().getMembers()) {
                    boolean isSelf = member.equals(address);
                    if (!isSelf || !message.isFlagSet(Message.TransientFlag.DONT_LOOPBACK)) {
                        sendTo(member, message);
                    }
                }
            }
            return null;
        }

        private void sendTo(Address to, Message message) {
            cluster.network()
                    .send(new Envelope(
                            JGroupsRaftScenarioMember.this.id, Utils.extractRaftId(to), typeOf(message), message));
        }

        private MessageType typeOf(Message message) {
            for (org.jgroups.Header header : message.getHeaders().values()) {
                if (header instanceof VoteRequest) {
                    return MessageType.VOTE_REQUEST;
                } else if (header instanceof VoteResponse) {
                    return MessageType.VOTE;
                } else if (header instanceof AppendEntriesRequest) {
                    return MessageType.APPEND;
                } else if (header instanceof AppendEntriesResponse) {
                    return MessageType.RESPONSE;
                } else if (header instanceof InstallSnapshotRequest) {
                    return MessageType.SNAPSHOT;
                }
            }
            return MessageType.OTHER;
        }
    }

    private static final class SinkProtocol extends Protocol {
        @Override
        public @Nullable Object up(Event event) {
            return null;
        }

        @Override
        public @Nullable Object up(Message message) {
            return null;
        }
    }

    private final class StateMachineAdapter implements StateMachine {
        @Override
        public byte[] apply(byte[] data, int offset, int length, boolean serialize) throws Exception {
            String command = new String(data, offset, length, StandardCharsets.UTF_8);
            if (command.equals(READ)) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                machine.writeTo(new DataOutputStream(bytes));
                return bytes.toByteArray();
            }
            machine.apply(command);
            return new byte[0];
        }

        @Override
        public void readContentFrom(DataInput in) throws Exception {
            machine.readFrom(in);
        }

        @Override
        public void writeContentTo(DataOutput out) throws Exception {
            machine.writeTo(out);
        }
    }

    /** Simulates a crash during a disk write. All later writes fail, even if jgroups-raft catches the error. */
    private final class CrashInjector implements WriteInterceptingRaftLog.WriteInterceptor {
        @Override
        public void beforeWrite() {
            if (crashed || (crashAt >= 0 && crashAt-- == 0)) {
                crashed = true;
                throw new SimulatedCrash(id);
            }
        }

        @Override
        public void beforeAppend() {
            Runnable hook = beforeAppend;
            beforeAppend = null;
            if (hook != null) {
                hook.run();
            }
        }
    }

    private @Nullable View view() {
        return election.currentView();
    }

    /** Runs the jgroups-raft processing loop until no work is queued. */
    private void drainQueue() {
        if (processing) {
            return; // RAFT is single-threaded; reentrant work waits for the next iteration
        }
        processing = true;
        try {
            while (raft.hasWork() && !crashed) {
                idleMillis = 0;
                runOneIteration();
            }
        } finally {
            processing = false;
        }
        throwIfCrashed();
    }

    /** Runs one iteration of the jgroups-raft event loop. Like the real loop, it survives any exception. */
    private void runOneIteration() {
        try {
            raft.runOneIteration();
        } catch (RuntimeException e) {
            JGROUPS_LOGGER.log(Level.FINE, id, e);
        }
    }

    private void throwIfCrashed() {
        if (crashed) {
            throw new SimulatedCrash(id);
        }
    }

    @Override
    public void connect(List<String> reachable) {
        List<Address> members = new ArrayList<>();
        for (String member : reachable) {
            members.add(member.equals(id) ? address : ((JGroupsRaftScenarioMember) cluster.member(member)).address);
        }
        View view = new View(members.get(0), ++viewNumber, members);
        election.up(new Event(Event.VIEW_CHANGE, view));
        drainQueue();
    }

    @Override
    public void receive(Envelope envelope) {
        Message message = (Message) envelope.content();
        Address to = message.dest();
        if (to != null && !to.equals(address)) {
            return; // addressed to an earlier incarnation
        }
        try {
            election.up(message);
        } catch (RuntimeException e) {
            JGROUPS_LOGGER.log(Level.FINE, id, e); // JGroups logs it and continues
        }
        drainQueue();
    }

    @Override
    public void tick(long millis) {
        idleMillis += millis;
        millisSinceVote += millis;
        if (idleMillis >= RESEND_MILLIS) {
            idleMillis = 0;
            runOneIteration();
        }
        if (millisSinceVote >= VOTE_MILLIS && election.isVotingThreadRunning()) {
            millisSinceVote = 0;
            election.runRound(cluster::deliver);
        }
        drainQueue();
    }

    @Override
    public void expireLeaderLease() {
        // jgroups-raft has no election timeout and relies only on views
    }

    @Override
    public void campaign(Consumer<Predicate<Envelope>> deliver, Runnable whileCollectingVotes) {
        if (election.hasMajorityInView()) {
            election.runVotingThread();
        }
        election.runRound(whileCollectingVotes);
        drainQueue();
    }

    @Override
    public boolean isLeader() {
        return raft.isLeader();
    }

    @Override
    public long term() {
        return raft.currentTerm();
    }

    /** Proposes a command through the jgroups-raft REDIRECT protocol, which forwards it to the leader. */
    @Override
    public void propose(ScenarioClientRequest request) {
        byte[] bytes = request.command().getBytes(StandardCharsets.UTF_8);
        submit(request, () -> redirect.setAsync(bytes, 0, bytes.length, null), error -> {
            if (!crashed) {
                complete(request, error, () -> cluster.onAcknowledged(request, this));
            }
        });
    }

    private void submit(
            ScenarioClientRequest request,
            Callable<CompletableFuture<byte[]>> call,
            Consumer<@Nullable Throwable> onDone) {
        try {
            var unused = call.call().whenComplete((result, error) -> onDone.accept(error));
        } catch (Exception e) {
            request.reject(String.valueOf(e.getMessage()));
        }
        drainQueue();
    }

    private static void complete(ScenarioClientRequest request, @Nullable Throwable error, Runnable onSuccess) {
        if (error == null) {
            onSuccess.run();
        } else {
            request.reject(String.valueOf(error.getMessage()));
        }
    }

    @Override
    public void read(ScenarioClientRequest request, Consumer<List<String>> onResult) {
        byte[] bytes = READ.getBytes(StandardCharsets.UTF_8);
        submit(
                request,
                () -> raft.getAsync(bytes, 0, bytes.length, null),
                error -> complete(request, error, () -> onResult.accept(machine.commands())));
    }

    @Override
    public void changeMembership(ScenarioClientRequest request, String member, boolean add) {
        submit(
                request,
                () -> add ? raft.addServer(member) : raft.removeServer(member),
                error -> complete(request, error, request::acknowledge));
    }

    @Override
    public void leave(ScenarioClientRequest request) {
        changeMembership(request, id, false);
        cluster.deliver();
    }

    @Override
    public void snapshot() {
        CompletableFuture<Void> future = raft.snapshotAsync();
        drainQueue();
        future.join();
    }

    @Override
    public List<String> appliedCommands() {
        return machine.commands();
    }

    @Override
    public Set<String> storedCommands() {
        Set<String> commands = new HashSet<>(machine.commands());
        try {
            fileLog.forEach((entry, index) -> {
                if (entry != null && !entry.internal() && entry.command() != null) {
                    commands.add(new String(entry.command(), entry.offset(), entry.length(), StandardCharsets.UTF_8));
                }
            });
        } catch (IllegalStateException e) {
            return Set.of();
        }
        return commands;
    }

    @Override
    public Collection<String> voters() {
        return raft.members();
    }

    @Override
    public String toString() {
        return id + " " + raft.role() + " of " + raft + " voters " + raft.members() + ", majority " + raft.majority()
                + ", view " + view();
    }

    @Override
    public void crashAt(int operation) {
        crashAt = operation;
    }

    @Override
    public void beforeAppend(Runnable hook) {
        beforeAppend = hook;
    }

    @Override
    public void crash() {
        crashed = true;
        raft.stopParked();
        fileLog.close();
    }
}

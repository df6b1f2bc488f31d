package io.wgfabric.raft.node;

import io.wgfabric.core.log.RaftMemberStatus;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.annotations.MBean;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.Options;
import org.jgroups.raft.StateMachine;
import org.jgroups.raft.util.Utils;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;

/**
 * A drop-in replacement for the jgroups-raft {@code RAFT} protocol, backed by
 * {@link io.wgfabric.raft.consensus.RaftCore}. It takes RAFT's place in the stack and implements its API, but none of
 * RAFT's own log, election or commit code runs. The ELECTION and REDIRECT protocols are not needed.
 */
@MBean(description = "Raft protocol backed by the WireGuard Fabric consensus core")
public final class FabricRaftProtocol extends RAFT {
    private static final System.Logger LOG = System.getLogger(FabricRaftProtocol.class.getName());

    /** The Raft implementation behind the jgroups-raft {@code RAFT} API. */
    public interface Backend {
        RaftMemberStatus status();

        long lastAppended();

        long logSize();

        CompletableFuture<byte[]> append(byte[] command);

        CompletableFuture<byte[]> addVoter(String id);

        CompletableFuture<byte[]> removeVoter(String id);

        CompletableFuture<Void> snapshot();
    }

    private final Backend backend;
    private volatile boolean running;
    private Role lastNotifiedRole = Role.Learner;

    FabricRaftProtocol(String self, Backend backend) {
        this.backend = backend;
        // Use RAFT's protocol ID; otherwise JGroups would treat this subclass as a different protocol.
        setId(ClassConfigurator.getProtocolId(RAFT.class));
        raftId(self);
    }

    /** Marks this protocol as running. Skips the superclass, which would open its own log and start a thread. */
    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public Object up(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) {
            handleView(event.getArg());
        }
        return up_prot.up(event);
    }

    @Override
    public Object down(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) {
            handleView(event.getArg());
        }
        return down_prot.down(event);
    }

    @Override
    public void handleView(View newView) {
        view = newView;
        if (duplicatesInView(newView)) {
            LOG.log(
                    Level.WARNING,
                    "Duplicate Raft member ID in {0}; ignore this if a member has just restarted",
                    newView);
        }
    }

    /** Passes the message up unchanged, because Raft traffic bypasses the JGroups stack. */
    @Override
    public Object up(Message message) {
        return up_prot.up(message);
    }

    @Override
    public void up(MessageBatch batch) {
        up_prot.up(batch);
    }

    /** Sets the state machine. This must happen before the log starts, or it would miss applied entries. */
    @Override
    public RAFT stateMachine(@Nullable StateMachine machine) {
        if (running && machine != null) {
            throw new IllegalStateException("the state machine must be set before the log is started");
        }
        state_machine = machine;
        return this;
    }

    /** Notifies listeners if the Raft role has changed. Candidates are reported as followers. Not thread-safe. */
    void publishRoleChange() {
        Role currentRole = switch (backend.status().role()) {
            case LEADER -> Role.Leader;
            case FOLLOWER, CANDIDATE -> Role.Follower;
            case LEARNER, HALTED -> Role.Learner;
        };
        if (currentRole != lastNotifiedRole) {
            lastNotifiedRole = currentRole;
            notifyRoleChangeListeners(currentRole);
        }
    }

    private @Nullable Address address(@Nullable String member) {
        if (member == null) {
            return null;
        }
        if (member.equals(raft_id)) {
            return local_addr;
        }
        View currentView = view;
        if (currentView != null) {
            for (Address address : currentView) {
                if (member.equals(Utils.extractRaftId(address))) {
                    return address;
                }
            }
        }
        return null;
    }

    @Override
    public @Nullable Address leader() {
        return address(backend.status().leader());
    }

    @Override
    public boolean isLeader() {
        return backend.status().isLeader();
    }

    @Override
    public String role() {
        return backend.status().role().name();
    }

    @Override
    public long currentTerm() {
        return backend.status().term();
    }

    @Override
    public long commitIndex() {
        return backend.status().commitIndex();
    }

    @Override
    public long lastAppended() {
        return backend.lastAppended();
    }

    /** Returns the number of entries in the log, excluding those compacted into a snapshot. */
    @Override
    public long logSize() {
        return backend.logSize();
    }

    /** Always throws, because only the Raft thread may access the log. */
    @Override
    public void logEntries(ObjLongConsumer<LogEntry> function) {
        throw new UnsupportedOperationException("direct access to log entries is not supported");
    }

    @Override
    public long logSizeInBytes() {
        throw new UnsupportedOperationException("reading the log size in bytes is not supported");
    }

    @Override
    public List<String> members() {
        return new ArrayList<>(backend.status().voters());
    }

    @Override
    public int majority() {
        return backend.status().voters().size() / 2 + 1;
    }

    /** Appends a command, forwarding it to the leader if necessary. */
    @Override
    public CompletableFuture<byte[]> setAsync(byte[] buffer, int offset, int length, @Nullable Options options) {
        byte[] command = new byte[length];
        System.arraycopy(buffer, offset, command, 0, length);
        return backend.append(command);
    }

    /** Submits a command to the Raft log asynchronously. Rejects {@code internal} (membership) commands. */
    @Override
    public CompletableFuture<byte[]> setAsync(
            byte[] buffer, int offset, int length, boolean internal, @Nullable Options options) {
        if (internal) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException(
                    "setAsync does not support Raft membership changes (internal=true);"
                            + " use addServer or removeServer"));
        }
        return setAsync(buffer, offset, length, options);
    }

    /** Performs a read through the Raft log. The read path of jgroups-raft would skip the quorum check. */
    @Override
    public CompletableFuture<byte[]> getAsync(byte[] buffer, int offset, int length, @Nullable Options options) {
        return setAsync(buffer, offset, length, options);
    }

    @Override
    public CompletableFuture<byte[]> addServer(String name) {
        return backend.addVoter(name);
    }

    @Override
    public CompletableFuture<byte[]> removeServer(String name) {
        return backend.removeVoter(name);
    }

    @Override
    public void snapshot() throws Exception {
        backend.snapshot().get();
    }

    @Override
    public CompletableFuture<Void> snapshotAsync() {
        return backend.snapshot();
    }
}

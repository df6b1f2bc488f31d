package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.core.internal.log.MemberAccess;
import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.raft.ControlMessage.Datagram;
import io.wgfabric.jgroups.internal.raft.ControlMessage.FetchRequest;
import io.wgfabric.jgroups.internal.raft.ControlMessage.FetchedChunk;
import io.wgfabric.jgroups.internal.raft.ControlMessage.FetchedEntries;
import io.wgfabric.jgroups.internal.raft.ControlMessage.FromHistory;
import io.wgfabric.jgroups.internal.raft.ControlMessage.GenerationNotice;
import io.wgfabric.jgroups.internal.raft.ControlMessage.ReadIndexRequest;
import io.wgfabric.jgroups.internal.raft.ControlMessage.ReadIndexResponse;
import io.wgfabric.jgroups.internal.raft.ControlMessage.TermCheck;
import io.wgfabric.jgroups.internal.raft.ControlMessage.TermConfirmation;
import io.wgfabric.jgroups.internal.raft.ControlMessage.VoterRequest;
import io.wgfabric.jgroups.internal.transport.MemberTransport;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.InstallSnapshotRequest;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/**
 * The protocol above the transport. It decides whether the sender of a message may send it, and hands it to its handler
 * on the Raft thread. The protocols of jgroups-raft see only messages of the current generation. Once the member has
 * stopped, nothing passes in either direction, so a write that failed is never acknowledged.
 */
final class MessageDispatcher extends Protocol {
    /** The limit on received data that the Raft thread has not handled. Further messages are dropped. */
    private static final long MAX_QUEUED_BYTES = 32 << 20;

    /** The recipients of the messages. */
    record Handlers(
            HardenedRaft raft,
            HardenedRedirect redirect,
            StateFetcher fetcher,
            ReadIndexHandler reads,
            VoterChangeHandler voterChanges,
            BiConsumer<String, byte[]> datagrams) {}

    private final MemberId self;
    private final MemberTransport transport;
    private final StateMachineAdapter machine;
    private final Function<String, MemberAccess> memberAccess;
    private final Handlers handlers;
    private final AtomicLong queuedBytes = new AtomicLong();

    MessageDispatcher(
            MemberId self,
            MemberTransport transport,
            StateMachineAdapter machine,
            Function<String, MemberAccess> memberAccess,
            Handlers handlers) {
        this.self = self;
        this.transport = transport;
        this.machine = machine;
        this.memberAccess = memberAccess;
        this.handlers = handlers;
    }

    @Override
    public @Nullable Object down(Message message) {
        return machine.isStopped() ? null : down_prot.down(message);
    }

    /** Runs on the thread that received the message. */
    @Override
    public @Nullable Object up(Message message) {
        MemberId sender = self.address().equals(message.getSrc()) ? self : transport.connectedMember(message.getSrc());
        if (sender == null || machine.isStopped()) {
            return null;
        }
        try {
            dispatch(sender, message);
        } catch (IOException | RuntimeException e) {
            transport.reject(sender, "it sent a malformed message");
        }
        return null;
    }

    private void dispatch(MemberId sender, Message message) throws IOException {
        RaftHeader raftHeader = message.getHeader(HardenedRaft.PROTOCOL_ID);
        RaftHeader header = raftHeader != null ? raftHeader : message.getHeader(HardenedElection.PROTOCOL_ID);
        if (header != null) {
            enqueue(message, () -> handle(message, header));
        } else if (message.getHeader(HardenedRedirect.PROTOCOL_ID) != null) {
            if (maySendRequests(sender)) {
                handlers.redirect().onForwarded(sender, message);
            }
        } else {
            ControlMessage control = ControlMessage.of(message);
            boolean isRequest = control instanceof Datagram
                    || control instanceof ReadIndexRequest
                    || control instanceof VoterRequest;
            if (isRequest && !maySendRequests(sender)) {
                return;
            }
            if (control instanceof Datagram datagram) {
                handlers.datagrams().accept(sender.name(), datagram.payload());
            } else {
                enqueue(message, () -> handleControl(sender, control));
            }
        }
    }

    private boolean maySendRequests(MemberId sender) {
        MemberAccess access = sender.equals(self) ? MemberAccess.ALLOWED : memberAccess.apply(sender.name());
        if (access == MemberAccess.DENIED) {
            transport.reject(sender, "it was removed or quarantined, so it may only replicate");
        }
        return access == MemberAccess.ALLOWED;
    }

    private void enqueue(Message message, Runnable handler) {
        int bytes = message.getLength();
        boolean queued = queuedBytes.addAndGet(bytes) <= MAX_QUEUED_BYTES
                && handlers.raft().execute(() -> {
                    queuedBytes.addAndGet(-bytes);
                    handler.run();
                });
        if (!queued) {
            queuedBytes.addAndGet(-bytes);
        }
    }

    private void handle(Message message, RaftHeader header) {
        Address sender = message.getSrc();
        if (!handlers.fetcher().compareGeneration(sender, Generation.numberOf(header.currTerm()))) {
            return;
        }
        // A learner only acknowledges entries, and jgroups-raft does not count that toward a majority. It takes no part
        // in elections, so it knows only terms that a majority has reached, and the voters need not learn one from it.
        boolean isAcknowledgment = header instanceof AppendEntriesResponse
                && header.currTerm() == handlers.raft().currentTerm();
        boolean isElection = message.getHeader(HardenedRaft.PROTOCOL_ID) == null;
        if ((!isVoter(sender) && !isAcknowledgment) || (isElection && !isVoter(self.address()))) {
            return;
        }
        if (header instanceof InstallSnapshotRequest) {
            handlers.fetcher().fetchFrom(sender);
        } else {
            up_prot.up(message);
        }
    }

    private boolean isVoter(Address member) {
        return machine.generation().voter(member).isPresent();
    }

    private void handleControl(MemberId member, ControlMessage message) {
        Address sender = member.address();
        if (message instanceof FromHistory state && !handlers.fetcher().isCompatible(state.history())) {
            handlers.fetcher().abandon(sender);
            transport.reject(
                    member,
                    "its data comes from another recovery or restore; stop the "
                            + "managers of the one that you have abandoned");
            return;
        }
        switch (message) {
            case GenerationNotice notice -> {
                if (memberAccess.apply(member.name()) != MemberAccess.DENIED) {
                    handlers.fetcher().requireNotOldCopy(member, notice.generation());
                }
                handlers.fetcher().compareGeneration(sender, notice.generation());
            }
            case FetchRequest request -> handlers.fetcher().onRequest(sender, request);
            case FetchedEntries entries -> handlers.fetcher().onEntries(member, entries);
            case FetchedChunk chunk -> handlers.fetcher().onChunk(sender, chunk);
            case ReadIndexRequest request -> handlers.reads().onRequest(sender, request);
            case ReadIndexResponse response -> handlers.reads().onResponse(response);
            case TermCheck check -> handlers.reads().onCheck(sender, check);
            case TermConfirmation confirmation -> handlers.reads().onConfirmation(sender, confirmation);
            case VoterRequest request -> handlers.voterChanges().onRequest(request);
            case Datagram _ -> throw new IllegalStateException("a datagram is not handled on the Raft thread");
        }
    }
}

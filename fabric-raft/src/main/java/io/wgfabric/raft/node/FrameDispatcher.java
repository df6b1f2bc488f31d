package io.wgfabric.raft.node;

import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.consensus.RaftEvent;
import io.wgfabric.raft.net.RaftMemberAuthorizer;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decodes and authorizes inbound frames and passes each to its handler. Runs on the connections' event loop. */
final class FrameDispatcher {
    private static final System.Logger LOG = System.getLogger(FrameDispatcher.class.getName());

    private final RaftMemberAuthorizer authorizer;
    private final RaftEventQueue mailbox;
    private final RaftProposalTracker proposals;
    private final RaftExecutors executors;
    private final Supplier<@Nullable ReplicatedStateMachine> replica;
    private volatile @Nullable BiConsumer<String, byte[]> datagramListener;

    FrameDispatcher(
            RaftMemberAuthorizer authorizer,
            RaftEventQueue mailbox,
            RaftProposalTracker proposals,
            RaftExecutors executors,
            Supplier<@Nullable ReplicatedStateMachine> replica) {
        this.authorizer = authorizer;
        this.mailbox = mailbox;
        this.proposals = proposals;
        this.executors = executors;
        this.replica = replica;
    }

    void setDatagramListener(BiConsumer<String, byte[]> listener) {
        datagramListener = listener;
    }

    void dispatch(String from, byte[] payload) {
        RaftFrame frame;
        try {
            frame = RaftFrame.decode(payload, 0, payload.length);
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "Dropping malformed frame from {0}: {1}", from, e.getMessage());
            return;
        }
        boolean isRequest = frame instanceof RaftFrame.ForwardedProposal
                || frame instanceof RaftFrame.QueryRequest
                || frame instanceof RaftFrame.Datagram;
        if (isRequest ? !authorizer.maySendRequests(from) : !authorizer.mayReplicate(from)) {
            authorizer.recordRejection(from, "not a known manager in the cluster state");
        } else if (frame instanceof RaftFrame.ConsensusMessage consensus) {
            mailbox.offer(new RaftEvent.MessageReceived(from, consensus.message()));
        } else if (frame instanceof RaftFrame.Datagram datagram) {
            BiConsumer<String, byte[]> listener = datagramListener;
            if (listener != null) {
                executors.runSafely(() -> listener.accept(from, datagram.bytes()));
            }
        } else if (frame instanceof RaftFrame.ForwardedProposal proposal) {
            handleForwarded(from, proposal);
        } else {
            proposals.handleFrame(from, frame);
        }
    }

    private void handleForwarded(String from, RaftFrame.ForwardedProposal proposal) {
        ReplicatedStateMachine target = replica.get();
        if (target == null) {
            return;
        }
        byte[] command;
        try {
            command = target.onProposal(from, proposal.command());
        } catch (RuntimeException e) {
            authorizer.recordRejection(from, "forwarded command is invalid: " + e.getMessage());
            return;
        }
        proposals.handleFrame(
                from,
                new RaftFrame.ForwardedProposal(proposal.term(), proposal.origin(), proposal.requestId(), command));
    }
}

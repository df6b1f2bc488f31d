package io.wgfabric.jgroups;

import java.util.Objects;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.protocols.raft.RaftLeaderException;
import org.jspecify.annotations.Nullable;

/**
 * REDIRECT for writes only, with the leader validating each one. Responses are dropped unread: they can contain
 * serialized Java objects, and the proposer learns the outcome from its own log.
 */
final class HardenedRedirect extends REDIRECT {
    private final Membership membership;
    private final StateMachineAdapter machine;

    HardenedRedirect(Membership membership, StateMachineAdapter machine) {
        this.membership = membership;
        this.machine = machine;
        id = REDIRECT_ID;
    }

    /** Hands a proposal to the leader. Returns false if it was not sent because there is none. */
    boolean send(Proposal proposal) {
        byte[] bytes = proposal.encode();
        try {
            var unused = setAsync(bytes, 0, bytes.length, null);
            return true;
        } catch (RaftLeaderException e) {
            return false;
        } catch (Exception e) {
            return true; // it may have left, so the log decides its outcome
        } finally {
            synchronized (requests) {
                requests.clear();
            }
        }
    }

    @Override
    protected void handleEvent(Message message, RedirectHeader header) {
        if (Headers.isWriteRequest(header) && raft.isLeader()) {
            String proposer = Objects.requireNonNull(membership.idOf(message.getSrc()));
            Proposal proposal = Proposal.decode(message.getArray(), message.getOffset(), message.getLength());
            byte[] bytes = machine.validate(proposer, proposal).encode();
            super.handleEvent(message.copy(false, true).setArray(bytes, 0, bytes.length), header);
        }
    }

    /** Drops the unfiltered view that a fork channel sends down when it connects; see {@link MemberFilter}. */
    @Override
    public @Nullable Object down(Event event) {
        return event.getType() == Event.VIEW_CHANGE ? null : super.down(event);
    }
}

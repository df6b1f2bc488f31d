package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.membership.MemberId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiFunction;
import org.jgroups.Message;
import org.jgroups.protocols.raft.REDIRECT;

/**
 * REDIRECT for proposals only, with the leader validating each one. Responses are not used: they can contain serialized
 * Java objects, and the proposer learns the outcome from its own log. Thread-safe.
 */
final class HardenedRedirect extends REDIRECT {
    static final short PROTOCOL_ID = REDIRECT_ID;

    /** The number of proposing processes to remember. A member has a new one only after a restart. */
    private static final int MAX_ORIGINS = 1024;

    private final BiFunction<MemberId, Proposal, Proposal> validator;

    /** The highest sequence number that was accepted from each origin, least recently used first. */
    private final Map<Long, Long> lastSequences = new LinkedHashMap<>(16, 0.75f, true);

    /** @param validator returns what the leader appends for another member's proposal */
    HardenedRedirect(BiFunction<MemberId, Proposal, Proposal> validator) {
        this.validator = validator;
        id = REDIRECT_ID;
    }

    /** Hands a proposal to the leader. It may be lost, which {@link ProposalTracker} detects. */
    void send(Proposal proposal) {
        byte[] bytes = proposal.encode();
        try {
            var unused = setAsync(bytes, 0, bytes.length, null);
        } catch (Exception e) {
            log.debug("Cannot forward a proposal, because the leader has just changed: %s", e);
        } finally {
            synchronized (requests) {
                requests.clear();
            }
        }
    }

    /** Appends a forwarded proposal, unless it is a duplicate or a later one of its origin has overtaken it. */
    void onForwarded(MemberId proposer, Message message) {
        if (!raft.isLeader()) {
            return;
        }
        Proposal proposal = Proposal.decode(message.getArray(), message.getOffset(), message.getLength());
        byte[] bytes = validator.apply(proposer, proposal).encode();
        Message request = message.copy(false, false).setArray(bytes, 0, bytes.length);
        synchronized (lastSequences) {
            if (proposal.sequence() > lastSequences.getOrDefault(proposal.origin(), 0L)) {
                lastSequences.put(proposal.origin(), proposal.sequence());
                // A header of our own, because the sender's could ask for a read or a membership change.
                handleEvent(request, new RedirectHeader(RequestType.REQ, 0, false));
            }
            if (lastSequences.size() > MAX_ORIGINS) {
                lastSequences.remove(lastSequences.keySet().iterator().next());
            }
        }
    }
}

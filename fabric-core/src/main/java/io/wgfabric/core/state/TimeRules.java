package io.wgfabric.core.state;

import io.wgfabric.api.Address;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Event;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RemovedNode;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.Token;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.pcollections.TreePMap;

/**
 * The rule by which the state's time is set right, after a clock that was wrong had set it. O(n) in all that has a
 * time.
 */
final class TimeRules {
    private static final String SUBJECT = "time";

    private TimeRules() {}

    static Verdict set(Draft draft, Envelope envelope) {
        if (envelope.running() == null || envelope.time().equals(Envelope.UNKNOWN)) {
            return Verdict.refused(
                    SUBJECT,
                    Reason.INVALID,
                    "this manager has not compared its clock with those of a majority yet; ask again in a moment");
        }
        Instant before = draft.time;
        Instant now = envelope.time();
        List<NodeId> letIn = new ArrayList<>();
        draft.time = now;
        if (before.isAfter(now)) {
            nodes(draft, now, letIn);
            rest(draft, now);
        }
        draft.events.add(new Event.TimeSet(before, now, List.copyOf(letIn)));
        return Verdict.accepted(
                SUBJECT,
                "from " + before + " to " + now
                        + (letIn.isEmpty() ? "" : "; quarantines that had ended too early: " + letIn));
    }

    private static void nodes(Draft draft, Instant now, List<NodeId> letIn) {
        for (Node node : draft.nodes().values()) {
            if (node.isActive()
                    && node.status().since().isAfter(now)
                    && node.status().cause().equals(QuarantineRules.OVER)) {
                letIn.add(node.id());
            }
            // Nodes are replaced without index and event: no index is by time, and an event for each node would be
            // remembered with the answer.
            draft.members = draft.members.plus(node.clampTimesTo(now));
        }
    }

    private static void rest(Draft draft, Instant now) {
        for (Token token : draft.tokens.values()) {
            draft.tokens = draft.tokens.plus(token.id(), token.clampTimesTo(now));
        }
        AddressBook book = draft.addresses;
        TreePMap<Address, AddressBook.Pause> resting = book.resting();
        for (Map.Entry<Address, AddressBook.Pause> entry : book.resting().entrySet()) {
            resting = resting.plus(entry.getKey(), begunBy(draft, entry.getValue(), now));
        }
        draft.addresses = AddressBook.restored(
                book.pools().stream().map(AddressBook.Pool::prefix).toList(), book.leases(), resting, book.reserved());
        for (Map.Entry<SigningKeyType, SigningKeyGenerations> entry : draft.signing.entrySet()) {
            SigningKeyGenerations keys = entry.getValue();
            if (keys.since().isAfter(now)) {
                draft.signing = draft.signing.plus(
                        entry.getKey(), new SigningKeyGenerations(keys.oldest(), keys.used(), keys.newest(), now));
            }
        }
        draft.removedNodes = RemovedNodes.of(draft.removedNodes.oldestFirst().stream()
                .map(gone -> gone.removed().isAfter(now)
                        ? new RemovedNode(gone.node().clampTimesTo(now), now, gone.cause(), gone.by())
                        : gone)
                .toList());
        Cluster cluster = draft.cluster;
        if (cluster != null && cluster.created().isAfter(now)) {
            draft.cluster = cluster.withCreated(now);
        }
    }

    /** Returns a pause that ends in time: an address is kept as long as its token, or rests for an hour at most. */
    private static AddressBook.Pause begunBy(Draft draft, AddressBook.Pause pause, Instant now) {
        Token token = pause.token() == null ? null : draft.tokens.get(pause.token());
        Instant latest = token == null ? now.plus(Limits.ADDRESS_COOL_DOWN) : token.expires();
        return pause.until().isAfter(latest) ? new AddressBook.Pause(latest, pause.token()) : pause;
    }
}

package io.wgfabric.core.state;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Event;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.Limits;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.RemovedNode;
import io.wgfabric.api.security.SigningKeyGenerations;
import io.wgfabric.api.security.SigningKeyType;
import io.wgfabric.api.security.Token;
import io.wgfabric.core.state.model.AddressAllocator;
import io.wgfabric.core.state.model.CommandEnvelope;
import io.wgfabric.core.state.model.TombstoneTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.pcollections.TreePMap;

/**
 * Handles the command that resets the replicated state's time after a wrong clock has advanced it. Runs in O(n) in the
 * number of timestamped objects.
 */
final class ClusterTimeHandler {
    private static final String SUBJECT = "time";

    private ClusterTimeHandler() {}

    static CommandHandlerResult set(StateTransaction tx, CommandEnvelope envelope) {
        if (envelope.running() == null || envelope.time().equals(CommandEnvelope.UNKNOWN_TIME)) {
            return CommandHandlerResult.rejected(
                    SUBJECT,
                    Reason.INVALID,
                    "this manager has not yet compared its clock with a majority of managers; retry shortly");
        }
        Instant before = tx.time;
        Instant now = envelope.time();
        List<NodeId> releasedEarly = new ArrayList<>();
        tx.time = now;
        if (before.isAfter(now)) {
            clampNodeTimes(tx, now, releasedEarly);
            clampOtherTimes(tx, now);
        }
        tx.events.add(new Event.TimeSet(before, now, List.copyOf(releasedEarly)));
        return CommandHandlerResult.accepted(
                SUBJECT,
                "from %s to %s%s",
                before,
                now,
                releasedEarly.isEmpty()
                        ? ""
                        : Message.of("; nodes released from quarantine too early: %s", releasedEarly));
    }

    private static void clampNodeTimes(StateTransaction tx, Instant now, List<NodeId> releasedEarly) {
        for (Node node : tx.nodes().values()) {
            if (node.isActive() && node.status().since().isAfter(now) && QuarantineHandler.hasExpiredCause(node)) {
                releasedEarly.add(node.id());
            }
            // Replace nodes without emitting events, because one event per node would be stored with the outcome. No
            // index depends on time.
            tx.nodeTable = tx.nodeTable.plus(node.clampTimesTo(now));
        }
    }

    private static void clampOtherTimes(StateTransaction tx, Instant now) {
        for (Token token : tx.tokens.values()) {
            tx.tokens = tx.tokens.plus(token.id(), token.clampTimesTo(now));
        }
        AddressAllocator allocator = tx.addresses;
        TreePMap<Address, AddressAllocator.AddressHold> holds = allocator.holds();
        for (Map.Entry<Address, AddressAllocator.AddressHold> entry :
                allocator.holds().entrySet()) {
            holds = holds.plus(entry.getKey(), clampHold(tx, entry.getValue(), now));
        }
        tx.addresses = AddressAllocator.restore(
                allocator.pools().stream()
                        .map(AddressAllocator.AddressPool::prefix)
                        .toList(),
                allocator.leases(),
                holds,
                allocator.reserved());
        for (Map.Entry<SigningKeyType, SigningKeyGenerations> entry : tx.signing.entrySet()) {
            SigningKeyGenerations generations = entry.getValue();
            if (generations.since().isAfter(now)) {
                tx.signing = tx.signing.plus(
                        entry.getKey(),
                        new SigningKeyGenerations(generations.oldest(), generations.used(), generations.newest(), now));
            }
        }
        tx.removedNodes = TombstoneTable.of(tx.removedNodes.oldestFirst().stream()
                .map(tombstone -> tombstone.removed().isAfter(now)
                        ? new RemovedNode(tombstone.node().clampTimesTo(now), now, tombstone.cause(), tombstone.by())
                        : tombstone)
                .toList());
        Cluster cluster = tx.cluster;
        if (cluster != null && cluster.created().isAfter(now)) {
            tx.cluster = cluster.withCreated(now);
        }
    }

    /**
     * Shortens an address hold (a temporary block on allocation) that a wrong clock has made too long. Its expiry is
     * capped at the expiry of its token or, without a token, at one cool-down from now.
     */
    private static AddressAllocator.AddressHold clampHold(
            StateTransaction tx, AddressAllocator.AddressHold hold, Instant now) {
        Token token = hold.token() == null ? null : tx.tokens.get(hold.token());
        Instant latest = token == null ? now.plus(Limits.ADDRESS_COOL_DOWN) : token.expires();
        return hold.until().isAfter(latest) ? new AddressAllocator.AddressHold(latest, hold.token()) : hold;
    }
}

package io.wgfabric.core.internal.machine;

import io.wgfabric.api.Actor;
import io.wgfabric.api.audit.AuditEntryInfo.Change;
import io.wgfabric.api.audit.ChangeEvent;
import io.wgfabric.api.audit.EventBatch;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.AuditLogCursor;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.RemovedNode;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Derives change events from the audit log. That log is already replicated and numbered. */
public final class ChangeFeed {
    private static final int MAX_ENTRIES = 1_000;

    private ChangeFeed() {}

    /** Returns the position after the last entry of the audit log. */
    public static AuditLogCursor end(FabricStateView view) {
        return new AuditLogCursor(view.stateVersion().epoch(), chainOf(view).count());
    }

    private static AuditLogHashChain chainOf(FabricStateView view) {
        return ((ReplicatedStateView) view).state().audit();
    }

    /** Returns the change events after a position in the audit log, or empty if there are none yet. */
    public static Optional<EventBatch> after(FabricStateView view, AuditLogCursor cursor) {
        AuditLogHashChain chain = chainOf(view);
        long epoch = view.stateVersion().epoch();
        long dropped = chain.count() - chain.entries().size();
        EventBatch missed = new EventBatch(List.of(), new AuditLogCursor(epoch, chain.count()).toString(), true);
        if (cursor.epoch() < epoch || (cursor.epoch() == epoch && cursor.entry() < dropped)) {
            return Optional.of(missed);
        }
        if (cursor.epoch() > epoch || cursor.entry() >= chain.count()) {
            return Optional.empty();
        }
        long last = Math.min(chain.count(), cursor.entry() + MAX_ENTRIES);
        List<AuditEntry> entries = chain.entries().subMap(cursor.entry(), false, last, true).values().stream()
                .filter(entry -> entry.outcome().equals(AuditClass.ACCEPTED))
                .toList();
        if (entries.stream().anyMatch(ChangeFeed::mayOmitSideEffects)) {
            return Optional.of(missed);
        }
        List<ChangeEvent> events = entries.stream()
                .flatMap(entry -> Stream.concat(
                                events(entry, view), entry.changes().stream().flatMap(ChangeFeed::events))
                        .distinct())
                .toList();
        return Optional.of(new EventBatch(events, new AuditLogCursor(epoch, last).toString(), false));
    }

    private static Stream<ChangeEvent> events(AuditEntry entry, FabricStateView view) {
        String subject = entry.subject();
        return switch (CommandRegistry.effectOf(entry.action())) {
            case CREATES_TOKEN -> Stream.of(new ChangeEvent.TokenCreated(new TokenId(subject)));
            case REVOKES_TOKEN -> Stream.of(new ChangeEvent.TokenRevoked(new TokenId(subject)));
            case ADDS_NODE -> joinEvents(new NodeId(subject), entry.actor());
            case IMPORTS_DEVICES -> importEvents(entry, view);
            case REMOVES_NODE -> Stream.of(new ChangeEvent.NodeRemoved(new NodeId(subject)));
            case CHANGES_SUBJECT ->
                NodeId.isValid(subject) ? Stream.of(new ChangeEvent.NodeChanged(new NodeId(subject))) : Stream.empty();
        };
    }

    /** Covers the side effects of a command, such as the removal of a user's nodes. Every node and token has a role. */
    private static Stream<ChangeEvent> events(Change change) {
        boolean created = change.added().containsKey("role");
        if (NodeId.isValid(change.subject())) {
            NodeId node = new NodeId(change.subject());
            if (created == change.removed().containsKey("role")) {
                return Stream.of(new ChangeEvent.NodeChanged(node));
            }
            return Stream.of(created ? new ChangeEvent.NodeJoined(node) : new ChangeEvent.NodeRemoved(node));
        }
        if (TokenId.isValid(change.subject()) && (created || change.added().containsKey("revoked"))) {
            TokenId token = new TokenId(change.subject());
            return Stream.of(created ? new ChangeEvent.TokenCreated(token) : new ChangeEvent.TokenRevoked(token));
        }
        return Stream.empty();
    }

    /** Returns whether the size limit of an entry has cut short a change to a user, a credential or several nodes. */
    private static boolean mayOmitSideEffects(AuditEntry entry) {
        return entry.omittedValues() > 0
                && !NodeId.isValid(entry.subject())
                && CommandRegistry.effectOf(entry.action()) != AuditClass.Effect.IMPORTS_DEVICES
                && entry.changes().stream().anyMatch(change -> change.name() != null);
    }

    private static Stream<ChangeEvent> joinEvents(NodeId node, Actor actor) {
        ChangeEvent joined = new ChangeEvent.NodeJoined(node);
        return actor.kind() == Actor.Kind.TOKEN
                ? Stream.of(new ChangeEvent.TokenUsed(new TokenId(actor.id()), node), joined)
                : Stream.of(joined);
    }

    /**
     * Returns the join events for a bulk import of WireGuard clients. The clients of one import share an audit entry,
     * so they are found by join time.
     */
    private static Stream<ChangeEvent> importEvents(AuditEntry entry, FabricStateView view) {
        return Stream.concat(view.nodes().stream(), view.removedNodes().stream().map(RemovedNode::node))
                .filter(node -> node.isDevice() && node.joined().equals(entry.time()))
                .map(Node::id)
                .map(ChangeEvent.NodeJoined::new);
    }
}

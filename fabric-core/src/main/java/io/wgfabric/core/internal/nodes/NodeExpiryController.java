package io.wgfabric.core.internal.nodes;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.api.nodes.TagGrant;
import io.wgfabric.core.internal.command.CommandSubmitter;
import io.wgfabric.core.internal.identity.IdentityCommands.ExpireSignIn;
import io.wgfabric.core.internal.nodes.NodeCommands.EndQuarantine;
import io.wgfabric.core.internal.nodes.NodeCommands.ExpireTag;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Removes expired nodes from the cluster. These are offline ephemeral nodes and expired agentless clients. Also ends
 * expired quarantines, sign-ins and temporary tags.
 */
public final class NodeExpiryController {
    private final CommandSubmitter submitter;
    private final NodePresenceTracker presence;

    /** The last time that each ephemeral node was seen in quarantine. A quarantined node's heartbeats are ignored. */
    private final Map<NodeId, Instant> lastQuarantined = new HashMap<>();

    /** The in-flight expiry commands, by node. */
    private final Map<NodeId, CompletionStage<?>> pending = new HashMap<>();

    /** When this manager became the Raft leader, according to {@link NodePresenceTracker#now}. */
    private @Nullable Instant leaderSince;

    /** When the current iteration began. */
    private Instant passStart = Instant.MIN;

    public NodeExpiryController(CommandSubmitter submitter, NodePresenceTracker presence) {
        this.submitter = submitter;
        this.presence = presence;
    }

    public void reset() {
        lastQuarantined.clear();
        leaderSince = null;
    }

    /** Starts a control loop iteration. Call it before reading the state, which then reflects completed commands. */
    public void beginPass() {
        passStart = presence.now();
        if (leaderSince == null) {
            leaderSince = passStart;
        }
        pending.values().removeIf(command -> command.toCompletableFuture().isDone());
    }

    public void prune(FabricStateView view) {
        lastQuarantined.keySet().removeIf(id -> view.node(id).isEmpty());
    }

    public void reconcile(FabricStateView view, Node node) {
        if (node.ephemeral()) {
            removeIfOffline(node, Objects.requireNonNull(leaderSince));
        }
        Instant until = node.status().until();
        if (node.isQuarantined() && until != null && isDue(view, node, until)) {
            String request = "quarantine:" + node.id() + ":" + until + ":" + view.revision();
            pending.put(node.id(), submitter.submit(request, new EndQuarantine(node.id(), until)));
        }
        NodeOwner owner = node.owner();
        if (owner != null && owner.expires() != null && node.isActive() && isDue(view, node, owner.expires())) {
            pending.put(
                    node.id(),
                    submitter.submit("sign-in:" + node.id() + ":" + view.revision(), new ExpireSignIn(node.id())));
        }
        Instant expires = node.expires();
        // A device can choose its lifetime, which must not end a quarantine.
        if (expires != null && !node.isQuarantined() && isDue(view, node, expires)) {
            String request = "expired:" + node.id() + ":" + view.revision();
            pending.put(node.id(), submitter.submit(request, new RemoveNode(node.id(), MessageCode.EXPIRED.with())));
        }
    }

    public void expireTags(FabricStateView view) {
        for (TagGrant grant : view.tagGrants()) {
            if (isDue(view, view.node(grant.node()).orElseThrow(), grant.expires())) {
                pending.put(
                        grant.node(),
                        submitter.submit(
                                "tag:" + grant.node() + ":" + view.revision(),
                                new ExpireTag(grant.node(), grant.tag())));
            }
        }
    }

    private boolean isDue(FabricStateView view, Node node, Instant deadline) {
        return !pending.containsKey(node.id()) && !submitter.commandTime(view).isBefore(deadline);
    }

    /**
     * Removes an ephemeral node whose grace period has elapsed. The period starts at the last heartbeat that any
     * manager received, but not before this manager became leader, since it may not have the others' gossip yet.
     *
     * Quarantined nodes are kept for an operator to inspect.
     */
    private void removeIfOffline(Node node, Instant leaderStart) {
        if (node.isQuarantined()) {
            lastQuarantined.put(node.id(), passStart);
            return;
        }
        Instant earliestStart =
                Collections.max(List.of(leaderStart, lastQuarantined.getOrDefault(node.id(), leaderStart)));
        Duration grace = node.gracePeriod();
        if (Duration.between(earliestStart, passStart).compareTo(grace) >= 0
                && presence.mayGiveUpOn(node.id(), grace)) {
            var unused = submitter.submit(
                    "ephemeral:" + node.id(),
                    new RemoveNode(node.id(), MessageCode.EPHEMERAL_NODE_OFFLINE.with(grace.toSeconds())));
        }
    }
}

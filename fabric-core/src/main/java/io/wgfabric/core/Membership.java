package io.wgfabric.core;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.security.Actor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the nodes of the cluster. Thread-safe.
 *
 * <p>A change returns the node as it is at or after that change. It is rejected with {@code NODE_UNKNOWN} if there is no
 * such node. See {@link EmbeddedFabric} for request IDs and errors.
 */
public interface Membership {

    /** Returns all nodes, including managers and devices, ordered by ID. */
    CompletionStage<List<NodeSummary>> list();

    /** Returns all nodes from this manager's copy of the state. Needs no quorum, so the result may be stale. */
    List<NodeSummary> listLocal();

    /** Returns the node with an ID, if there is one. */
    CompletionStage<Optional<NodeSummary>> find(NodeId node);

    /** Returns the node with a name, if there is one. */
    CompletionStage<Optional<NodeSummary>> find(NodeName name);

    /**
     * Joins a peer that runs plain WireGuard instead of an agent. Deliver {@link NodeConfig#toWgQuick its file} over your
     * own transport. The token is checked and used like that of any peer, and is the actor in the audit log. Do not use
     * an ephemeral token: the node sends no heartbeats, so it would be removed after the grace period.
     *
     * @param name ignored if the token assigns a name
     * @param key the node's WireGuard public key
     * @param endpoint where other nodes reach it; null if it is behind a NAT, and then listens on port 51820
     */
    CompletionStage<NodeSummary> joinPlain(
            RequestId request, String token, NodeName name, PublicKey key, @Nullable Endpoint endpoint);

    /**
     * Approves a pending node, or the name that a node chose for itself. Policies, reservations and DNS records can
     * refer only to approved names.
     */
    CompletionStage<NodeSummary> approve(Actor actor, RequestId request, NodeId node);

    /**
     * Removes a node from every other node's configuration until it is released. Rejected for a pending node and for
     * the last active manager.
     *
     * @param reason a note for the audit log, of 1 to {@value ClusterLimits#MAX_REASON_LENGTH} characters
     * @param duration the time after which the node is released, from 1 second to 366 days; null for no expiry
     */
    CompletionStage<NodeSummary> quarantine(
            Actor actor, RequestId request, NodeId node, String reason, @Nullable Duration duration);

    /** Releases a node from quarantine. */
    CompletionStage<NodeSummary> release(Actor actor, RequestId request, NodeId node);

    /** Renames a node, and moves its address reservations to the new name, which counts as approved. */
    CompletionStage<NodeSummary> rename(Actor actor, RequestId request, NodeId node, NodeName name);

    /**
     * Replaces all tags of a node.
     *
     * @param tags at most {@value ClusterLimits#MAX_TAGS} tags, each of 1 to {@value ClusterLimits#MAX_TAG_LENGTH}
     *     printable ASCII characters without spaces
     */
    default CompletionStage<NodeSummary> setTags(Actor actor, RequestId request, NodeId node, Set<String> tags) {
        return setTags(actor, request, node, tags, null);
    }

    /**
     * Replaces all tags of a node, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link #etag}; null for any. A mismatch is rejected with
     *     {@code PRECONDITION_FAILED}
     */
    CompletionStage<NodeSummary> setTags(
            Actor actor, RequestId request, NodeId node, Set<String> tags, @Nullable String ifMatch);

    /**
     * Gives a node a tag for a limited time. When it ends, the connections that only the tag allowed are cut. Repeating the call
     * replaces the expiry. Rejected if the node has the tag permanently.
     *
     * @param duration from 1 second to 366 days
     * @param reason a note for the audit log, of 1 to {@value ClusterLimits#MAX_REASON_LENGTH} characters
     */
    CompletionStage<NodeSummary> grantTag(
            Actor actor, RequestId request, NodeId node, String tag, Duration duration, String reason);

    /** Sets whether a node forwards traffic between other nodes. A hub needs a reachable endpoint. */
    CompletionStage<NodeSummary> setHub(Actor actor, RequestId request, NodeId node, boolean hub);

    /**
     * Sets which of a node's advertised subnet routes are approved. Routes that are not listed lose their approval.
     *
     * @param sameSite whether routes that overlap those of other nodes lead to the same site, so that this node can be
     *     their standby
     */
    default CompletionStage<NodeSummary> approveRoutes(
            Actor actor, RequestId request, NodeId node, List<Prefix> routes, boolean sameSite) {
        return approveRoutes(actor, request, node, routes, sameSite, null);
    }

    /**
     * Sets the approved routes of a node, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link #etag}; null for any. A mismatch is rejected with
     *     {@code PRECONDITION_FAILED}
     */
    CompletionStage<NodeSummary> approveRoutes(
            Actor actor,
            RequestId request,
            NodeId node,
            List<Prefix> routes,
            boolean sameSite,
            @Nullable String ifMatch);

    /**
     * Starts a rotation of a node's WireGuard keys. Rejected for a device, an inactive node and a node that is already
     * rotating.
     */
    CompletionStage<NodeSummary> rotateKeys(Actor actor, RequestId request, NodeId node);

    /**
     * Permanently removes a node. Rejected with {@code LAST_MANAGER} for the last active manager, and with {@code
     * QUORUM_AT_RISK} if too few of the remaining managers are connected. For a manager, the stage completes once it has
     * lost its vote, so that it can be stopped.
     *
     * @param reason a note for the audit log, of at most {@value ClusterLimits#MAX_REASON_LENGTH} characters; empty
     *     for the default
     * @param keepToken false to also revoke the node's join token, so that the node cannot join again. An enrollment link
     *     for several devices always stays valid, because other people depend on it
     */
    CompletionStage<Void> remove(Actor actor, RequestId request, NodeId node, String reason, boolean keepToken);

    /**
     * Returns the entity tag of a node, which changes with its tags and approved routes. Read it before the values that you
     * edit. Empty if there is no such node.
     */
    CompletionStage<Optional<String>> etag(NodeId node);
}

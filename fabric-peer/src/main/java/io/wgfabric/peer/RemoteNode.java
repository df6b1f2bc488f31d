package io.wgfabric.peer;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.wire.CallerResponse;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The node at the other end of a connection. Authorize it by its tags, owner or ID, which a node cannot choose.
 *
 * @param nameApproved whether a manager has confirmed that an operator or a token assigned or approved the name. If not,
 *     the node may have chosen the name itself, so grant nothing to it.
 * @param tags without the prefix {@code tag:}. Some can be missing (see {@link FabricPeer#caller(java.net.Socket)}), so
 *     grant nothing for the absence of a tag. The tag {@code web} on the node of a tenant is {@code tenant:acme/tag:web},
 *     so that it grants nothing that is meant for your own nodes.
 * @param user the name of the node's owner, without the prefix {@code user:}. Empty if it has none; like a tag, it can
 *     also be missing
 * @param groups the owner's groups, without the prefix {@code group:}. Like tags, some can be missing
 */
public record RemoteNode(
        NodeId id, NodeName name, boolean nameApproved, Set<String> tags, Optional<String> user, Set<String> groups) {
    public RemoteNode {
        String scope = name.tenant() == null ? "" : "tenant:" + name.tenant() + "/tag:";
        tags = Collections.unmodifiableSet(new TreeSet<>(tags.stream()
                .map(tag -> tag.startsWith(scope) ? tag : scope + tag)
                .toList()));
        Objects.requireNonNull(user);
        groups = Collections.unmodifiableSet(new TreeSet<>(groups));
    }

    /** Creates a node without an owner. */
    public RemoteNode(NodeId id, NodeName name, boolean nameApproved, Set<String> tags) {
        this(id, name, nameApproved, tags, Optional.empty(), Set.of());
    }

    /** Returns the node's tenant, which comes from its join token. It is reliable even if the name is not approved. */
    public Optional<String> tenant() {
        return Optional.ofNullable(name.tenant());
    }

    /** Returns the tenant, tags, owner and groups as the cluster's policy writes them, such as {@code tag:web}. */
    public Set<String> selectors() {
        Set<String> selectors = new TreeSet<>();
        tenant().ifPresent(tenant -> selectors.add("tenant:" + tenant));
        tags.forEach(tag -> selectors.add(tenant().isPresent() ? tag : "tag:" + tag));
        user.ifPresent(owner -> selectors.add("user:" + owner));
        groups.forEach(group -> selectors.add("group:" + group));
        return Collections.unmodifiableSet(selectors);
    }

    static RemoteNode of(CallerResponse.CallingNode node) {
        Set<String> tags = node.tags().stream()
                .filter(label -> !PolicySelector.isOwnerLabel(label))
                .collect(Collectors.toSet());
        return new RemoteNode(
                node.id(),
                node.name(),
                node.nameApproved(),
                tags,
                values(node, "user:").findFirst(),
                values(node, "group:").collect(Collectors.toSet()));
    }

    private static Stream<String> values(CallerResponse.CallingNode node, String prefix) {
        return node.tags().stream()
                .filter(label -> label.startsWith(prefix))
                .map(label -> label.substring(prefix.length()));
    }
}

package io.wgfabric.core.internal.state;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.Node;
import java.util.Set;
import java.util.function.Function;

/** Decides whether a credential that is limited to tags may submit a command. It also needs the command's role. */
public interface TagLimit<C> {
    boolean allows(StateTransaction tx, C command, Set<String> credentialTags);

    /** Allows a command that changes only a node that the credential {@linkplain #coversNode covers}. */
    static <C> TagLimit<C> onNode(Function<C, NodeId> node) {
        return (tx, command, credentialTags) -> coversNode(tx, node.apply(command), credentialTags);
    }

    /**
     * Returns whether a credential covers all tags of a node. At least one must be permanent, and the node must not be a
     * manager or belong to a user or tenant.
     */
    static boolean coversNode(StateTransaction tx, NodeId id, Set<String> credentialTags) {
        Node node = tx.nodes().get(id);
        return node != null
                && !node.isManager()
                && node.owner() == null
                && node.tenant() == null
                && coversTags(node.tags(), credentialTags)
                && node.tags().stream()
                        .anyMatch(tag -> tx.access.findGrant(id, tag).isEmpty());
    }

    /** Returns whether a credential has all of the tags. No credential covers an object without tags. */
    static boolean coversTags(Set<String> tags, Set<String> credentialTags) {
        return !tags.isEmpty() && credentialTags.containsAll(tags);
    }
}

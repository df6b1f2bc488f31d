package io.wgfabric.manager.internal.identity;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.net.Address;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The REST messages about users, their own nodes, and join rules. */
public final class AccountMessages {
    private AccountMessages() {}

    /**
     * A credential with which a user manages their own nodes.
     *
     * @param credential the bearer token
     * @param expires when the user has to sign in again
     */
    public record AccountCredential(String credential, Instant expires) {
        @Override
        public String toString() {
            return "AccountCredential";
        }
    }

    /**
     * The signed-in user and the nodes that the user owns.
     *
     * @param user the user's name
     * @param warning why the user's nodes have no access, or will lose it; absent if there is no problem
     * @param maxNodes how many nodes the user may own
     * @param addRefusal why the user cannot add a node now; absent if that is possible
     * @param exitNode whether a new device can route all its traffic through the gateways
     * @param nodes the nodes, ordered by name
     */
    public record Account(
            String user,
            @Nullable String warning,
            int maxNodes,
            @Nullable String addRefusal,
            boolean exitNode,
            List<OwnedNode> nodes) {}

    /** The status of a node, in the words of its owner. */
    public enum OwnedNodeStatus implements TextEnum {
        /** The node has just been added, and has not reported yet. */
        CONNECTING,
        CONNECTED,
        NOT_CONNECTED,
        /** An operator has yet to approve the node. */
        AWAITING_APPROVAL,
        /** An operator has quarantined the node, so its owner can neither renew nor remove it. */
        BLOCKED,
        EXPIRED
    }

    /**
     * A node as its owner sees it.
     *
     * @param id the node's ID
     * @param name the node's name
     * @param role whether it is a peer or a device
     * @param status whether it has access and is online
     * @param addresses its overlay addresses
     * @param os the operating system that it reports
     * @param joined when it was added
     * @param expires when it loses access unless the user renews it
     * @param expiresSoon whether it is time to warn the user
     * @param renewable whether a renewal would give it access
     */
    public record OwnedNode(
            NodeId id,
            NodeName name,
            NodeRole role,
            OwnedNodeStatus status,
            List<Address> addresses,
            @Nullable String os,
            Instant joined,
            @Nullable Instant expires,
            boolean expiresSoon,
            boolean renewable) {}

    /**
     * A reference to a node's request for approval.
     *
     * @param request the text after {@code #approve=} in the link that the node has printed
     */
    public record NodeApprovalRequest(String request) {
        @Override
        public String toString() {
            return "NodeApprovalRequest";
        }
    }

    /**
     * The node that a user is asked to approve.
     *
     * @param name the name that the node has or asks for
     * @param os the operating system that it reports
     * @param remoteAddress the address from which it sent the request
     * @param confirmationCode the code that it has printed
     * @param renewal whether the user already owns it
     */
    public record NodeApproval(
            NodeName name, String os, String remoteAddress, String confirmationCode, boolean renewal) {}
}

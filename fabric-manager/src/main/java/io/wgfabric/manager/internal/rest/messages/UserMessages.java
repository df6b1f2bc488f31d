package io.wgfabric.manager.internal.rest.messages;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.schema.TextOf;
import io.wgfabric.api.internal.state.JoinRule.StoredJoinRule;
import io.wgfabric.api.internal.state.JoinRule;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.manager.client.model.NodeInfo;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** The REST messages about users, their own nodes, and join rules. */
public final class UserMessages {
    private UserMessages() {}

    /**
     * A user with all that the user owns or has created.
     *
     * @param user the user's name, groups and status
     * @param items the nodes, tokens, credentials, join rules and temporary tags
     */
    public record UserDetails(UserInfo user, List<AccessItem> items) {}

    /**
     * What an operator credential has created. Revoking the credential ends none of it.
     *
     * @param items the nodes, tokens, credentials, join rules and temporary tags
     */
    public record AccessItemList(List<AccessItem> items) {}

    /**
     * A request to rename a user.
     *
     * @param name the name by which the access policy will select the user
     */
    public record RenameUserRequest(String name) {}

    /**
     * A request to suspend a user.
     *
     * @param reason one line for other operators and the audit log
     */
    public record SuspendUserRequest(String reason) {
        public SuspendUserRequest {
            ApiRequests.requireNoCredential("reason", reason);
        }
    }

    /**
     * A request to move a user to another account at an identity provider.
     *
     * @param issuer the provider's issuer URL
     * @param subject the provider's ID for the account
     */
    public record LinkUserRequest(String issuer, String subject) {
        public LinkUserRequest {
            ApiRequests.requireNoCredential("account", List.of(issuer, subject));
        }
    }

    /**
     * A request to change the owner of a node.
     *
     * @param owner the ID or approved name of a user
     */
    public record SetOwnerRequest(String owner) {
        public SetOwnerRequest {
            Objects.requireNonNull(owner);
        }
    }

    /**
     * A request to extend or end the sign-in of a user's node.
     *
     * @param ttlSeconds the lifetime from now on, at most that of a new sign-in; 0 ends the sign-in
     */
    public record SetExpiryRequest(Long ttlSeconds) {
        public SetExpiryRequest {
            Objects.requireNonNull(ttlSeconds);
        }
    }

    /**
     * A request to replace the groups of a local user.
     *
     * @param groups the new groups
     */
    public record SetGroupsRequest(SortedSet<String> groups) {
        public SetGroupsRequest {
            ApiRequests.requireNoCredential("groups", groups);
        }
    }

    /**
     * A request to replace all join rules.
     *
     * @param rules the rules, in the order in which they are tried
     */
    public record SetJoinRulesRequest(List<JoinRule> rules) {
        public SetJoinRulesRequest {
            ApiRequests.requireNoCredential("join rules", rules);
        }
    }

    /**
     * The join rules of the cluster.
     *
     * @param items the rules, in the order in which they are tried
     * @param pin the public value of {@code --pin}, by which a node without a token recognizes the cluster
     */
    public record JoinRulesResponse(List<StoredJoinRule> items, String pin) {}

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
     * @param user the user's name, groups and status
     * @param maxNodes how many nodes the user may own
     * @param nodes the nodes, ordered by name
     */
    public record Account(UserInfo user, int maxNodes, List<OwnedNode> nodes) {}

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
     */
    public record OwnedNode(
            NodeId id,
            NodeName name,
            NodeRole role,
            @TextOf(NodeInfo.Status.class) String status,
            List<Address> addresses,
            @Nullable String os,
            Instant joined,
            @Nullable Instant expires,
            boolean expiresSoon) {}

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

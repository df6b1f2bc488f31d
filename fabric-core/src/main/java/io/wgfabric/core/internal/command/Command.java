package io.wgfabric.core.internal.command;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.JoinRule;
import io.wgfabric.api.internal.state.MeshSettings;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsUpstream;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A request to change the replicated state, submitted with {@link Fabric#submit}. Commands are atomic, and every
 * manager applies them in the same order with the same outcome.
 *
 * <p>Constructors throw {@link NullPointerException} for a null component unless it is marked nullable. The state
 * machine never throws, so an incomplete command must not reach the log.
 */
public sealed interface Command {

    /**
     * Returns the lowest feature level at which every manager understands this command with these arguments. A cluster
     * below that level rejects the command, because a manager halts on a command that it cannot read.
     */
    default int requiredFeatureLevel() {
        return 1;
    }

    /**
     * Revokes a join token so that no more nodes can join with it.
     *
     * @param cascade whether to also quarantine every node that joined with the token, except the last active manager
     */
    record RevokeToken(TokenId token, boolean cascade) implements Command {
        public RevokeToken {
            Objects.requireNonNull(token);
        }
    }

    /**
     * Permanently removes a node, at its own or an operator's request. Rejected for the last active manager.
     *
     * @param reason a message with at most one argument of up to {@code ClusterLimits.MAX_REASON_LENGTH} characters
     */
    record RemoveNode(NodeId node, Message reason) implements Command {
        public RemoveNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(reason);
        }

        /** Creates a command with a reason that the caller wrote. The cluster's own reasons have message codes. */
        public RemoveNode(NodeId node, String reason) {
            this(node, Message.text(reason));
        }
    }

    /**
     * Quarantines a node, which removes it from every other node's WireGuard configuration. Replaces an existing
     * quarantine that has an expiry. Rejected for a pending node and for the last active manager.
     *
     * @param reason at most {@code ClusterLimits.MAX_REASON_LENGTH} characters
     * @param duration how long the quarantine lasts, from 1 second to {@code ClusterLimits.MAX_QUARANTINE_DURATION},
     *     counted from {@link FabricStateView#time}; null for no expiry
     */
    record QuarantineNode(
            NodeId node, String reason, @Nullable Duration duration) implements Command {
        public QuarantineNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(reason);
        }

        /** Creates a command that quarantines a node until it is released. */
        public QuarantineNode(NodeId node, String reason) {
            this(node, reason, null);
        }
    }

    record ReleaseNode(NodeId node) implements Command {
        public ReleaseNode {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Starts a rotation of a node's WireGuard keys; see {@code KeyRotation}. Rejected for a device, an inactive node
     * and a node that is already rotating.
     */
    record RotateNodeKey(NodeId node) implements Command {
        public RotateNodeKey {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Adds an address pool. Existing nodes keep their addresses, and do not gain one when the first pool of an address
     * family is added.
     *
     * @param pool a private IPv4 prefix (/8 to /30) or a prefix within {@code fd00::/8} (/48 to /120) that overlaps no
     *     other pool or approved subnet route
     */
    record AddPool(Prefix pool) implements Command {
        public AddPool {
            Objects.requireNonNull(pool);
        }
    }

    /**
     * Removes an address pool in which no address is leased, reserved or held for a token. Cooldowns in it end. If the
     * cluster has no devices, the gateways give up their shared address in the pool, and are reset if it was their
     * last.
     */
    record RemovePool(Prefix pool) implements Command {
        public RemovePool {
            Objects.requireNonNull(pool);
        }
    }

    /**
     * Reserves an overlay address for the node with the given name, which need not have joined yet. A name can have one
     * reservation per address family.
     */
    record ReserveAddress(Address address, NodeName name) implements Command {
        public ReserveAddress {
            Objects.requireNonNull(address);
            Objects.requireNonNull(name);
        }
    }

    /**
     * Makes an IP address available for allocation. The address must be reserved, or recently released and not yet
     * reusable.
     */
    record ReleaseAddress(Address address) implements Command {
        public ReleaseAddress {
            Objects.requireNonNull(address);
        }
    }

    /**
     * Adds an operator credential with a unique ID and name. Managers store only a hash of its secret, which the caller
     * generates.
     *
     * @param operator the credential; its owner, expiry and provenance are ignored
     * @param owner the name or ID of the user who will hold it; an unknown name creates a local user
     * @param ttl null for no expiry
     */
    record CreateOperator(
            Operator operator,
            @Nullable String owner,
            @Nullable Duration ttl,
            @Nullable String description) implements Command {
        public CreateOperator {
            Objects.requireNonNull(operator);
        }

        public CreateOperator(Operator operator) {
            this(operator, null, null, null);
        }
    }

    /** Deletes an operator, which invalidates its credential. Rejected for the last admin. */
    record RevokeOperator(OperatorId operator) implements Command {
        public RevokeOperator {
            Objects.requireNonNull(operator);
        }
    }

    /**
     * Approves a node and its name. A pending node is added to the mesh. Policies, reservations and DNS records can refer
     * to a name that a node chose for itself only after this command.
     */
    record ApproveNode(NodeId node) implements Command {
        public ApproveNode {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Completes a signing key rotation. Signatures of the old key are no longer trusted afterwards. Retiring a token
     * key or CA also revokes the join tokens that depend on it.
     *
     * @param generation the version number of the old key
     */
    record RetireSigningKey(SigningKeyType key, int generation) implements Command {
        public RetireSigningKey {
            Objects.requireNonNull(key);
        }
    }

    /**
     * Replaces the mesh settings. Rejected if the hub topology is requested and no active node is a hub.
     */
    record SetMeshSettings(MeshSettings settings, @Nullable String ifMatch) implements Command {
        public SetMeshSettings(MeshSettings settings) {
            this(settings, null);
        }

        public SetMeshSettings {
            Objects.requireNonNull(settings);
        }
    }

    /**
     * Sets whether a node is a hub, which forwards traffic between other nodes. A node without a reachable endpoint
     * cannot become a hub.
     */
    record SetHub(NodeId node, boolean hub) implements Command {
        public SetHub {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Sets which of a node's advertised subnet routes are approved. Other nodes send traffic for those subnets through
     * it. Routes that are not listed lose their approval.
     *
     * @param sameSite whether routes that overlap those of other nodes lead to the same site. This node
     *     then becomes a standby for any route that another node actively serves
     */
    record ApproveRoutes(
            NodeId node,
            List<Prefix> routes,
            boolean sameSite,
            @Nullable String ifMatch) implements Command {
        public ApproveRoutes(NodeId node, List<Prefix> routes, boolean sameSite) {
            this(node, routes, sameSite, null);
        }

        public ApproveRoutes {
            Objects.requireNonNull(node);
            routes = List.copyOf(routes);
        }

        /** Creates a command that approves a node's subnet routes. They must not overlap another node's routes. */
        public ApproveRoutes(NodeId node, List<Prefix> routes) {
            this(node, routes, false);
        }
    }

    /**
     * Corrects the cluster-wide clock that is used for expiry. It is set to match the managers' clocks and may move
     * backward. Anything that a wrong clock dated in the future is moved to the present and keeps its duration.
     */
    record SetTime() implements Command {}

    /**
     * Allows a node to renew a long-expired certificate. Normal renewal would reject it. The certificate is treated as
     * if it had just expired. The node keeps its name, addresses and keys.
     */
    record RenewNode(NodeId node) implements Command {
        public RenewNode {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Sets when a device (a WireGuard client without an agent) is removed. Its configuration stays valid.
     *
     * @param ttl the lifetime from now on, from 1 second to {@code ClusterLimits.MAX_DEVICE_TTL}; null for no expiry
     */
    record RenewDevice(NodeId device, @Nullable Duration ttl) implements Command {
        public RenewDevice {
            Objects.requireNonNull(device);
        }
    }

    /** Renames a node and moves its address reservations to the new name, which counts as approved. */
    record RenameNode(NodeId node, NodeName name) implements Command {
        public RenameNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(name);
        }
    }

    /**
     * Replaces the tags of a node.
     *
     * @param tags the complete new set: at most {@code ClusterLimits.MAX_TAGS} tags, each 1 to {@code
     *     ClusterLimits.MAX_TAG_LENGTH} printable ASCII characters without spaces
     */
    record TagNode(
            NodeId node, SortedSet<String> tags, @Nullable String ifMatch) implements Command {
        public TagNode(NodeId node, SortedSet<String> tags) {
            this(node, tags, null);
        }

        public TagNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(tags);
        }
    }

    /**
     * Replaces the access policy. A null policy allows all traffic between nodes.
     *
     * @param mergeTenants whether to accept a change that connects tenants or removes the rules of a tenant
     * @param text the YAML from which the submitting manager has parsed the policy; null if there is none
     */
    record SetPolicy(
            @Nullable AccessPolicy policy,
            boolean mergeTenants,
            @Nullable String ifMatch,
            @Nullable String text) implements Command {
        public SetPolicy(@Nullable AccessPolicy policy, boolean mergeTenants) {
            this(policy, mergeTenants, null, null);
        }

        /** Creates a command that is rejected if it would merge tenants. */
        public SetPolicy(@Nullable AccessPolicy policy) {
            this(policy, false);
        }
    }

    /**
     * Changes the cluster's DNS domain and custom DNS records.
     *
     * @param domain the new domain; null to leave it unchanged
     * @param add records to add; their names must not belong to a node
     * @param remove names whose records are deleted, before any are added
     */
    record ChangeDns(@Nullable String domain, List<DnsRecord> add, List<DnsName> remove) implements Command {
        public ChangeDns {
            add = List.copyOf(add);
            remove = List.copyOf(remove);
        }
    }

    /** Sets the upstream DNS servers of a private domain. An empty server list removes the domain. */
    record SetDnsUpstream(DnsUpstream upstream) implements Command {
        public SetDnsUpstream {
            Objects.requireNonNull(upstream);
        }
    }

    /**
     * Sets the OpenID Connect provider through which users sign in. Null disables sign-in and ends all sessions. A
     * confidential client keeps its stored secret, and is rejected if it has none; set one through the REST API.
     */
    record SetIdentityProvider(@Nullable IdentityProvider provider) implements Command {}

    /** Gives a node a tag for a limited time, or replaces the expiry of such a tag. */
    record GrantTag(NodeId node, String tag, Duration duration, String reason) implements Command {
        public GrantTag {
            Objects.requireNonNull(node);
            Objects.requireNonNull(tag);
            Objects.requireNonNull(duration);
            Objects.requireNonNull(reason);
        }
    }

    /** Replaces the join rules. The nodes that a rule has admitted stay. */
    record SetJoinRules(List<JoinRule> rules) implements Command {
        public SetJoinRules {
            rules = List.copyOf(rules);
        }
    }

    /**
     * Ends all access that a user owns or has created, and keeps the user from signing in.
     *
     * @param user the user's ID
     * @param keepInfrastructure whether to keep the user's join rules, and the nodes that the user admitted but does not own
     */
    record RemoveUser(String user, boolean keepInfrastructure) implements Command {
        public RemoveUser {
            Objects.requireNonNull(user);
        }
    }

    /** Lets a removed user, given by ID, sign in and own nodes again. Nothing that the removal has ended comes back. */
    record RestoreUser(String user) implements Command {
        public RestoreUser {
            Objects.requireNonNull(user);
        }
    }

    /** Ends all access of a user, who is given by ID, until {@link ResumeUser}. Deletes nothing. */
    record SuspendUser(String user, String reason) implements Command {
        public SuspendUser {
            Objects.requireNonNull(user);
            Objects.requireNonNull(reason);
        }
    }

    /** Ends the suspension of a user, who is given by ID. */
    record ResumeUser(String user) implements Command {
        public ResumeUser {
            Objects.requireNonNull(user);
        }
    }

    /**
     * Moves a user, who is given by ID or approved name, to another account. If that account has signed in already, the
     * two users become one with the first one's name. The user's ID changes.
     */
    record LinkUser(String user, String issuer, String subject) implements Command {
        public LinkUser {
            Objects.requireNonNull(user);
            Objects.requireNonNull(issuer);
            Objects.requireNonNull(subject);
        }
    }

    /**
     * Gives a peer or device another owner, and restarts its sign-in.
     *
     * @param owner the ID or approved name of a user; null for no owner
     */
    record SetNodeOwner(NodeId node, @Nullable String owner) implements Command {
        public SetNodeOwner {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Extends or ends the sign-in of a user's node.
     *
     * @param ttl the lifetime from now on, from zero to the expiry in the sign-in settings
     */
    record SetNodeExpiry(NodeId node, Duration ttl) implements Command {
        public SetNodeExpiry {
            Objects.requireNonNull(node);
            Objects.requireNonNull(ttl);
        }
    }

    /** Changes and approves the name by which the access policy selects a user, who is given by ID. */
    record RenameUser(String user, String name) implements Command {
        public RenameUser {
            Objects.requireNonNull(user);
            Objects.requireNonNull(name);
        }
    }

    /** Replaces the groups of a local user, who is given by ID. */
    record SetUserGroups(String user, SortedSet<String> groups) implements Command {
        public SetUserGroups {
            Objects.requireNonNull(user);
            Objects.requireNonNull(groups);
        }
    }

    /** A command that only the cluster itself submits.  */
    non-sealed interface Internal extends Command {}

    /** Creates a service, or changes its tag. */
    record SetService(NodeName name, String tag) implements Command {
        public SetService {
            Objects.requireNonNull(name);
            Objects.requireNonNull(tag);
        }
    }

    /** Removes a service. No node can choose its name afterwards. */
    record RemoveService(NodeName name) implements Command {
        public RemoveService {
            Objects.requireNonNull(name);
        }
    }
}

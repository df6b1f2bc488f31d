package io.wgfabric.core.internal.command;

import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.api.internal.state.PresharedKeyState;
import io.wgfabric.api.internal.state.ProviderAccount;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.GatewaySettings;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A command that only the cluster itself submits. The cluster acts on its own behalf or for a node. These commands are
 * not public API, because they carry keys, IDs or check results that only the creating component can provide.
 */
public sealed interface InternalCommand extends Command.Internal {
    /**
     * Creates the cluster. This is the first command in every log.
     *
     * @param featureLevel the initial feature level
     * @param pools the initial address pools; {@link Command.AddPool} adds more
     * @param caCertificate the DER-encoded CA certificate
     * @param secrets the cluster's sealed private keys by name
     * @param publicKeys the public keys by name, each a DER-encoded X.509 SubjectPublicKeyInfo or certificate
     */
    record BootstrapCluster(
            ClusterId cluster,
            int featureLevel,
            List<Prefix> pools,
            Bytes caCertificate,
            SortedMap<String, Bytes> secrets,
            SortedMap<String, Bytes> publicKeys,
            Operator admin)
            implements InternalCommand {
        public BootstrapCluster {
            Objects.requireNonNull(cluster);
            Objects.requireNonNull(pools);
            Objects.requireNonNull(caCertificate);
            Objects.requireNonNull(secrets);
            Objects.requireNonNull(publicKeys);
            Objects.requireNonNull(admin);
        }
    }

    /**
     * Creates a join token. The validity period is relative to the state's time, so that a retry through another
     * manager produces an identical command.
     *
     * @param notBefore the start of the validity period; null for now
     * @param ttl the length of the validity period
     * @param uses the maximum number of joins; 0 for unlimited
     * @param needsApproval whether joining nodes need an operator's approval; not allowed for managers
     * @param grace how long its ephemeral nodes can be offline; null for {@link ClusterLimits#DEFAULT_EPHEMERAL_GRACE}
     * @param name the name that the joining node gets, whatever name it asks for; null to let the node choose
     * @param owner the name or ID of the local user who owns the nodes; an unknown name creates that user
     * @param groups the owner's new groups; null to leave them unchanged
     */
    record CreateToken(
            TokenId token,
            NodeRole role,
            @Nullable Instant notBefore,
            Duration ttl,
            int uses,
            SortedSet<String> tags,
            @Nullable Address address,
            boolean ephemeral,
            boolean needsApproval,
            @Nullable Duration grace,
            @Nullable NodeName name,
            @Nullable String description,
            @Nullable String owner,
            @Nullable SortedSet<String> groups)
            implements InternalCommand {
        public CreateToken {
            Objects.requireNonNull(token);
            Objects.requireNonNull(role);
            Objects.requireNonNull(ttl);
            Objects.requireNonNull(tags);
        }
    }

    /**
     * Adds a node to the cluster. It atomically consumes one use of the token, allocates addresses and registers the
     * keys.
     *
     * @param token the join token; null only for a manager that joins while there is no other manager
     * @param name the node name; null to derive it from the node ID
     * @param services the manager's service addresses; null for a peer
     */
    record JoinNode(
            @Nullable TokenId token,
            NodeId node,
            NodeRole role,
            @Nullable NodeName name,
            NodePublicKeys keys,
            NodeEndpoints endpoints,
            @Nullable ManagerEndpoints services)
            implements InternalCommand {
        public JoinNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(role);
            keys.requireValidForAgent(role);
            // The state machine assigns the PSK generation.
            keys = keys.withGeneration(0);
            Objects.requireNonNull(endpoints);
        }
    }

    /** Updates the endpoints of a node and, for a manager, its service addresses. */
    record UpdateNode(
            NodeId node, NodeEndpoints endpoints, @Nullable ManagerEndpoints services) implements InternalCommand {
        public UpdateNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(endpoints);
        }
    }

    /**
     * Publishes a node's new public key during a key rotation. The key is for the WireGuard interface that is not in
     * use.
     */
    record PublishKey(NodeId node, InterfaceSlot slot, PublicKey key) implements InternalCommand {
        public PublishKey {
            Objects.requireNonNull(node);
            Objects.requireNonNull(slot);
            Objects.requireNonNull(key);
        }
    }

    /**
     * Advances a node's key rotation to its next phase, or aborts it. A phase ends when all online nodes have completed
     * it, and a rotation is aborted when its node goes offline. On abort, pairs that had switched return to the main
     * interface and its keys.
     *
     * @param from the phase to end; the command is rejected if the rotation is in another phase
     */
    record AdvanceRotation(NodeId node, KeyRotation.Phase from, boolean abort) implements InternalCommand {
        public AdvanceRotation {
            Objects.requireNonNull(node);
            Objects.requireNonNull(from);
        }
    }

    /**
     * Adds an audit entry for rejected API requests. It covers requests that never reached the Raft log.
     *
     * @param subject what was requested
     * @param count the number of rejections since the last entry; they are aggregated so that an attacker cannot flood
     *     the log
     */
    record RecordRejection(String subject, CommandRejection.Reason reason, int count) implements InternalCommand {
        public RecordRejection {
            Objects.requireNonNull(subject);
            Objects.requireNonNull(reason);
        }
    }

    /**
     * Raises the feature level. Every manager must support the new level. This cannot
     * be undone.
     */
    record RaiseFeatureLevel(int featureLevel) implements InternalCommand {}

    /**
     * Recovers a cluster that has lost its quorum by removing all managers but one. This starts a new epoch, and any
     * messages from the removed managers belong to the old one. Only the system actor submits this command, on the
     * surviving manager's host.
     *
     * @param epoch the current epoch plus one, so that only one of two concurrent recoveries succeeds
     * @param survivor the manager that remains; in a restore, the manager that joins next
     */
    record RecoverCluster(long epoch, NodeId survivor, String reason) implements InternalCommand {
        public RecoverCluster {
            Objects.requireNonNull(survivor);
            Objects.requireNonNull(reason);
        }
    }

    /**
     * Replaces the key that encrypts the cluster's secrets. All secrets are re-encrypted. The new key is distributed to
     * the active managers.
     *
     * @param generation the current generation plus one
     * @param secrets all secrets of the state by name, sealed with the new key
     * @param wrapped the new key for each active manager, encrypted with its {@link ManagerEndpoints#encryptionKey}
     */
    record RotateSealingKey(int generation, SortedMap<String, Bytes> secrets, SortedMap<NodeId, Bytes> wrapped)
            implements InternalCommand {
        public RotateSealingKey {
            Objects.requireNonNull(secrets);
            Objects.requireNonNull(wrapped);
        }
    }

    /**
     * Restores a node's network access after a time-limited block (quarantine). Rejected if {@code until} is in the
     * future or no longer the expiry time.
     */
    record EndQuarantine(NodeId node, Instant until) implements InternalCommand {
        public EndQuarantine {
            Objects.requireNonNull(node);
            Objects.requireNonNull(until);
        }
    }

    /**
     * Starts a signing key rotation by publishing the next key to all managers.
     *
     * @param generation the newest generation plus one
     * @param sealingGeneration the generation of the sealing key that encrypts {@code secret}
     * @param secret the sealed private key
     * @param publicKey the public key, as in {@link BootstrapCluster#publicKeys}; for a CA, its certificate
     * @param crossCertificate for a CA only: the new CA key, cross-signed by the previous CA
     * @param signerCertificate for a CA only: the certificate that the new CA issued for the netmap signing key
     * @param signerGeneration the generation of that netmap signing key; 0 for none
     */
    record RotateSigningKey(
            SigningKeyType key,
            int generation,
            int sealingGeneration,
            Bytes secret,
            Bytes publicKey,
            @Nullable Bytes crossCertificate,
            @Nullable Bytes signerCertificate,
            int signerGeneration)
            implements InternalCommand {
        public RotateSigningKey {
            Objects.requireNonNull(key);
            Objects.requireNonNull(secret);
            Objects.requireNonNull(publicKey);
        }

        public RotateSigningKey(
                SigningKeyType key, int generation, int sealingGeneration, Bytes secret, Bytes publicKey) {
            this(key, generation, sealingGeneration, secret, publicKey, null, null, 0);
        }
    }

    /** Activates the newest signing key. Submitted once every manager has that key. The old private key is deleted. */
    record ActivateSigningKey(SigningKeyType key, int generation) implements InternalCommand {
        public ActivateSigningKey {
            Objects.requireNonNull(key);
        }
    }

    /**
     * Enables or disables WireGuard pre-shared keys (PSKs). Enabling them sets a new cluster secret; see {@link
     * PresharedKeyState}. Has no effect if they are already in the requested state.
     *
     * @param generation to enable, the current generation plus one; to disable, the current generation
     * @param sealingGeneration the generation of the sealing key that encrypts {@code secret}
     * @param secret the sealed secret; null to disable PSKs
     */
    record SetPresharedKeys(
            int generation, int sealingGeneration, @Nullable Bytes secret) implements InternalCommand {}

    /** Records whether IPv6 is enabled on a node's host. The node keeps its IPv6 address either way. */
    record SetIpv6(NodeId node, boolean enabled) implements InternalCommand {
        public SetIpv6 {
            Objects.requireNonNull(node);
        }
    }

    /** Sets the subnet routes that a node advertises. A route carries no traffic until it is approved. */
    record AdvertiseRoutes(NodeId node, List<Prefix> routes) implements InternalCommand {
        public AdvertiseRoutes {
            Objects.requireNonNull(node);
            routes = List.copyOf(routes);
        }
    }

    /** Makes a standby router the active router for a subnet. Only the system actor submits this command. */
    record ActivateRouter(NodeId node, Prefix route) implements InternalCommand {
        public ActivateRouter {
            Objects.requireNonNull(node);
            Objects.requireNonNull(route);
        }
    }

    /**
     * Sets the gateways, which are the nodes that agentless WireGuard clients connect to.
     *
     * @param settings the gateway settings; without addresses, the current ones are kept or one is allocated
     * @param nodes at most {@link ClusterLimits#MAX_GATEWAYS} hubs; empty to stop serving devices
     * @param sealingGeneration the generation of the sealing key that encrypts {@code secret}
     * @param secret the sealed private key; null to keep the current one
     * @param force whether to accept a change that may disconnect devices
     */
    record SetGateways(
            GatewaySettings settings,
            List<NodeId> nodes,
            int sealingGeneration,
            @Nullable Bytes secret,
            boolean force) implements InternalCommand {
        public SetGateways {
            Objects.requireNonNull(settings);
            nodes = List.copyOf(nodes);
        }
    }

    /**
     * Makes nodes the gateways that replace a WireGuard server, and adds its subnets and clients, all or nothing.
     *
     * @param settings the server's public key, endpoint and addresses
     * @param nodes the gateways, which become hubs; the devices are assigned to the first
     * @param sealingGeneration the generation of the sealing key that encrypts all secrets in this command
     * @param secret the server's sealed private key
     * @param pools the subnets to add; unlike other pools, they need not be private
     * @param routes the routes to approve on every gateway that advertises them
     * @param devices the clients; a name that is not available gets a numeric suffix
     */
    record ImportServer(
            GatewaySettings settings,
            List<NodeId> nodes,
            int sealingGeneration,
            Bytes secret,
            List<Prefix> pools,
            List<Prefix> routes,
            List<AgentlessDeviceSpec> devices)
            implements InternalCommand {
        public ImportServer {
            Objects.requireNonNull(settings);
            Objects.requireNonNull(secret);
            nodes = List.copyOf(nodes);
            pools = List.copyOf(pools);
            routes = List.copyOf(routes);
            devices = List.copyOf(devices);
        }
    }

    /**
     * Adds a device, which is a node without an agent.
     *
     * @param token the join token, which also determines the tags; null if an operator adds the device
     * @param sealingGeneration the generation of the sealing key that encrypts the device's PSK
     * @param ipv4Only whether to allocate no IPv6 address, so that other nodes do not try to connect to one
     */
    record AddDevice(@Nullable TokenId token, AgentlessDeviceSpec device, int sealingGeneration, boolean ipv4Only)
            implements InternalCommand {
        public AddDevice {
            Objects.requireNonNull(device);
        }
    }

    /** Assigns agentless WireGuard clients to a gateway node. It is the gateway of their latest handshake. */
    record MoveDevices(NodeId gateway, List<NodeId> devices) implements InternalCommand {
        public MoveDevices {
            Objects.requireNonNull(gateway);
            devices = List.copyOf(devices);
        }
    }

    /**
     * Creates an isolated group of nodes (a tenant). The group consists of the nodes with the given tag. The command
     * adds an ACL rule that lets those nodes reach each other. Idempotent.
     */
    record AddTenant(String tag) implements InternalCommand {
        public AddTenant {
            Objects.requireNonNull(tag);
        }
    }

    /** A command that takes a hub node out of service or puts it back. Other hubs carry the traffic meanwhile. */
    record BypassHub(NodeId node, boolean bypassed) implements InternalCommand {
        public BypassHub {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Sets the identity provider together with a new client secret.
     *
     * @param secretId a random number, so that a concurrent rotation of the sealing key notices the replacement
     * @param sealingGeneration the generation of the sealing key that encrypts the secret
     */
    record SetIdentityProviderWithSecret(IdentityProvider provider, long secretId, Bytes secret, int sealingGeneration)
            implements InternalCommand {
        private static final String PREFIX = "oidc-client-";

        public SetIdentityProviderWithSecret {
            Objects.requireNonNull(provider.clientAuthMethod());
            Objects.requireNonNull(secret);
        }

        /** Returns the name under which a client secret is stored. */
        public static String secretName(long secretId) {
            return PREFIX + Long.toHexString(secretId);
        }

        /** Returns the name of the client secret among the cluster's secrets. There is at most one. */
        public static Optional<String> findSecret(SortedMap<String, Bytes> secrets) {
            return secrets.tailMap(PREFIX).keySet().stream().findFirst().filter(name -> name.startsWith(PREFIX));
        }
    }

    /**
     * Records that the acting user has signed in: to the web UI, to the CLI or for a node.
     *
     * @param refreshToken encrypted; null if the provider has issued none
     * @param nameVerified whether the provider vouches for the actor's name
     */
    record SignInUser(
            String user, SortedSet<String> groups, @Nullable Bytes refreshToken, boolean nameVerified)
            implements InternalCommand {
        public SignInUser {
            Objects.requireNonNull(user);
            Objects.requireNonNull(groups);
        }
    }

    /** Adds an audit entry for a web UI session that the acting operator credential has opened. */
    record OpenSession() implements InternalCommand {}

    /** Adds an audit entry for a backup that the actor downloads. */
    record DownloadBackup() implements InternalCommand {}

    /** Creates a single-use token for a peer or device that the acting user will own. */
    record EnrollNode(TokenId token, NodeRole role) implements InternalCommand {
        public EnrollNode {
            Objects.requireNonNull(token);
            Objects.requireNonNull(role);
        }
    }

    /** Restarts the lifetime of a node that the acting user owns. */
    record RenewSignIn(NodeId node) implements InternalCommand {
        public RenewSignIn {
            Objects.requireNonNull(node);
        }
    }

    /** Ends the access of a node whose owner's sign-in has expired. Rejected if it has been renewed. */
    record ExpireSignIn(NodeId node) implements InternalCommand {
        public ExpireSignIn {
            Objects.requireNonNull(node);
        }
    }

    /**
     * The result of checking a user at the identity provider.
     *
     * @param signIn the revision of the sign-in that was checked
     * @param groups the user's groups; null if they are unchanged or unknown
     * @param refreshToken the encrypted token that replaces the previous one; null if that stays valid
     */
    record UserCheck(
            String user,
            Revision signIn,
            ProviderAccount.CheckResult result,
            @Nullable SortedSet<String> groups,
            @Nullable Bytes refreshToken) {
        public UserCheck {
            Objects.requireNonNull(user);
            Objects.requireNonNull(signIn);
            Objects.requireNonNull(result);
        }
    }

    /** Records the results of checks. Those of replaced sign-ins are ignored. */
    record RecheckUsers(List<UserCheck> checks) implements InternalCommand {
        public RecheckUsers {
            checks = List.copyOf(checks);
        }
    }

    /**
     * Creates the single-use token of a workload whose JWT a manager has verified.
     *
     * @param token derived from the JWT, so that a replay finds the used token
     * @param ruleVersion when the rule that the manager checked was stored
     * @param expires when the JWT expires
     */
    record AdmitWorkload(TokenId token, String rule, Instant ruleVersion, String subject, Instant expires)
            implements InternalCommand {
        public AdmitWorkload {
            Objects.requireNonNull(token);
            Objects.requireNonNull(rule);
            Objects.requireNonNull(ruleVersion);
            Objects.requireNonNull(subject);
            Objects.requireNonNull(expires);
        }
    }

    /** Removes a temporary tag. Rejected unless it has expired. */
    record ExpireTag(NodeId node, String tag) implements InternalCommand {
        public ExpireTag {
            Objects.requireNonNull(node);
            Objects.requireNonNull(tag);
        }
    }

    /** Records that an operator credential was used for a request that changed nothing. */
    record RecordCredentialUse(OperatorId operator, Instant time) implements InternalCommand {
        public RecordCredentialUse {
            Objects.requireNonNull(operator);
            Objects.requireNonNull(time);
        }
    }

    /** Lists a node as a replica of exactly these services, as far as it is eligible. */
    record SetNodeServices(NodeId node, List<NodeName> services) implements InternalCommand {
        public SetNodeServices {
            Objects.requireNonNull(node);
            services = List.copyOf(services);
            if (services.size() > ClusterLimits.MAX_SERVICES_PER_NODE) {
                throw new IllegalArgumentException(
                        "a node can have at most " + ClusterLimits.MAX_SERVICES_PER_NODE + " services");
            }
        }
    }
}

package io.wgfabric.api;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A wish to change the fabric. All-or-nothing; decided in one place, in one order, the same on every manager. No part
 * is null but those that say so: what reaches the log must be whole, since the machine never throws.
 */
public sealed interface Command {

    /**
     * Returns the cluster level that this command needs for its content, since older managers do not read parts that
     * came later.
     */
    default int contentLevel() {
        return 1;
    }

    /**
     * Makes the cluster; the first command of every log.
     *
     * @param pools the first address pools; {@link AddPool} adds more
     * @param caCertificate the certificate authority's certificate, DER
     * @param secrets the cluster's private keys by name, each sealed: ciphertext only
     * @param publicKeys the public halves by name, as X.509 SubjectPublicKeyInfo or certificate, DER
     * @param admin the first operator
     */
    record BootstrapCluster(
            ClusterId cluster,
            List<Prefix> pools,
            Bytes caCertificate,
            SortedMap<String, Bytes> secrets,
            SortedMap<String, Bytes> publicKeys,
            Operator admin)
            implements Command {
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
     * Makes a token. Its times are the state's, so that the same wish through another manager is the same command.
     *
     * @param notBefore the time from which it admits; null for now
     * @param ttl how long it admits from then
     * @param uses how many joins it admits; 0 for any number
     * @param approval true if each node that joins with it waits for an operator's approval, else null; peers alone
     * @param grace how long its ephemeral nodes may be away; null for {@link Limits#EPHEMERAL_GRACE}
     */
    record CreateToken(
            TokenId token,
            Role role,
            @Nullable Instant notBefore,
            Duration ttl,
            int uses,
            SortedSet<String> tags,
            @Nullable Address address,
            boolean ephemeral,
            @Nullable Boolean approval,
            @Nullable Duration grace)
            implements Command {
        public CreateToken {
            Objects.requireNonNull(token);
            Objects.requireNonNull(role);
            Objects.requireNonNull(ttl);
            Objects.requireNonNull(tags);
            // "No approval" is always null, so that equal commands are equal bytes.
            approval = Boolean.TRUE.equals(approval) ? approval : null;
        }

        /** Makes a token whose nodes need no approval. */
        public CreateToken(
                TokenId token,
                Role role,
                @Nullable Instant notBefore,
                Duration ttl,
                int uses,
                SortedSet<String> tags,
                @Nullable Address address,
                boolean ephemeral) {
            this(token, role, notBefore, ttl, uses, tags, address, ephemeral, null, null);
        }

        @Override
        public int contentLevel() {
            if (role == Role.DEVICE) {
                return 7;
            }
            return approval == null && grace == null ? 1 : 2;
        }
    }

    /** @param cascade also quarantine every node that joined with it */
    record RevokeToken(TokenId token, boolean cascade) implements Command {
        public RevokeToken {
            Objects.requireNonNull(token);
        }
    }

    /**
     * Counts a use of the token, gives the addresses, accepts the keys and makes the node, or does none of it.
     *
     * @param token null only where the caller needs none: a manager while there is no other
     * @param name null to have one made from the node's id
     * @param keys the node's public keys
     * @param endpoints the endpoints at which its WireGuard can be reached from outside, by plane
     * @param services how a manager is reached by others; null for a peer
     */
    record JoinNode(
            @Nullable TokenId token,
            NodeId node,
            Role role,
            @Nullable NodeName name,
            NodeKeys keys,
            NodeEndpoints endpoints,
            @Nullable ManagerServices services)
            implements Command {
        public JoinNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(role);
            keys.requireOfAgent(role);
            // The machine decides which generation they are of.
            keys = keys.of(0);
            Objects.requireNonNull(endpoints);
        }

        @Override
        public int contentLevel() {
            return endpoints.requiredLevel();
        }
    }

    /** Tells where a node that came back is reached now. */
    record UpdateNode(
            NodeId node, NodeEndpoints endpoints, @Nullable ManagerServices services) implements Command {
        public UpdateNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(endpoints);
        }

        @Override
        public int contentLevel() {
            return endpoints.requiredLevel();
        }
    }

    /** Takes a node out for good: it left, or an operator removed it. */
    record RemoveNode(NodeId node, String reason) implements Command {
        public RemoveNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(reason);
        }
    }

    /**
     * Cuts a node off. One whose quarantine would end by itself gets another instead.
     *
     * @param period the time after which it ends by itself, counted from the state's time; null for never
     */
    record QuarantineNode(
            NodeId node, String reason, @Nullable Duration period) implements Command {
        public QuarantineNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(reason);
        }

        /** Cuts a node off until it is released. */
        public QuarantineNode(NodeId node, String reason) {
            this(node, reason, null);
        }

        @Override
        public int contentLevel() {
            return period == null ? 1 : 2;
        }
    }

    record ReleaseNode(NodeId node) implements Command {
        public ReleaseNode {
            Objects.requireNonNull(node);
        }
    }

    /** Begins a rotation of a node's keys; see {@link Rotation}. */
    record RotateNodeKey(NodeId node) implements Command {
        public RotateNodeKey {
            Objects.requireNonNull(node);
        }
    }

    /** The rotating node gives the new key of a plane that carries none of its pairs. */
    record PublishKey(NodeId node, Plane plane, PublicKey key) implements Command {
        public PublishKey {
            Objects.requireNonNull(node);
            Objects.requireNonNull(plane);
            Objects.requireNonNull(key);
        }
    }

    /**
     * Ends a phase of a rotation, since every online node has done its part, or gives the rotation up: its node has
     * gone, so pairs that had moved go back to the main plane and its keys.
     *
     * @param from the phase to end; the command is refused if another one has begun
     */
    record AdvanceRotation(NodeId node, Rotation.Phase from, boolean abort) implements Command {
        public AdvanceRotation {
            Objects.requireNonNull(node);
            Objects.requireNonNull(from);
        }
    }

    /**
     * Puts into the audit chain what was refused before it could become a command.
     *
     * @param subject the thing that was asked for
     * @param reason the rule that refused it
     * @param count the number of refusals since the last record, so that an attacker fills no log
     */
    record RecordRefusal(String subject, Rejection.Reason reason, int count) implements Command {
        public RecordRefusal {
            Objects.requireNonNull(subject);
            Objects.requireNonNull(reason);
        }
    }

    /**
     * Lets the cluster use what came with a level, since the software of every manager knows it. It is never taken
     * back.
     *
     * @param level higher than the cluster's
     */
    record RaiseLevel(int level) implements Command {}

    /**
     * Begins a new epoch with one manager, since a majority of the others is lost: they are removed, and whatever they
     * may still say is of the dead epoch. Only the fabric itself asks for it, on the survivor's own machine.
     *
     * @param epoch the new epoch, the one after the present; so two recoveries at once cannot both be meant
     * @param survivor the manager that goes on; a cluster that is restored has it join next
     */
    record RecoverCluster(long epoch, NodeId survivor, String reason) implements Command {
        public RecoverCluster {
            Objects.requireNonNull(survivor);
            Objects.requireNonNull(reason);
        }
    }

    /**
     * Puts the cluster's secrets under a new sealing key, and gives that key to the present managers.
     *
     * @param generation the generation of the new key: one more than that of the old
     * @param secrets all secrets of the state by name, sealed under the new key
     * @param wrapped the new key for each active manager, encrypted to its {@link ManagerServices#key}
     */
    record RotateSealingKey(int generation, SortedMap<String, Bytes> secrets, SortedMap<NodeId, Bytes> wrapped)
            implements Command {
        public RotateSealingKey {
            Objects.requireNonNull(secrets);
            Objects.requireNonNull(wrapped);
        }
    }

    /**
     * Lets the cluster give addresses of one more prefix. Nodes keep those that they have; a node from before the first
     * pool of a family has none of that family.
     */
    record AddPool(Prefix pool) implements Command {
        public AddPool {
            Objects.requireNonNull(pool);
        }
    }

    /**
     * Keeps an address for the node of a name: the one that has it now, or the next that joins. One of each family for
     * a name.
     */
    record ReserveAddress(Address address, NodeName name) implements Command {
        public ReserveAddress {
            Objects.requireNonNull(address);
            Objects.requireNonNull(name);
        }
    }

    /** Drops an address's reservation; if it has none, ends its rest. */
    record ReleaseAddress(Address address) implements Command {
        public ReleaseAddress {
            Objects.requireNonNull(address);
        }
    }

    /**
     * Adds an operator. His credential is made by whoever asks; the managers learn the hash of its secret alone.
     *
     * @param operator with an id and a name that no other has
     */
    record CreateOperator(Operator operator) implements Command {
        public CreateOperator {
            Objects.requireNonNull(operator);
        }
    }

    /** Forgets an operator, so that his credential is good for nothing any more; refused for the last admin. */
    record RevokeOperator(OperatorId operator) implements Command {
        public RevokeOperator {
            Objects.requireNonNull(operator);
        }
    }

    /** Lets a pending node into the mesh. */
    record ApproveNode(NodeId node) implements Command {
        public ApproveNode {
            Objects.requireNonNull(node);
        }
    }

    /**
     * Ends a quarantine whose time is over; only the fabric itself asks for it.
     *
     * @param until the time at which it was to end; the command is refused before, and if the end is another by now
     */
    record EndQuarantine(NodeId node, Instant until) implements Command {
        public EndQuarantine {
            Objects.requireNonNull(node);
            Objects.requireNonNull(until);
        }
    }

    /**
     * Begins a rotation of a signing key: makes the next one known to every manager.
     *
     * @param generation the generation of the next key: one more than that of the newest
     * @param sealing the generation of the sealing key that the secret is sealed under
     * @param secret the private key, sealed
     * @param publicKey the public half, as in {@link BootstrapCluster#publicKeys}; an authority's certificate
     * @param cross for an authority alone: the same key, certified by the authority before
     * @param signer for an authority alone: the certificate that the key which signs configurations has from it
     * @param signerOf the generation of that key; 0 for none
     */
    record RotateSigningKey(
            SigningKey key,
            int generation,
            int sealing,
            Bytes secret,
            Bytes publicKey,
            @Nullable Bytes cross,
            @Nullable Bytes signer,
            int signerOf)
            implements Command {
        public RotateSigningKey {
            Objects.requireNonNull(key);
            Objects.requireNonNull(secret);
            Objects.requireNonNull(publicKey);
        }

        /** Begins the rotation of a key that is no authority's. */
        public RotateSigningKey(SigningKey key, int generation, int sealing, Bytes secret, Bytes publicKey) {
            this(key, generation, sealing, secret, publicKey, null, null, 0);
        }
    }

    /** Signs with the newest key from now on, since every manager knows it; the old private key is forgotten. */
    record UseSigningKey(SigningKey key, int generation) implements Command {
        public UseSigningKey {
            Objects.requireNonNull(key);
        }
    }

    /**
     * Ends a rotation: what the old key signed is not believed any more.
     *
     * @param generation the generation of the old key
     */
    record RetireSigningKey(SigningKey key, int generation) implements Command {
        public RetireSigningKey {
            Objects.requireNonNull(key);
        }
    }

    /** Sets the policy of the mesh as a whole. Refused if nobody could be a hub where hubs are wanted. */
    record SetMeshPolicy(MeshPolicy policy) implements Command {
        public SetMeshPolicy {
            Objects.requireNonNull(policy);
        }
    }

    /**
     * Switches the pre-shared keys of pairs on, with a new secret of the cluster, or off; see {@link PresharedKeys}.
     * Does nothing if they are so already.
     *
     * @param generation the generation of the new secret, one more than that of the last; that of the present one to
     *     switch off
     * @param sealing the generation of the sealing key that the secret is sealed under
     * @param secret sealed; null to switch off
     */
    record SetPresharedKeys(
            int generation, int sealing, @Nullable Bytes secret) implements Command {}

    /** Sets whether a node forwards between others. Refused for one that the others cannot reach. */
    record SetHub(NodeId node, boolean hub) implements Command {
        public SetHub {
            Objects.requireNonNull(node);
        }
    }

    /** A node says which networks behind it it would forward to; nothing is sent there before that is approved. */
    record OfferRoutes(NodeId node, List<Prefix> networks) implements Command {
        public OfferRoutes {
            Objects.requireNonNull(node);
            networks = List.copyOf(networks);
        }
    }

    /**
     * Approves networks that a node has offered, so that the others send to them through it; those left out are
     * approved no longer.
     *
     * @param sameSite true if networks that overlap with those of other nodes are the same machines, else null. For a
     *     network that another node carries, this one then stands by
     */
    record ApproveRoutes(
            NodeId node, List<Prefix> networks, @Nullable Boolean sameSite) implements Command {
        public ApproveRoutes {
            Objects.requireNonNull(node);
            networks = List.copyOf(networks);
            sameSite = Boolean.TRUE.equals(sameSite) ? sameSite : null;
        }

        /** Approves networks that no other node leads to. */
        public ApproveRoutes(NodeId node, List<Prefix> networks) {
            this(node, networks, null);
        }

        @Override
        public int contentLevel() {
            return sameSite == null ? 1 : 7;
        }
    }

    /**
     * Sets the state's time to what the managers' clocks agree on, also back. What began later than that, by a clock
     * that was wrong, begins now and lasts as long as it was to last.
     */
    record SetTime() implements Command {}

    /**
     * Lets a node back in that was away too long to renew its certificate: from now on it can, for as long as after its
     * expiry. The node keeps its name, its addresses and its keys.
     */
    record RenewNode(NodeId node) implements Command {
        public RenewNode {
            Objects.requireNonNull(node);
        }
    }

    /** Gives a node another name; addresses that are reserved for the old one are reserved for the new one. */
    record RenameNode(NodeId node, NodeName name) implements Command {
        public RenameNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(name);
        }
    }

    /** @param tags all that the node has from now on */
    record TagNode(NodeId node, SortedSet<String> tags) implements Command {
        public TagNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(tags);
        }
    }

    /** @param policy the access policy in force from now on; null if every node may reach every other */
    record SetPolicy(@Nullable AccessPolicy policy) implements Command {
        @Override
        public int contentLevel() {
            return policy != null && policy.selectors().anyMatch(Selector.parse("role:device")::equals) ? 7 : 1;
        }
    }

    /**
     * Changes the names of the fabric that no node has by itself.
     *
     * @param domain null to leave it
     * @param add records with names that no node has
     * @param remove names, with all their records; taken away first
     */
    record ChangeDns(@Nullable String domain, List<DnsRecord> add, List<NodeName> remove) implements Command {
        public ChangeDns {
            add = List.copyOf(add);
            remove = List.copyOf(remove);
        }
    }

    /** Sets the name servers of a private domain; without any the domain has no rule any more. */
    record SetUpstream(Dns.Upstream upstream) implements Command {
        public SetUpstream {
            Objects.requireNonNull(upstream);
        }
    }

    /** Lets a router that stands by for a network carry it; only the fabric itself asks for it. */
    record UseRouter(NodeId node, Prefix network) implements Command {
        public UseRouter {
            Objects.requireNonNull(node);
            Objects.requireNonNull(network);
        }
    }

    /**
     * Names the gateways, and says how devices reach them. An import brings pools and devices along, so that all of it
     * is done or nothing.
     *
     * @param shared without addresses to keep those of before, or to get one from the pools
     * @param nodes hubs, at most {@link Limits#GATEWAYS}; none to serve no device any more
     * @param sealing the generation of the sealing key that all secrets here are sealed under
     * @param secret the private key, sealed; null if it stays
     */
    record SetGateways(
            Gateways shared,
            List<NodeId> nodes,
            int sealing,
            @Nullable Bytes secret,
            List<Prefix> pools,
            List<Device> devices)
            implements Command {
        public SetGateways {
            Objects.requireNonNull(shared);
            nodes = List.copyOf(nodes);
            pools = List.copyOf(pools);
            devices = List.copyOf(devices);
        }
    }

    /**
     * Makes a node without an agent.
     *
     * @param token the token that admits it and gives its tags; null if an operator asks
     * @param sealing the generation of the sealing key that its pre-shared key is sealed under
     */
    record AddDevice(@Nullable TokenId token, Device device, int sealing) implements Command {
        public AddDevice {
            Objects.requireNonNull(device);
        }
    }

    /** Routes devices through the gateway with which they shook hands last; only the fabric itself asks for it. */
    record MoveDevices(NodeId gateway, List<NodeId> devices) implements Command {
        public MoveDevices {
            Objects.requireNonNull(gateway);
            devices = List.copyOf(devices);
        }
    }
}

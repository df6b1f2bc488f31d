package io.wgfabric.core.state;

import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Command;
import io.wgfabric.api.DeviceSpec;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.KeyRotation;
import io.wgfabric.api.Limits;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PresharedKeyState;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Role;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.TokenId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A command that the fabric makes for itself or for a node. It carries keys, ids or checks that only the class which
 * makes it can provide, so it is no part of the API.
 */
public sealed interface InternalCommand extends Command.Internal {
    /**
     * Makes the cluster; the first command of every log.
     *
     * @param pools the first address pools; {@link Command.AddPool} adds more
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
     * Makes a token. Its times are the state's, so that the same wish through another manager is the same command.
     *
     * @param notBefore the time from which it admits; null for now
     * @param ttl how long it admits from then
     * @param uses how many joins it admits; 0 for any number
     * @param approval true if each node that joins with it waits for an operator's approval, else null; peers alone
     * @param grace how long its ephemeral nodes may be away; null for {@link Limits#DEFAULT_EPHEMERAL_GRACE}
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
            implements InternalCommand {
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
        public int contentFeatureLevel() {
            if (role == Role.DEVICE) {
                return 7;
            }
            return approval == null && grace == null ? 1 : 2;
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
            implements InternalCommand {
        public JoinNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(role);
            keys.requireValidForAgent(role);
            // The machine decides which generation they are of.
            keys = keys.withGeneration(0);
            Objects.requireNonNull(endpoints);
        }

        @Override
        public int contentFeatureLevel() {
            return endpoints.requiredFeatureLevel();
        }
    }

    /** Tells where a node that came back is reached now. */
    record UpdateNode(
            NodeId node, NodeEndpoints endpoints, @Nullable ManagerServices services) implements InternalCommand {
        public UpdateNode {
            Objects.requireNonNull(node);
            Objects.requireNonNull(endpoints);
        }

        @Override
        public int contentFeatureLevel() {
            return endpoints.requiredFeatureLevel();
        }
    }

    /** The rotating node gives the new key of a plane that carries none of its pairs. */
    record PublishKey(NodeId node, InterfaceSlot plane, PublicKey key) implements InternalCommand {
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
    record AdvanceRotation(NodeId node, KeyRotation.Phase from, boolean abort) implements InternalCommand {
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
    record RecordRefusal(String subject, Rejection.Reason reason, int count) implements InternalCommand {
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
    record RaiseLevel(int level) implements InternalCommand {}

    /**
     * Begins a new epoch with one manager, since a majority of the others is lost: they are removed, and whatever they
     * may still say is of the dead epoch. Only the fabric itself asks for it, on the survivor's own machine.
     *
     * @param epoch the new epoch, the one after the present; so two recoveries at once cannot both be meant
     * @param survivor the manager that goes on; a cluster that is restored has it join next
     */
    record RecoverCluster(long epoch, NodeId survivor, String reason) implements InternalCommand {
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
            implements InternalCommand {
        public RotateSealingKey {
            Objects.requireNonNull(secrets);
            Objects.requireNonNull(wrapped);
        }
    }

    /**
     * Ends a quarantine whose time is over; only the fabric itself asks for it.
     *
     * @param until the time at which it was to end; the command is refused before, and if the end is another by now
     */
    record EndQuarantine(NodeId node, Instant until) implements InternalCommand {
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
            SigningKeyType key,
            int generation,
            int sealing,
            Bytes secret,
            Bytes publicKey,
            @Nullable Bytes cross,
            @Nullable Bytes signer,
            int signerOf)
            implements InternalCommand {
        public RotateSigningKey {
            Objects.requireNonNull(key);
            Objects.requireNonNull(secret);
            Objects.requireNonNull(publicKey);
        }

        /** Begins the rotation of a key that is no authority's. */
        public RotateSigningKey(SigningKeyType key, int generation, int sealing, Bytes secret, Bytes publicKey) {
            this(key, generation, sealing, secret, publicKey, null, null, 0);
        }
    }

    /** Signs with the newest key from now on, since every manager knows it; the old private key is forgotten. */
    record UseSigningKey(SigningKeyType key, int generation) implements InternalCommand {
        public UseSigningKey {
            Objects.requireNonNull(key);
        }
    }

    /**
     * Switches the pre-shared keys of pairs on, with a new secret of the cluster, or off; see {@link PresharedKeyState}.
     * Does nothing if they are so already.
     *
     * @param generation the generation of the new secret, one more than that of the last; that of the present one to
     *     switch off
     * @param sealing the generation of the sealing key that the secret is sealed under
     * @param secret sealed; null to switch off
     */
    record SetPresharedKeys(
            int generation, int sealing, @Nullable Bytes secret) implements InternalCommand {}

    /** A node says which networks behind it it would forward to; nothing is sent there before that is approved. */
    record OfferRoutes(NodeId node, List<Prefix> networks) implements InternalCommand {
        public OfferRoutes {
            Objects.requireNonNull(node);
            networks = List.copyOf(networks);
        }
    }

    /** Lets a router that stands by for a network carry it; only the fabric itself asks for it. */
    record UseRouter(NodeId node, Prefix network) implements InternalCommand {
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
     * @param nodes hubs, at most {@link Limits#MAX_GATEWAYS}; none to serve no device any more
     * @param sealing the generation of the sealing key that all secrets here are sealed under
     * @param secret the private key, sealed; null if it stays
     */
    record SetGateways(
            GatewaySettings shared,
            List<NodeId> nodes,
            int sealing,
            @Nullable Bytes secret,
            List<Prefix> pools,
            List<DeviceSpec> devices)
            implements InternalCommand {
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
    record AddDevice(@Nullable TokenId token, DeviceSpec device, int sealing) implements InternalCommand {
        public AddDevice {
            Objects.requireNonNull(device);
        }
    }

    /** Routes devices through the gateway with which they shook hands last; only the fabric itself asks for it. */
    record MoveDevices(NodeId gateway, List<NodeId> devices) implements InternalCommand {
        public MoveDevices {
            Objects.requireNonNull(gateway);
            devices = List.copyOf(devices);
        }
    }

    /**
     * Sets the nodes with a tag apart, in one decision: the topology becomes that of hubs, and the access policy gets a
     * rule by which those nodes reach each other. Does nothing that is so already.
     */
    record AddTenant(String tag) implements InternalCommand {
        public AddTenant {
            Objects.requireNonNull(tag);
        }
    }

    /** Lets the spokes use other hubs than this one, or this one again. */
    record BypassHub(NodeId node, boolean bypassed) implements InternalCommand {
        public BypassHub {
            Objects.requireNonNull(node);
        }
    }
}

package io.wgfabric.api;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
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

    /** @param cascade also quarantine every node that joined with it */
    record RevokeToken(TokenId token, boolean cascade) implements Command {
        public RevokeToken {
            Objects.requireNonNull(token);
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

    /** Sets whether a node forwards between others. Refused for one that the others cannot reach. */
    record SetHub(NodeId node, boolean hub) implements Command {
        public SetHub {
            Objects.requireNonNull(node);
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

    /** @param provider the one at which people sign in from now on; null for none, which ends their sessions */
    record SetIdentityProvider(@Nullable IdentityProvider provider) implements Command {}

    /** The fabric makes commands of this kind for itself and its nodes. Applications neither make nor implement them. */
    non-sealed interface Internal extends Command {}
}

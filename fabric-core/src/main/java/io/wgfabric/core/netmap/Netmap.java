package io.wgfabric.core.netmap;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.KeyRotation;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Revision;
import io.wgfabric.api.Role;
import io.wgfabric.api.Selector;
import io.wgfabric.api.SigningKeyGenerations;
import io.wgfabric.api.SigningKeyType;
import io.wgfabric.api.StateVersion;
import io.wgfabric.api.Topology;
import io.wgfabric.core.access.FilterRule;
import io.wgfabric.core.access.FlowEndpoint;
import io.wgfabric.core.access.PacketFilterCompiler;
import io.wgfabric.core.crypto.CaCertificate;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.state.SigningRules;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a mesh: all active nodes, the receiver among them. It is the same for every node of the mesh, so
 * that one encoding and one signature serve all of them, however many they are; each computes its own part. Only in a
 * hub topology a node that is no hub gets one of its own ({@link NetmapViews}), since what concerns other such nodes
 * does not concern it.
 *
 * @param revision the revision of the state that it shows; a node refuses one that is older than what it has
 * @param members the nodes in the order of their ids
 * @param oldestSigner the oldest generation of keys that sign configurations; those before it are retired for good.
 *     Null, as first written, for 1
 * @param authorities those of the cluster that are to be believed from now on, and no others, the one that issues
 *     first; null, as first written, while the first one was not rotated
 * @param topology null, as first written, for {@link Topology#MESH}
 * @param spoke the one node that it is for; null, as first written, for all
 * @param rules the rules of the access policy, with each group's members in its place; null, as first written, for
 *     none: each node lets in all others
 * @param dns null, as first written, for {@link DnsSettings#DEFAULT}
 * @param gateways null while the cluster never had a gateway
 */
public record Netmap(
        ClusterId cluster,
        long epoch,
        Revision revision,
        int mtu,
        List<Prefix> pools,
        List<Member> members,
        @Nullable Integer oldestSigner,
        @Nullable List<CaCertificate> authorities,
        @Nullable Topology topology,
        @Nullable Spoke spoke,
        @Nullable List<AccessRule> rules,
        @Nullable DnsSettings dns,
        @Nullable GatewaySettings gateways) {
    /**
     * The MTU that fits into an Ethernet frame over IPv6 with WireGuard's 60 bytes and to spare, as wg-quick has it.
     */
    public static final int DEFAULT_MTU = 1420;

    public Netmap {
        Objects.requireNonNull(cluster);
        Objects.requireNonNull(revision);
        pools = List.copyOf(pools);
        members = List.copyOf(members);
        authorities = authorities == null ? null : List.copyOf(authorities);
        rules = rules == null ? null : List.copyOf(rules);
    }

    /** Makes the configuration of a cluster without an access policy. */
    public Netmap(
            ClusterId cluster,
            long epoch,
            Revision revision,
            int mtu,
            List<Prefix> pools,
            List<Member> members,
            @Nullable Integer oldestSigner,
            @Nullable List<CaCertificate> authorities,
            @Nullable Topology topology,
            @Nullable Spoke spoke) {
        this(
                cluster,
                epoch,
                revision,
                mtu,
                pools,
                members,
                oldestSigner,
                authorities,
                topology,
                spoke,
                null,
                null,
                null);
    }

    /** Makes the configuration of a mesh in a cluster whose first key is not retired. */
    public Netmap(ClusterId cluster, long epoch, Revision revision, int mtu, List<Prefix> pools, List<Member> members) {
        this(cluster, epoch, revision, mtu, pools, members, null, null, null, null);
    }

    /**
     * The part that makes a netmap the configuration of one node, which talks to hubs alone.
     *
     * @param receiver the node that it is for; no other may use it
     * @param routes the networks behind nodes that it is not told of
     * @param filter the rules by which it lets packets in, since it does not know who the others are; null while there
     *     is no access policy
     */
    public record Spoke(
            NodeId receiver, List<Prefix> routes, @Nullable List<FilterRule> filter) {
        public Spoke {
            routes = List.copyOf(routes);
            filter = filter == null ? null : List.copyOf(filter);
        }

        /** Makes the part for a cluster without an access policy. */
        public Spoke(NodeId receiver, List<Prefix> routes) {
            this(receiver, routes, null);
        }
    }

    /** Returns the rules by which a node of it lets packets in; empty if it lets in everything. */
    public Optional<List<FilterRule>> filterOf(Member self) {
        if (spoke != null) {
            return Optional.ofNullable(spoke.filter());
        }
        if (rules == null) {
            return Optional.empty();
        }
        PacketFilterCompiler filters = new PacketFilterCompiler(
                rules, members.stream().map(Member::party).toList(), pools);
        List<FilterRule> filter = new ArrayList<>(filters.compile(self.party(), self.behind()));
        if (self.isGateway()) {
            filter.addAll(filters.compileForDevices(
                    devices().stream().map(Member::party).toList(),
                    devices().stream()
                            .flatMap(device -> device.behind().stream())
                            .toList()));
        }
        return Optional.of(filter);
    }

    /** Returns the members that have an agent, and so have tunnels with each other. */
    public List<Member> agents() {
        return gateways == null
                ? members
                : members.stream().filter(member -> !member.isDevice()).toList();
    }

    /** Returns the members that are reached through gateways. */
    public List<Member> devices() {
        return gateways == null
                ? List.of()
                : members.stream().filter(Member::isDevice).toList();
    }

    /** Whether the access policy opens any port of one node to another. */
    public boolean opensAny(Member from, Member to) {
        FlowEndpoint source = from.party();
        FlowEndpoint target = to.party();
        return rules == null
                || rules.stream().anyMatch(rule -> source.matches(rule.from()) && target.matches(rule.to()));
    }

    /** Whether nodes have a tunnel with the hubs alone. */
    public boolean isHubbed() {
        return topology == Topology.HUB;
    }

    /** Returns the names by which nodes are found, beside their own. */
    public DnsSettings names() {
        return dns == null ? DnsSettings.DEFAULT : dns;
    }

    /** Whether the keys of any node are being rotated. */
    public boolean isRotating() {
        return members.stream().anyMatch(member -> member.rotation() != null);
    }

    /** Returns the oldest generation of keys that is still believed. */
    public int signersFrom() {
        return oldestSigner == null ? 1 : oldestSigner;
    }

    /**
     * A node as others need to know it.
     *
     * @param joined the time when it joined, in milliseconds: the newer one of a pair initiates
     * @param api the address of its REST interface, if it is a manager
     * @param hub whether it was told to forward between others, or not to; absent for what its role says
     * @param routes the networks behind it that are sent to it; absent if there are none
     * @param tags those of its tags that the access policy names; absent if there are none
     * @param gateway the gateway that carries a device; a gateway names itself; absent for other nodes
     */
    public record Member(
            NodeId id,
            NodeName name,
            Role role,
            List<Address> addresses,
            NodeKeys keys,
            NodeEndpoints endpoints,
            Instant joined,
            @Nullable String api,
            @Nullable KeyRotation rotation,
            @Nullable Boolean hub,
            @Nullable List<Prefix> routes,
            @Nullable SortedSet<String> tags,
            @Nullable NodeId gateway) {
        public Member {
            Objects.requireNonNull(id);
            Objects.requireNonNull(name);
            Objects.requireNonNull(role);
            addresses = List.copyOf(addresses);
            Objects.requireNonNull(keys);
            Objects.requireNonNull(endpoints);
            Objects.requireNonNull(joined);
            routes = routes == null ? null : List.copyOf(routes);
        }

        /** Makes a node without tags. */
        public Member(
                NodeId id,
                NodeName name,
                Role role,
                List<Address> addresses,
                NodeKeys keys,
                NodeEndpoints endpoints,
                Instant joined,
                @Nullable String api,
                @Nullable KeyRotation rotation,
                @Nullable Boolean hub,
                @Nullable List<Prefix> routes) {
            this(id, name, role, addresses, keys, endpoints, joined, api, rotation, hub, routes, null, null);
        }

        /** Makes a node that forwards nothing. */
        public Member(
                NodeId id,
                NodeName name,
                Role role,
                List<Address> addresses,
                NodeKeys keys,
                NodeEndpoints endpoints,
                Instant joined,
                @Nullable String api,
                @Nullable KeyRotation rotation) {
            this(id, name, role, addresses, keys, endpoints, joined, api, rotation, null, null);
        }

        /** @param tagged the tags that the access policy names */
        static Member of(Node node, Set<String> tagged) {
            @Nullable SortedSet<String> tags = null;
            if (!Collections.disjoint(node.tags(), tagged)) {
                tags = new TreeSet<>(node.tags());
                tags.retainAll(tagged);
            }
            return new Member(
                    node.id(),
                    node.name(),
                    node.role(),
                    node.addresses(),
                    node.keys(),
                    node.endpoints(),
                    node.joined().truncatedTo(ChronoUnit.MILLIS),
                    node.services() == null ? null : node.services().api(),
                    node.rotation(),
                    node.routing().isBypassed() ? Boolean.FALSE : node.routing().hub(),
                    node.routing().activeRoutes().isEmpty()
                            ? null
                            : node.routing().activeRoutes(),
                    tags,
                    node.routing().gateway());
        }

        public boolean isDevice() {
            return role == Role.DEVICE;
        }

        /** Whether other nodes need only an entry for it: no route, no rule, no second plane and no other entry. */
        public boolean isPlain() {
            return role == Role.PEER && !isHub() && routes == null && rotation == null;
        }

        /** Whether devices connect to it, as {@link Node#isGateway()} has it. */
        public boolean isGateway() {
            return id.equals(gateway) && isHub();
        }

        /** Returns its addresses and the networks behind it. */
        public List<Prefix> prefixes() {
            return Stream.concat(addresses.stream().map(Address::toPrefix), behind().stream())
                    .toList();
        }

        private List<Prefix> behind() {
            return routes == null ? List.of() : routes;
        }

        private FlowEndpoint party() {
            return FlowEndpoint.of(name, role, tags == null ? Set.of() : tags, addresses);
        }

        /** Whether it forwards between others, as {@link Node#isHub()} has it. */
        public boolean isHub() {
            return !endpoints.addresses().isEmpty() && (hub == null ? role == Role.MGMT : hub);
        }

        /** Whether pairs with this node belong on the spare plane. */
        public boolean isOut() {
            return rotation != null && rotation.isOnSpare();
        }

        /** Whether pairs with this node need the spare plane at all. */
        public boolean usesSpare() {
            return rotation != null && rotation.usesSpare();
        }
    }

    /** Returns the mesh at this view; empty before the cluster was bootstrapped. */
    public static Optional<Netmap> of(FabricView view) {
        return view.cluster().map(cluster -> {
            Set<String> tagged = tagged(cluster);
            return of(
                    cluster,
                    view,
                    view.nodes().stream()
                            .filter(Node::isActive)
                            .map(node -> Member.of(node, tagged))
                            .toList());
        });
    }

    /** Returns the tags that the access policy names; nobody is told of others. */
    static Set<String> tagged(Cluster cluster) {
        return cluster.accessPolicy().stream()
                .flatMap(policy -> policy.expandedRules().stream())
                .flatMap(rule -> Stream.concat(rule.from().stream(), rule.to().stream()))
                .filter(selector -> selector.kind() == Selector.Kind.TAG)
                .map(Selector::value)
                .collect(Collectors.toUnmodifiableSet());
    }

    static Netmap of(Cluster cluster, FabricView view, List<Member> members) {
        int oldest = view.signingKeyGenerations(SigningKeyType.CONFIG).oldest();
        return new Netmap(
                cluster.id(),
                cluster.epoch(),
                view.revision(),
                DEFAULT_MTU,
                cluster.pools(),
                members,
                oldest == 1 ? null : oldest,
                view.signingKeyGenerations(SigningKeyType.AUTHORITY).newest() == 1 ? null : authorities(view),
                cluster.meshSettings().topology() == Topology.MESH
                        ? null
                        : cluster.meshSettings().topology(),
                null,
                cluster.accessPolicy().map(AccessPolicy::expandedRules).orElse(null),
                cluster.dns().equals(DnsSettings.DEFAULT) ? null : cluster.dns(),
                cluster.gateways());
    }

    /**
     * Returns the authorities of a state, the one that issues first.
     *
     * @throws CryptoException if there is no cluster yet, or the state lacks a certificate
     */
    public static List<CaCertificate> authorities(FabricView view) {
        Cluster cluster = view.cluster().orElseThrow(() -> new CryptoException("there is no cluster yet"));
        SigningKeyGenerations keys = view.signingKeyGenerations(SigningKeyType.AUTHORITY);
        CaCertificate oldest = new CaCertificate(keys.oldest(), cluster.caCertificate(), null);
        if (keys.isStable()) {
            return List.of(oldest);
        }
        CaCertificate next = new CaCertificate(
                keys.newest(),
                published(view, SigningRules.nameOf(SigningKeyType.AUTHORITY, keys.newest())),
                published(view, SigningRules.crossOf(keys.newest())));
        return keys.used() == keys.newest() ? List.of(next, oldest) : List.of(oldest, next);
    }

    private static Bytes published(FabricView view, String name) {
        return view.publicKey(name)
                .orElseThrow(() -> new CryptoException("the state has no certificate '" + name + "'"));
    }

    /** Returns the edition, which tells an older configuration from a newer one. */
    public StateVersion edition() {
        return new StateVersion(epoch, revision);
    }

    /** Returns all but the members and the revision: it changes seldom, while members come and go. */
    public Netmap header() {
        return with(Revision.ZERO, List.of());
    }

    /**
     * Returns the part that says of whom and for whom it is, and whom to believe: a node is told of a change of that by
     * a full configuration alone.
     */
    Netmap trusts() {
        Spoke alone = spoke == null ? null : new Spoke(spoke.receiver(), List.of());
        return new Netmap(
                cluster, epoch, Revision.ZERO, 0, List.of(), List.of(), oldestSigner, authorities, null, alone);
    }

    Netmap with(Revision newRevision, List<Member> newMembers) {
        return with(newRevision, newMembers, spoke);
    }

    Netmap with(Revision newRevision, List<Member> newMembers, @Nullable Spoke newSpoke) {
        return new Netmap(
                cluster,
                epoch,
                newRevision,
                mtu,
                pools,
                newMembers,
                oldestSigner,
                authorities,
                topology,
                newSpoke,
                newSpoke == null ? rules : null,
                dns,
                gateways);
    }

    /**
     * Whether a node may use it: a configuration that was signed for another node leaves out nodes that this one needs.
     */
    public boolean isFor(NodeId node) {
        return spoke == null || spoke.receiver().equals(node);
    }

    /** Returns the networks behind nodes that the receiver is not told of; some hub carries them. */
    public List<Prefix> routesBeyondHubs() {
        return spoke == null ? List.of() : spoke.routes();
    }

    public Optional<Member> member(NodeId id) {
        for (Member member : members) {
            if (member.id().equals(id)) {
                return Optional.of(member);
            }
        }
        return Optional.empty();
    }

    /** Returns this configuration with some of its members, for work that concerns no others. */
    public Netmap only(Predicate<Member> kept) {
        return with(revision, members.stream().filter(kept).toList());
    }

    /** Returns {@code HOST:PORT} of every manager's REST interface. */
    public List<String> managerApis() {
        return members.stream().map(Member::api).filter(Objects::nonNull).toList();
    }

    /**
     * Returns the addresses at which managers answer within the fabric, {@code HOST:PORT}; one that listens at a single
     * address does not answer there.
     */
    public List<String> managersWithin() {
        return members.stream()
                .filter(member -> member.api() != null && !member.addresses().isEmpty())
                .map(member -> {
                    String api = String.valueOf(member.api());
                    int port = Integer.parseInt(api.substring(api.lastIndexOf(':') + 1));
                    return new Endpoint(member.addresses().get(0), port).toString();
                })
                .toList();
    }

    /** Whether another netmap says the same but for the revision. */
    public boolean saysTheSameAs(Netmap other) {
        return header().equals(other.header()) && members.equals(other.members);
    }
}

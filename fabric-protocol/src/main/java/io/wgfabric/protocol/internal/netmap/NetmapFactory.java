package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Tenant;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.access.PacketFilterCompiler;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.NodeVisibility.Scope;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds netmaps from the cluster state. A netmap lists the nodes that its {@link Audience} may see, with the rules and
 * DNS records that concern them. When the state advances, the factory keeps the entries of unchanged nodes, and records
 * which netmaps the change can have affected. Not thread-safe.
 */
public final class NetmapFactory {

    /**
     * The nodes that get the same netmap.
     *
     * @param receiver the only such node if the nodes of the scope are hidden from each other, and otherwise null
     */
    public record Audience(Scope scope, @Nullable NodeId receiver) {
        /** The nodes that get the complete netmap. */
        public static final Audience ALL = new Audience(Scope.ALL, null);
    }

    /**
     * An active node, and the versions at which this factory first saw this state of it, and saw it in this audience.
     *
     * @param tenantPolicy the policy of the node's tenant; null if it has none
     */
    private record NodeEntry(
            Node node,
            @Nullable AccessPolicy tenantPolicy,
            Member member,
            Audience audience,
            StateVersion since,
            StateVersion audienceSince) {
        Scope scope() {
            return audience.scope();
        }
    }

    /**
     * What the nodes of one scope know of the others.
     *
     * @param routesViaHubs the subnets of the spokes to which the policy connects them
     * @param services the services with a replica to which the policy connects them; not needed if they see all nodes
     * @param filters null unless they are spokes under a policy
     */
    private record Peers(
            List<Member> members,
            List<Prefix> routesViaHubs,
            Set<NodeName> services,
            @Nullable PacketFilterCompiler filters) {}

    private final Map<NodeId, NodeEntry> entries = new HashMap<>();

    /** All members in the order of a netmap. */
    private final SortedMap<NodeId, Member> allMembers = new TreeMap<>();

    /** Lets the cost of finding a node's peers follow their number, instead of the size of the cluster. */
    private final Map<Scope, SortedMap<NodeId, Member>> membersByScope = new HashMap<>();

    /** The keys of {@link #membersByScope} by tenant, so that the nodes of one tenant need not search all others. */
    private final Map<Optional<String>, Set<Scope>> scopesByTenant = new HashMap<>();

    /** The last version that changed anything that the nodes of a scope know of the others. */
    private final Map<Scope, StateVersion> changedAt = new HashMap<>();

    private final Map<Scope, Peers> peersByScope = new HashMap<>();
    private FabricStateView view;
    private NodeVisibility visibility;
    private Netmap header;
    private Netmap.Disclosure disclosure;

    /** Creates a factory for the state of a bootstrapped cluster. */
    public NetmapFactory(FabricStateView view) {
        this.view = view;
        visibility = NodeVisibility.of(view, null);
        header = Netmap.of(view.cluster().orElseThrow(), view, List.of());
        disclosure = Netmap.Disclosure.of(view.cluster().orElseThrow());
        recordChanges(updateEntries(view.nodes().stream().map(Node::id).toList(), /* force= */ true));
    }

    /** Moves on to a later state. */
    public void advance(FabricStateView later) {
        Netmap previous = header;
        Cluster cluster = later.cluster().orElseThrow();

        Set<NodeId> outdated = new HashSet<>(later.nodesChangedSince(view));
        view = later;
        visibility = NodeVisibility.of(view, visibility);
        header = Netmap.of(cluster, view, List.of());
        boolean hasNewSettings = !header.contentEquals(previous);
        if (hasNewSettings) {
            disclosure = Netmap.Disclosure.of(cluster);
            changedAt.clear();
            peersByScope.clear();
            outdated.addAll(entries.keySet());
        }
        recordChanges(updateEntries(outdated, hasNewSettings));
    }

    /** Returns the old and the new entries of the nodes that have changed. */
    @SuppressWarnings("ReferenceEquality") // States share their unchanged nodes.
    private List<NodeEntry> updateEntries(Collection<NodeId> ids, boolean force) {
        List<NodeEntry> changed = new ArrayList<>();
        for (NodeId id : ids) {
            Node node = view.node(id).filter(Node::isActive).orElse(null);
            NodeEntry old = entries.get(id);
            if (old != null && old.node() == node && old.tenantPolicy() == tenantPolicy(old.node()) && !force) {
                continue;
            }
            if (old != null) {
                remove(old);
                changed.add(old);
            }
            if (node != null) {
                NodeEntry entry = newEntry(node, old);
                add(entry);
                changed.add(entry);
            }
        }
        return changed;
    }

    private @Nullable AccessPolicy tenantPolicy(Node node) {
        return view.tenant(node.tenant()).map(Tenant::policy).orElse(null);
    }

    private void add(NodeEntry entry) {
        NodeId id = entry.node().id();
        entries.put(id, entry);
        allMembers.put(id, entry.member());
        membersByScope.computeIfAbsent(entry.scope(), scope -> new TreeMap<>()).put(id, entry.member());
        scopesByTenant
                .computeIfAbsent(Optional.ofNullable(entry.scope().tenant()), tenant -> new HashSet<>())
                .add(entry.scope());
    }

    private void remove(NodeEntry entry) {
        NodeId id = entry.node().id();
        entries.remove(id);
        allMembers.remove(id);
        membersByScope.computeIfPresent(entry.scope(), (scope, members) -> {
            members.remove(id);
            return members.isEmpty() ? null : members;
        });
        if (!membersByScope.containsKey(entry.scope())) {
            scopesByTenant.computeIfPresent(Optional.ofNullable(entry.scope().tenant()), (tenant, scopes) -> {
                scopes.remove(entry.scope());
                return scopes.isEmpty() ? null : scopes;
            });
        }
    }

    private NodeEntry newEntry(Node node, @Nullable NodeEntry old) {
        Scope scope = visibility.scopeOf(view, node);
        var audience = new Audience(scope, scope.sees(scope) ? null : node.id());
        StateVersion version = stateVersion();
        Member member = Member.of(node, disclosure);
        // Cached netmaps keep the old instance, so an equal one would double their memory.
        return new NodeEntry(
                node,
                tenantPolicy(node),
                old != null && old.member().equals(member) ? old.member() : member,
                audience,
                version,
                old != null && old.audience().equals(audience) ? old.audienceSince() : version);
    }

    private void recordChanges(List<NodeEntry> changed) {
        if (changed.isEmpty()) {
            return;
        }

        // The routes of a router can concern even the nodes from which it is hidden.
        boolean hasRouter = changed.stream().anyMatch(entry -> entry.node().isRouter());
        Predicate<Scope> isConnected = Scope.connectedToAny(
                hasRouter
                        ? List.of(Scope.ALL)
                        : changed.stream().map(NodeEntry::scope).toList());
        boolean affectsSpokes = hasRouter
                || header.rules() != null
                || changed.stream().anyMatch(entry -> !entry.scope().isSpoke());
        StateVersion version = stateVersion();
        Predicate<Scope> isAffected = scope -> isConnected.test(scope) && (affectsSpokes || !scope.isSpoke());
        peersByScope.keySet().removeIf(isAffected);
        changedAt.replaceAll((scope, old) -> isAffected.test(scope) ? version : old);
        changed.forEach(entry -> changedAt.putIfAbsent(entry.scope(), version));
        if (changedAt.size() > 2 * entries.size()) {
            changedAt.keySet().retainAll(membersByScope.keySet());
            peersByScope.keySet().retainAll(changedAt.keySet());
        }
    }

    public StateVersion stateVersion() {
        return header.stateVersion();
    }

    /** Returns the audience to which a node belongs. Empty unless the node is active. */
    public Optional<Audience> audienceOf(NodeId node) {
        return find(node).map(NodeEntry::audience);
    }

    /** Returns the version at which an active node entered its audience. Its netmap must not be older. */
    public StateVersion audienceSince(NodeId node) {
        return find(node).orElseThrow().audienceSince();
    }

    public Set<Audience> audiences() {
        return entries.values().stream().map(NodeEntry::audience).collect(Collectors.toSet());
    }

    private Optional<NodeEntry> find(NodeId node) {
        return Optional.ofNullable(entries.get(node));
    }

    /** Returns false if the netmap of an audience is known to be the same as at an earlier version of this factory. */
    public boolean mayHaveChanged(Audience audience, StateVersion since) {
        return since.isBefore(changedAt.getOrDefault(audience.scope(), stateVersion()))
                || (audience.receiver() != null
                        && since.isBefore(
                                find(audience.receiver()).orElseThrow().since()));
    }

    /** Builds the netmap of {@link Audience#ALL}, or of an audience of the current state. */
    public Netmap netmap(Audience audience) {
        Scope scope = audience.scope();
        Peers peers = peersByScope.computeIfAbsent(scope, this::findPeers);
        List<AccessRule> rules = scope.equals(Scope.ALL) ? Netmap.rulesForAll(view, peers.members()) : scope.rules();
        if (audience.receiver() == null) {
            return header.scopedTo(
                    peers.members(), null, rules, dnsOf(audience, peers), hiddenRoutes(audience, route -> false));
        }
        Member self = find(audience.receiver()).orElseThrow().member();
        List<Member> members = new ArrayList<>(peers.members());
        Netmap.SpokeConfig spoke = null;
        Predicate<Prefix> omitted = route -> false;
        if (scope.isSpoke()) {
            Predicate<Prefix> usable = rules == null
                    ? route -> true
                    : new SubnetRouteFilter(rules, header.dnsOrDefault()).usableBy(List.of(self));
            members.replaceAll(member -> member.filterRoutes(usable));
            omitted = usable.or(self.subnetRoutes()::contains).negate();
            PacketFilterCompiler filters = peers.filters();
            spoke = new Netmap.SpokeConfig(
                    self.id(),
                    Stream.concat(peers.routesViaHubs().stream(), routesWithoutRouter().stream())
                            .filter(usable)
                            .toList(),
                    filters == null ? null : filters.compile(self.flowEndpoint(), self.subnetRoutes()));
        }
        members.add(-Collections.binarySearch(members, self, Comparator.comparing(Member::id)) - 1, self);
        return header.scopedTo(
                members, spoke, spoke == null ? rules : null, dnsOf(audience, peers), hiddenRoutes(audience, omitted));
    }

    /** Returns the scopes with members, except those of other tenants than that of the given scope. */
    private Stream<Scope> candidates(Scope scope) {
        return scope.tenant() == null
                ? membersByScope.keySet().stream()
                : Stream.of(Optional.<String>empty(), Optional.of(scope.tenant()))
                        .flatMap(tenant -> scopesByTenant.getOrDefault(tenant, Set.of()).stream());
    }

    private Peers findPeers(Scope scope) {
        if (scope.equals(Scope.ALL)) {
            return new Peers(List.copyOf(allMembers.values()), List.of(), Set.of(), null);
        }
        List<Member> visible = new ArrayList<>();
        List<Member> behindHubs = new ArrayList<>();
        candidates(scope)
                .filter(scope::isConnectedTo)
                .forEach(other -> (scope.sees(other) ? visible : behindHubs)
                        .addAll(Objects.requireNonNull(membersByScope.get(other))
                                .values()));
        visible.sort(Comparator.comparing(Member::id));
        behindHubs.sort(Comparator.comparing(Member::id));
        // An exit node needs a direct tunnel, so default routes are omitted.
        List<Prefix> routes = behindHubs.stream()
                .flatMap(member -> member.subnetRoutes().stream())
                .filter(route -> route.length() > 0)
                .sorted()
                .toList();
        Set<NodeName> services = Stream.concat(visible.stream(), behindHubs.stream())
                .flatMap(member -> member.services().stream())
                .collect(Collectors.toSet());
        List<AccessRule> rules = scope.rules();
        if (rules == null || !scope.isSpoke()) {
            return new Peers(visible, routes, services, null);
        }
        List<TrafficSourceOrDestination> connected = Stream.concat(visible.stream(), behindHubs.stream())
                .map(Member::flowEndpoint)
                .toList();
        return new Peers(visible, routes, services, new PacketFilterCompiler(rules, connected, header.pools()));
    }

    /**
     * See {@link Netmap#hiddenRoutes}.
     *
     * @param omitted matches the routes that the netmap leaves out although their router is not hidden
     */
    private List<Prefix> hiddenRoutes(Audience audience, Predicate<Prefix> omitted) {
        List<AccessRule> rules = audience.scope().rules();
        // A spoke sends the subnets that it may use to its hub, even if they have no router.
        boolean isSpoke = audience.scope().isSpoke();
        if (rules == null) {
            return isSpoke ? List.of() : routesWithoutRouter();
        }
        boolean usesInternet = rules.stream().anyMatch(rule -> rule.to().contains(PolicySelector.INTERNET));
        List<Prefix> dnsServers = SubnetRouteFilter.upstreamServers(header.dnsOrDefault());
        Predicate<Prefix> mustBeListed = route -> dnsServers.stream().anyMatch(route::contains)
                || (usesInternet && SubnetRouteFilter.hasPublicAddresses(route));
        Stream<Prefix> ofHiddenRouters = view.routers().stream()
                .filter(Node::isActive)
                .flatMap(router -> router.routing().activeRoutes().stream()
                        .filter(route -> omitted.test(route) || !isKnown(Optional.of(router), audience)))
                .filter(route -> route.length() > 0)
                .filter(mustBeListed);
        Stream<Prefix> withoutRouter = routesWithoutRouter().stream()
                .filter(
                        isSpoke
                                ? omitted.and(mustBeListed)
                                : mustBeListed.or(route -> SubnetRouteFilter.isNamedBy(rules, route)));
        return Stream.concat(ofHiddenRouters, withoutRouter).sorted().toList();
    }

    private List<Prefix> routesWithoutRouter() {
        return header.routesOfUnlistedNodes();
    }

    /** Returns the DNS settings without the records that would reveal the name or address of a hidden node. */
    private @Nullable DnsSettings dnsOf(Audience audience, Peers peers) {
        DnsSettings dns = header.dns();
        if (dns == null || audience.scope().rules() == null) {
            return dns;
        }
        Set<String> addressNames = dns.records().stream()
                .filter(record -> isKnown(record.address(), audience))
                .map(record -> record.name().text())
                .collect(Collectors.toSet());
        Set<NodeName> services = new HashSet<>(peers.services());
        Optional.ofNullable(audience.receiver())
                .flatMap(this::find)
                .ifPresent(receiver -> services.addAll(receiver.member().services()));
        Predicate<NodeName> isKnownHost = host -> services.contains(host) || isKnown(view.node(host), audience);
        List<DnsRecord> records = dns.records().stream()
                .filter(record -> switch (record.type()) {
                    case A, AAAA -> isKnown(record.address(), audience);
                    case CNAME -> isKnownHost.test(new NodeName(record.target()));
                    case SRV ->
                        addressNames.contains(record.service().host().text())
                                || isKnownHost.test(record.service().host());
                    case TXT -> true;
                })
                .toList();
        return new DnsSettings(dns.domain(), records, dns.upstreams());
    }

    private boolean isKnown(@Nullable Address address, Audience audience) {
        GatewaySettings gateways = header.gateways();
        return address != null
                && (header.pools().stream().noneMatch(pool -> pool.contains(address))
                        || (gateways != null && gateways.addresses().contains(address))
                        || isKnown(view.node(address), audience));
    }

    private boolean isKnown(Optional<Node> node, Audience audience) {
        return node.map(Node::id)
                .flatMap(this::find)
                .filter(entry ->
                        entry.audience().equals(audience) || entry.scope().isConnectedTo(audience.scope()))
                .isPresent();
    }
}

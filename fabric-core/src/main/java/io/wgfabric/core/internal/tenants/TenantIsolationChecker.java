package io.wgfabric.core.internal.tenants;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.devices.DeviceCommands.AddDevice;
import io.wgfabric.core.internal.identity.AccessTable;
import io.wgfabric.core.internal.identity.IdentityCommands.LinkUser;
import io.wgfabric.core.internal.identity.IdentityCommands.RenameUser;
import io.wgfabric.core.internal.identity.IdentityCommands.SetJoinRules;
import io.wgfabric.core.internal.identity.IdentityCommands.SetNodeOwner;
import io.wgfabric.core.internal.identity.IdentityCommands.SetUserGroups;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.StateTransaction;
import io.wgfabric.core.internal.tenants.TenantCommands.AddTenant;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a command that has the effect of merging tenants, by comparing the states before and after it. A connection
 * that already exists, such as one that an admin has confirmed, does not block later commands.
 *
 * <p>The result is part of the replicated state, so this class does not share the agents' selector matching, which may
 * change without a feature level.
 */
public final class TenantIsolationChecker {

    /** The commands that are checked whatever their arguments. */
    private static final Set<Class<?>> CHECKED_COMMANDS = Set.of(
            TagNode.class,
            GrantTag.class,
            SetJoinRules.class,
            SetUserGroups.class,
            RenameUser.class,
            LinkUser.class,
            SetNodeOwner.class,
            RenameNode.class,
            ApproveNode.class,
            ApproveRoutes.class,
            SetHub.class,
            AddPool.class,
            AddTenant.class,
            AddDevice.class);

    private final List<AccessRule> rules;
    private final List<Prefix> pools;
    private final NavigableSet<String> tenants = new TreeSet<>();

    /** The tenants that have a node or a usable token. */
    private final NavigableSet<String> populated = new TreeSet<>();

    /** The nodes and tokens that see several tenants, because they belong to several or are a hub or exit node. */
    private final NavigableSet<String> sharedMembers = new TreeSet<>();

    private final SortedMap<String, NavigableSet<String>> tenantsBySelector = new TreeMap<>();
    private final List<Map.Entry<Prefix, String>> tenantNetworks = new ArrayList<>();

    private TenantIsolationChecker(
            Cluster cluster, Collection<Node> nodes, Collection<Token> tokens, AccessTable access, Instant now) {
        rules = cluster.accessPolicy().map(AccessPolicy::expandedRules).orElse(List.of());
        pools = cluster.pools();
        cluster.accessPolicy().stream()
                .flatMap(policy -> policy.rules().stream())
                .flatMap(rule -> rule.from().stream())
                .filter(TenantIsolationHandler::isTenant)
                .forEach(selector -> tenants.add(selector.value()));
        if (tenants.isEmpty()) {
            return;
        }
        tenants.forEach(
                tenant -> List.of("*", "role:peer", "tag:" + tenant).forEach(selector -> addMatch(selector, tenant)));
        for (Node node : nodes) {
            boolean isExitNode = node.routing().approved().stream().anyMatch(route -> route.length() == 0);
            for (String tenant : addMember(node.id().text(), node.role(), node.labels(), node.isHub() || isExitNode)) {
                if (!node.isPending()) {
                    addMatch("node:" + node.name(), tenant);
                }
                node.routing().approved().stream()
                        .filter(network -> network.length() > 0)
                        .forEach(network -> tenantNetworks.add(Map.entry(network, tenant)));
            }
        }
        access.joinRules()
                .forEach(stored -> addMember(
                        "join rule " + stored.rule().name(),
                        NodeRole.PEER,
                        stored.rule().tags(),
                        false));
        for (Token token : tokens) {
            if (token.isUsableAt(now)) {
                User owner = token.owner() == null ? null : access.findUser(token.owner());
                Set<String> labels = PolicySelector.labelsOf(token.tags(), owner == null ? null : owner.toOwner(null));
                for (String tenant : addMember(token.id().text(), token.role(), labels, false)) {
                    if (token.name() != null) {
                        addMatch("node:" + token.name(), tenant);
                    }
                }
            }
        }
    }

    /** Returns why the command that has turned {@code state} into {@code tx} must be rejected, or null. */
    public static @Nullable Message check(FabricState state, StateTransaction tx, Command command) {
        if (state.cluster() == null || !needsCheck(tx, command)) {
            return null;
        }
        var before = new TenantIsolationChecker(
                state.cluster(), state.nodes().values(), state.tokens().values(), state.access(), tx.time);
        var after = new TenantIsolationChecker(
                tx.requireCluster(), tx.nodes().values(), tx.tokens.values(), tx.access, tx.time);
        for (String tenant : before.populated) {
            if (!after.tenants.contains(tenant)) {
                return MessageCode.TENANT_RULE_REMOVED.with(tenant, MessageCode.HINT_CONFIRM_MERGE);
            }
        }
        for (String member : after.sharedMembers) {
            if (!before.sharedMembers.contains(member)) {
                return MessageCode.MEMBER_CONNECTS_TENANTS.with(member);
            }
        }
        for (AccessRule rule : after.rules) {
            if (after.connectsTenants(rule) && !(before.rules.contains(rule) && before.connectsTenants(rule))) {
                return MessageCode.RULE_CONNECTS_TENANTS.with(
                        tx.requireCluster().accessPolicy().orElseThrow().describeRule(after.rules.indexOf(rule)),
                        command instanceof SetPolicy ? MessageCode.HINT_CONFIRM_MERGE : MessageCode.HINT_RESTRICT_RULE);
            }
        }
        return null;
    }

    private static boolean needsCheck(StateTransaction tx, Command command) {
        if (command instanceof JoinNode join) {
            // A successor inherits tags and routes that no token has granted. A restore only continues its state.
            return join.role() == NodeRole.MGMT
                    && join.token() != null
                    && tx.removedNodes.nodes().values().stream()
                            .anyMatch(removed -> join.node().equals(removed.successor()));
        }
        if (command instanceof CreateToken token) {
            // The check scans all nodes, so skip the common token that grants nothing besides the tenant's tag.
            return token.tags().size() > 1
                    || token.owner() != null
                    || token.role() != NodeRole.PEER
                    || token.name() != null;
        }
        return command instanceof SetPolicy set ? !set.mergeTenants() : CHECKED_COMMANDS.contains(command.getClass());
    }

    /** Records which tag and role selectors match a node or token, and returns its tenants. */
    private List<String> addMember(String member, NodeRole role, Set<String> tags, boolean servesOthers) {
        List<String> own = tags.stream().filter(tenants::contains).toList();
        if (own.size() > (servesOthers ? 0 : 1)) {
            sharedMembers.add(member);
        }
        for (String tenant : own) {
            populated.add(tenant);
            addMatch("role:" + role.label(), tenant);
            tags.forEach(tag -> addMatch(PolicySelector.ofLabel(tag).toString(), tenant));
        }
        return own;
    }

    private void addMatch(String selector, String tenant) {
        tenantsBySelector.computeIfAbsent(selector, key -> new TreeSet<>()).add(tenant);
    }

    private boolean connectsTenants(AccessRule rule) {
        List<String> from = firstTwoTenants(rule.from());
        return firstTwoTenants(rule.to()).stream().anyMatch(to -> from.stream().anyMatch(source -> !source.equals(to)));
    }

    private List<String> firstTwoTenants(List<PolicySelector> selectors) {
        return selectors.stream()
                .flatMap(this::matchingTenants)
                .distinct()
                .limit(2)
                .toList();
    }

    private Stream<String> matchingTenants(PolicySelector selector) {
        if (selector.kind() != PolicySelector.Kind.NETWORK) {
            return tenantsBySelector.getOrDefault(selector.toString(), Collections.emptyNavigableSet()).stream();
        }
        Prefix range = selector.prefix();
        // A node of any tenant can later be allocated any address of a pool, even one that is in use now.
        return pools.stream().anyMatch(range::overlaps)
                ? tenants.stream()
                : tenantNetworks.stream()
                        .filter(entry -> entry.getKey().overlaps(range))
                        .map(Map.Entry::getValue);
    }
}

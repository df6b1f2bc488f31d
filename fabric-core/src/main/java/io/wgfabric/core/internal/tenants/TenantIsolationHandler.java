package io.wgfabric.core.internal.tenants;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.TenantName;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.policy.AccessPolicyHandler;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.StateTransaction;
import io.wgfabric.core.internal.tenants.TenantCommands.AddTenant;
import io.wgfabric.core.internal.tokens.TokenHandler;
import java.util.List;
import java.util.Set;

/** Handles the creation of tenants. A tenant has no state of its own: it consists of a tag and an ACL rule. */
public final class TenantIsolationHandler {

    private TenantIsolationHandler() {}

    /** Returns whether a tenant exists: whether a rule connects its nodes with each other, on any port. */
    public static boolean hasTenant(Cluster cluster, String tag) {
        AccessRule own = tenantRule(tag);
        return rules(cluster).stream()
                .anyMatch(rule -> rule.from().equals(own.from()) && rule.to().equals(own.to()));
    }

    /** Returns whether a policy selector is the tag of a tenant. */
    public static boolean isTenant(PolicySelector selector) {
        return selector.kind() == PolicySelector.Kind.TAG && selector.value().startsWith(TenantName.TAG_PREFIX);
    }

    static CommandHandlerResult add(StateTransaction tx, AddTenant command) {
        String tag = command.tag();
        Message error = TokenHandler.validate(Set.of(tag));
        if (error != null) {
            return rejected("tenant", ProblemType.INVALID, error);
        }
        Cluster cluster = tx.requireCluster();

        if (hasTenant(cluster, tag)) {
            return accepted(tag, MessageCode.TENANT_EXISTS);
        }

        AccessPolicy current = cluster.accessPolicy().orElse(AccessPolicy.EMPTY);
        CommandHandlerResult result = AccessPolicyHandler.store(tx, current.withRule(tenantRule(tag)), null);
        return result.isRejected() ? result : accepted(tag, MessageCode.TENANT_ADDED, result.message());
    }

    private static List<AccessRule> rules(Cluster cluster) {
        return cluster.accessPolicy().map(AccessPolicy::rules).orElse(List.of());
    }

    private static AccessRule tenantRule(String tag) {
        List<PolicySelector> tenant = List.of(new PolicySelector(PolicySelector.Kind.TAG, tag));
        return new AccessRule(tenant, tenant, null);
    }
}

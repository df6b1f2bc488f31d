package io.wgfabric.core.state;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Event;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Selector;
import io.wgfabric.api.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** The rules for tenants. A tenant has no state of its own: it is a tag, and a rule of the access policy. */
public final class TenantRules {
    /** The beginning of the tags of tenants. */
    public static final String PREFIX = "tenant:";

    private TenantRules() {}

    /** Returns whether the nodes with this tag are set apart already. */
    public static boolean has(Cluster cluster, String tag) {
        return cluster.meshSettings().topology() == Topology.HUB
                && rules(cluster).contains(ruleOf(tag));
    }

    static boolean hasAny(Cluster cluster) {
        return rules(cluster).stream()
                .flatMap(rule -> rule.from().stream())
                .anyMatch(
                        from -> from.kind() == Selector.Kind.TAG && from.value().startsWith(PREFIX));
    }

    /** Needs no hub: until there is one, the nodes of a tenant reach nobody. */
    static Verdict add(Draft draft, InternalCommand.AddTenant command) {
        String tag = command.tag();
        String wrong = TokenRules.refusalOf(Set.of(tag));
        if (wrong != null) {
            return Verdict.refused("tenant", Reason.INVALID, wrong);
        }
        Cluster cluster = Objects.requireNonNull(draft.cluster);
        if (cluster.meshSettings().topology() != Topology.HUB) {
            MeshSettings hubs =
                    new MeshSettings(Topology.HUB, cluster.meshSettings().rotateEvery());
            draft.cluster = cluster.withMeshSettings(hubs);
            draft.events.add(new Event.MeshPolicySet(hubs));
        }
        List<AccessRule> rules = new ArrayList<>(rules(cluster));
        if (rules.contains(ruleOf(tag))) {
            return Verdict.accepted(tag, "it has its rule already");
        }
        rules.add(ruleOf(tag));
        AccessPolicy before = cluster.accessPolicy().orElse(new AccessPolicy(null, List.of(), null));
        Verdict set =
                PolicyRules.set(draft, new Command.SetPolicy(new AccessPolicy(before.groups(), rules, before.tests())));
        return set.rejection() == null ? Verdict.accepted(tag, "policy " + set.detail()) : set;
    }

    private static List<AccessRule> rules(Cluster cluster) {
        return cluster.accessPolicy().map(AccessPolicy::rules).orElse(List.of());
    }

    private static AccessRule ruleOf(String tag) {
        List<Selector> tenant = List.of(new Selector(Selector.Kind.TAG, tag));
        return new AccessRule(tenant, tenant, null);
    }
}

package io.wgfabric.core.internal.tenants;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.tenants.TenantCommands.SetTenantPolicy;
import io.wgfabric.protocol.internal.access.FilterRule;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapFactory;
import io.wgfabric.protocol.internal.netmap.NetmapFactory.Audience;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the netmaps and packet filters of all nodes against a model of tenants, under random policies. */
@Tag("slow")
final class TenantIsolationTest extends TenantTestBase {
    private static final List<String> OWN_SELECTORS =
            List.of("*", "role:peer", "tag:web", "10.0.0.0/16", "10.0.0.0/8", "0.0.0.0/0", "::/0", "fd00::/64");
    private static final List<String> TENANT_SELECTORS =
            List.of("tenant:*", "tenant:acme", "tenant:*/tag:web", "tenant:globex/tag:web");
    private static final List<PortRange> PORTS = List.of(PortRange.parse("tcp/22"), PortRange.parse("tcp/443"));

    private record Rule(String from, String to, PortRange port) {}

    /** The rules of each tenant, and those of the cluster under the empty name. */
    private final Map<String, List<Rule>> model = new HashMap<>();

    @ParameterizedTest
    @EnumSource(Topology.class)
    void everyFilterAllowsExactlyWhatTheModelDoes(Topology topology) {
        machine.commit(new SetMeshSettings(MeshSettings.DEFAULT.withTopology(topology)));
        for (String tenant : Arrays.asList("acme", "globex", null)) {
            join(tenant, "plain");
            join(tenant, "web", "web");
        }
        NodeId exit = join(null, "exit").id();
        List<Prefix> internet = List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0"));
        machine.commit(new AdvertiseRoutes(exit, internet));
        machine.commit(new ApproveRoutes(exit, internet, false));
        var random = new Random(51);
        List<String> owners = List.of("", "acme", "globex");
        owners.forEach(owner -> setRandomRules(random, owner));
        var factory = new NetmapFactory(view());
        Map<NodeId, Netmap> netmaps = new HashMap<>();

        for (int round = 0; round < 100; round++) {
            StateVersion before = factory.stateVersion();
            String changed = pick(random, owners);
            setRandomRules(random, changed);
            factory.advance(view());
            for (Node node : view().nodes()) {
                Audience audience = factory.audienceOf(node.id()).orElseThrow();
                Netmap netmap = factory.netmap(audience);
                Netmap previous = netmaps.put(node.id(), netmap);
                boolean mayHaveChanged = factory.mayHaveChanged(audience, before);
                assertEquals(new NetmapFactory(view()).netmap(audience), netmap);
                assertTrue(previous == null || mayHaveChanged || previous.contentEquals(netmap));
                if (!changed.isEmpty() && node.tenant() != null && !changed.equals(node.tenant())) {
                    assertFalse(mayHaveChanged, "the rules of one tenant must not affect another");
                }
                check(node, netmap);
            }
        }
    }

    private void check(Node self, Netmap netmap) {
        List<FilterRule> filter =
                netmap.filterRulesFor(netmap.member(self.id()).orElseThrow()).orElseThrow();
        if (self.tenant() != null) {
            String json = new String(Json.write(netmap), StandardCharsets.UTF_8);
            assertFalse(json.contains(self.tenant().equals("acme") ? "globex" : "acme"), json);
        }
        for (Node from : view().nodes()) {
            for (Node to : view().nodes()) {
                if (from.equals(to) || (from.tenant() == null && to.tenant() == null)) {
                    continue;
                }
                for (PortRange port : PORTS) {
                    for (int family = 0; family < 2; family++) {
                        check(self, netmap, filter, from, to, port, family);
                    }
                }
            }
        }
    }

    private void check(
            Node self, Netmap netmap, List<FilterRule> filter, Node from, Node to, PortRange port, int family) {
        Address source = from.addresses().get(family);
        Address target = to.addresses().get(family);
        boolean passes = filter.stream()
                .filter(rule -> rule.ports() == null || port.isCoveredBy(rule.ports()))
                .filter(rule -> rule.from().stream().anyMatch(prefix -> prefix.contains(source)))
                .anyMatch(rule -> rule.to() == null
                        ? self.equals(to)
                        : rule.to().stream().anyMatch(prefix -> prefix.length() > 0 && prefix.contains(target)));
        boolean allowed = isAllowed(from, to, port);
        Supplier<String> description =
                () -> from.name() + " > " + to.name() + " " + port + " at " + self.name() + ": " + model;
        if (allowed && (isEnd(self, from, to) || (netmap.isHubAndSpoke() && self.isHub()))) {
            assertTrue(passes, description);
        }
        // A node that knows of no tenant has no tunnel to one, or gets its packets only through the filter of a hub.
        boolean isKnown =
                netmap.members().stream().anyMatch(member -> member.name().tenant() != null);
        if (!allowed && isKnown) {
            assertFalse(passes, description);
        }
    }

    private static boolean isEnd(Node self, Node from, Node to) {
        return self.equals(from) || self.equals(to);
    }

    private boolean isAllowed(Node from, Node to, PortRange port) {
        boolean isInternal = from.tenant() != null && to.tenant() != null;
        if (isInternal && !Objects.equals(from.tenant(), to.tenant())) {
            return false;
        }
        return Objects.requireNonNull(model.get(isInternal ? from.tenant() : "")).stream()
                .anyMatch(rule -> rule.port().equals(port)
                        && matches(rule.from(), from, isInternal)
                        && matches(rule.to(), to, isInternal));
    }

    private static boolean matches(String selector, Node node, boolean isInternal) {
        boolean hasTag = !selector.endsWith("tag:web") || node.tags().contains("web");
        if (isInternal) {
            return hasTag;
        }
        if (node.tenant() != null) {
            return hasTag && (selector.startsWith("tenant:*") || selector.startsWith("tenant:" + node.tenant()));
        }
        return switch (selector) {
            case "*", "tag:web" -> hasTag;
            case "role:peer" -> !node.isManager();
            default -> !selector.startsWith("tenant:");
        };
    }

    private void setRandomRules(Random random, String tenant) {
        List<Rule> rules = new ArrayList<>();
        AccessPolicy policy = AccessPolicy.EMPTY;
        for (int remaining = random.nextInt(4); remaining > 0; remaining--) {
            List<String> own = tenant.isEmpty() ? OWN_SELECTORS : List.of("*", "tag:web");
            int tenantSide = tenant.isEmpty() ? random.nextInt(3) : 0;
            var rule = new Rule(
                    pick(random, tenantSide == 1 ? TENANT_SELECTORS : own),
                    pick(random, tenantSide == 2 ? TENANT_SELECTORS : own),
                    pick(random, PORTS));
            rules.add(rule);
            policy = policy.allow(rule.from(), rule.to(), rule.port().toString());
        }
        model.put(tenant, rules);
        machine.commit(tenant.isEmpty() ? new SetPolicy(policy) : new SetTenantPolicy(tenant, policy));
    }

    private static <T> T pick(Random random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}

package io.wgfabric.cli.admin;

import static io.wgfabric.cli.admin.ClusterConfig.orEmpty;
import static io.wgfabric.cli.support.ClientOptions.encode;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Operator;
import io.wgfabric.cli.admin.ClusterConfig.DnsConfig;
import io.wgfabric.cli.admin.ClusterConfig.MeshConfig;
import io.wgfabric.cli.admin.ClusterConfig.NodeConfig;
import io.wgfabric.cli.admin.ClusterConfig.TokenConfig;
import io.wgfabric.cli.output.YamlCodec;
import io.wgfabric.core.wire.ApiRequests;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The API requests that make a cluster match a configuration file, in dependency order. Planning makes no requests. The
 * policy is applied right after the tags, so that it is active before any new route or token.
 */
final class ApplyPlan {
    /** One change in the plan. Its text starts with {@code +}, {@code -} or {@code ~}. */
    sealed interface Step {
        String text();
    }

    record RequestStep(
            String text,
            String method,
            String path,
            @Nullable Object body) implements Step {}

    record CreateTokenStep(String text, CreateTokenRequest request) implements Step {}

    record CreateOperatorStep(String text, String name, Operator.AccessLevel access) implements Step {}

    private final ClusterSnapshot live;
    private final List<Step> steps = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    ApplyPlan(ClusterSnapshot live, ClusterConfig file) {
        this.live = live;
        SortedMap<String, NodeConfig> nodes = new TreeMap<>(orEmpty(file.nodes()));
        nodes.keySet().stream()
                .filter(name -> !live.nodes.containsKey(name))
                .forEach(name -> notes.add("node " + name + " has not joined yet"));
        nodes.keySet().retainAll(live.nodes.keySet());

        Optional.ofNullable(file.pools()).ifPresent(this::planPools);
        Optional.ofNullable(file.reservations()).ifPresent(this::planReservations);
        nodes.forEach(this::planTags);
        planReplacement("policy", "/v1/policy", live.policy, file.policy());
        nodes.forEach((name, desired) -> planHub(name, desired, true));
        Optional.ofNullable(file.mesh()).ifPresent(this::planMesh);
        nodes.forEach((name, desired) -> planHub(name, desired, false));
        planRoutes(nodes);
        Optional.ofNullable(file.dns()).ifPresent(this::planDns);
        Optional.ofNullable(file.tokens()).ifPresent(this::planTokens);
        Optional.ofNullable(file.operators()).ifPresent(this::planOperators);
        planReplacement("sign-in", "/v1/identity-provider", live.signIn, file.signIn());
    }

    List<Step> steps() {
        return List.copyOf(steps);
    }

    /** Returns the differences that cannot be applied now. A later plan includes them once they can be. */
    List<String> notes() {
        return List.copyOf(notes);
    }

    private void addRequest(String text, String method, String path, @Nullable Object body) {
        steps.add(new RequestStep(text, method, path, body));
    }

    private void planPools(List<Prefix> desired) {
        desired.stream()
                .distinct()
                .filter(pool -> !live.pools.contains(pool))
                .forEach(pool ->
                        addRequest("+ pool " + pool, "POST", "/v1/ipam/pools", new ApiRequests.AddPoolRequest(pool)));
        live.pools.stream()
                .filter(pool -> !desired.contains(pool))
                .forEach(pool -> notes.add("pool " + pool + " is retained because pools cannot be removed"));
    }

    private void planReservations(SortedMap<String, SortedSet<Address>> desired) {
        forEachMissing(
                live.reservations,
                desired,
                (name, address) -> addRequest(
                        "- reservation " + address + " for " + name,
                        "DELETE",
                        "/v1/ipam/addresses/" + encode(address.toString()),
                        null));
        forEachMissing(
                desired,
                live.reservations,
                (name, address) -> addRequest(
                        "+ reservation " + address + " for " + name,
                        "POST",
                        "/v1/ipam/reservations",
                        new ApiRequests.ReserveAddressRequest(address, new NodeName(name))));
    }

    /** Calls the action for each item of {@code source} that {@code others} lacks under the same name. */
    private static <T> void forEachMissing(
            Map<String, SortedSet<T>> source, Map<String, SortedSet<T>> others, BiConsumer<String, T> action) {
        source.forEach((name, items) -> items.stream()
                .filter(item -> !orEmpty(others.get(name)).contains(item))
                .forEach(item -> action.accept(name, item)));
    }

    private JsonNode node(String name) {
        return Objects.requireNonNull(live.nodes.get(name));
    }

    private void addNodeUpdate(String name, String description, String path, Object body) {
        addRequest(
                "~ node " + name + ": " + description,
                "PUT",
                "/v1/nodes/" + node(name).path("id").asString() + path,
                body);
    }

    private void planTags(String name, NodeConfig desired) {
        SortedSet<String> tags = orEmpty(desired.tags());
        if (!tags.equals(ClusterSnapshot.tags(node(name)))) {
            addNodeUpdate(name, "tags " + tags, "/tags", new ApiRequests.SetTagsRequest(tags));
        }
    }

    /** Plans a hub change. Hubs are added before the topology changes and removed afterwards. */
    private void planHub(String name, NodeConfig desired, boolean hub) {
        JsonNode node = node(name);
        boolean manager = ClusterSnapshot.isManager(node);
        if (Objects.requireNonNullElse(desired.hub(), manager) != hub
                || node.path("hub").asBoolean() == hub) {
            return;
        }
        if (hub && !manager && Collections.disjoint(ClusterSnapshot.prefixes(node, "offeredRoutes"), live.pools)) {
            notes.add("node " + name + " cannot be a hub until 'fabric peer advertise-routes hub' is run on it");
        } else {
            addNodeUpdate(name, hub ? "hub" : "not a hub", "/hub", new ApiRequests.SetHubRequest(hub));
        }
    }

    private void planMesh(MeshConfig desired) {
        if (!desired.topology().equals(live.mesh.topology())
                || !Objects.equals(desired.rotateEvery(), live.mesh.rotateEvery())) {
            addRequest(
                    "~ mesh: topology " + desired.topology() + ", keys rotated "
                            + (desired.rotateEvery() == null ? "on demand" : "every " + desired.rotateEvery()),
                    "PUT",
                    "/v1/mesh",
                    new ApiRequests.MeshSettingsRequest(
                            desired.topology(), ClusterConfig.toSeconds(desired.rotateEvery())));
        }
        if (!Objects.equals(desired.presharedKeys(), live.mesh.presharedKeys())) {
            boolean enabled = desired.presharedKeys() != null;
            addRequest(
                    "~ mesh: pre-shared keys " + (enabled ? "on" : "off"),
                    "PUT",
                    "/v1/mesh/preshared-keys",
                    new ApiRequests.SetPresharedKeysRequest(enabled));
        }
    }

    /** Plans all route removals before any addition, because two nodes may swap their routes. */
    private void planRoutes(SortedMap<String, NodeConfig> nodes) {
        List<Runnable> additions = new ArrayList<>();
        nodes.forEach((name, desired) -> {
            Set<Prefix> approved = ClusterSnapshot.prefixes(node(name), "routes");
            Set<Prefix> advertised = ClusterSnapshot.prefixes(node(name), "offeredRoutes");
            List<Prefix> target = new ArrayList<>();
            for (Prefix subnet : orEmpty(desired.routes())) {
                if (advertised.contains(subnet) || node(name).has("device")) {
                    target.add(subnet);
                } else {
                    notes.add("node " + name + " does not advertise " + subnet + " yet");
                }
            }
            List<Prefix> retained = target.stream().filter(approved::contains).toList();
            if (retained.size() < approved.size()) {
                addNodeUpdate(name, "routes " + retained, "/routes", new ApiRequests.SetRoutesRequest(retained));
            }
            if (retained.size() < target.size()) {
                String path = desired.sameSite() == null ? "/routes" : "/routes?same-site=true";
                additions.add(
                        () -> addNodeUpdate(name, "routes " + target, path, new ApiRequests.SetRoutesRequest(target)));
            }
        });
        additions.forEach(Runnable::run);
    }

    private void planDns(DnsConfig desired) {
        if (!desired.domain().equals(live.dns.domain())) {
            addRequest(
                    "~ domain " + desired.domain(),
                    "PUT",
                    "/v1/dns/domain",
                    new ApiRequests.SetDomainRequest(desired.domain()));
        }
        SortedMap<String, SortedSet<String>> records = orEmpty(desired.records());
        Map<String, SortedSet<String>> retained = new TreeMap<>();
        orEmpty(live.dns.records()).forEach((name, targets) -> {
            if (orEmpty(records.get(name)).containsAll(targets)) {
                retained.put(name, targets);
            } else {
                addRequest("- record " + name + " " + targets, "DELETE", "/v1/dns/records/" + name, null);
            }
        });
        forEachMissing(records, retained, this::addRecord);
        Map<String, List<Endpoint>> upstreams = new TreeMap<>(orEmpty(live.dns.upstreams()));
        upstreams.replaceAll((domain, servers) -> List.of());
        upstreams.putAll(orEmpty(desired.upstreams()));
        upstreams.forEach((domain, servers) -> {
            if (!servers.equals(orEmpty(live.dns.upstreams()).get(domain))) {
                addRequest(
                        "~ upstream " + domain + " " + servers,
                        "PUT",
                        "/v1/dns/upstreams",
                        new DnsSettings.Upstream(domain, servers));
            }
        });
    }

    private void addRecord(String name, String target) {
        if (new DnsRecord(new NodeName(name), target).address() == null && !live.nodes.containsKey(target)) {
            notes.add("record " + name + " is deferred until node " + target + " joins");
        } else {
            addRequest(
                    "+ record " + name + " " + target,
                    "POST",
                    "/v1/dns/records",
                    new ApiRequests.AddDnsRecordRequest(new NodeName(name), target));
        }
    }

    private void planTokens(List<TokenConfig> desired) {
        List<TokenConfig> missing = new ArrayList<>(desired);
        live.tokens.forEach((id, token) -> {
            if (!missing.remove(token)) {
                addRequest("- token " + id + " " + describe(token), "DELETE", "/v1/tokens/" + id, null);
            }
        });
        missing.forEach(token -> steps.add(new CreateTokenStep("+ token " + describe(token), token.toRequest())));
    }

    private static String describe(TokenConfig token) {
        return YamlCodec.format(ClusterConfig.toTree(token))
                .strip()
                .replaceAll("\n +- ", " ")
                .replace("\n", ", ")
                .replaceAll("[\":]", "");
    }

    /** Plans operator changes. A credential has a fixed role, so a role change replaces the credential. */
    private void planOperators(SortedMap<String, String> desired) {
        desired.forEach((name, role) -> {
            String currentRole = live.operators.get(name);
            if (currentRole != null && !currentRole.equals(role)) {
                revoke(name, currentRole);
            }
            if (!role.equals(currentRole)) {
                steps.add(new CreateOperatorStep(
                        "+ operator " + name + " (" + role + ")", name, Operator.AccessLevel.parse(role)));
            }
        });
        live.operators.forEach((name, role) -> {
            if (!desired.containsKey(name)) {
                revoke(name, role);
            }
        });
    }

    private void revoke(String name, String role) {
        addRequest("- operator " + name + " (" + role + ")", "DELETE", "/v1/operators/" + encode(name), null);
    }

    private void planReplacement(String section, String path, JsonNode current, @Nullable JsonNode desired) {
        if (desired == null || desired.equals(current)) {
            return;
        }
        if (desired.equals(ClusterConfig.NONE)) {
            addRequest("- " + section, "DELETE", path, null);
        } else {
            addRequest((current.equals(ClusterConfig.NONE) ? "+ " : "~ ") + section, "PUT", path, desired);
        }
    }
}

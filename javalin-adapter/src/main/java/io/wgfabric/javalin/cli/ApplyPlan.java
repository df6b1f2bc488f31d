package io.wgfabric.javalin.cli;

import static io.wgfabric.javalin.cli.ClientOptions.encode;
import static io.wgfabric.javalin.cli.ClusterFile.orEmpty;

import io.wgfabric.api.Address;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.wire.ApiRequests;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.javalin.cli.ClusterFile.Mesh;
import io.wgfabric.javalin.cli.ClusterFile.Names;
import io.wgfabric.javalin.cli.ClusterFile.NodeSettings;
import io.wgfabric.javalin.cli.ClusterFile.TokenSettings;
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
 * The requests that bring a cluster to what a file says, in an order in which each can succeed. Making a plan asks
 * nobody. The policy comes as soon as its tags are there, so that it is in force before any new route or token.
 */
final class ApplyPlan {
    /** A line of the plan: it begins with {@code +}, {@code -} or {@code ~}. */
    sealed interface Step {
        String text();
    }

    record Request(
            String text,
            String method,
            String path,
            @Nullable Object body) implements Step {}

    record MakeToken(String text, CreateTokenRequest wish) implements Step {}

    record MakeOperator(String text, String name, Operator.AccessLevel access) implements Step {}

    private final LiveCluster live;
    private final List<Step> steps = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    ApplyPlan(LiveCluster live, ClusterFile file) {
        this.live = live;
        SortedMap<String, NodeSettings> nodes = new TreeMap<>(orEmpty(file.nodes()));
        nodes.keySet().stream()
                .filter(name -> !live.nodes.containsKey(name))
                .forEach(name -> notes.add("node " + name + " has not joined yet"));
        nodes.keySet().retainAll(live.nodes.keySet());

        Optional.ofNullable(file.pools()).ifPresent(this::pools);
        Optional.ofNullable(file.reservations()).ifPresent(this::reservations);
        nodes.forEach(this::tags);
        whole("policy", "/v1/policy", live.policy, file.policy());
        nodes.forEach((name, wanted) -> hub(name, wanted, true));
        Optional.ofNullable(file.mesh()).ifPresent(this::mesh);
        nodes.forEach((name, wanted) -> hub(name, wanted, false));
        routes(nodes);
        Optional.ofNullable(file.dns()).ifPresent(this::dns);
        Optional.ofNullable(file.tokens()).ifPresent(this::tokens);
        Optional.ofNullable(file.operators()).ifPresent(this::operators);
        whole("sign-in", "/v1/identity-provider", live.signIn, file.signIn());
    }

    List<Step> steps() {
        return List.copyOf(steps);
    }

    /** Returns the differences that no request can mend now; a later plan has those that it can mend then. */
    List<String> notes() {
        return List.copyOf(notes);
    }

    private void ask(String text, String method, String path, @Nullable Object body) {
        steps.add(new Request(text, method, path, body));
    }

    private void pools(List<Prefix> wanted) {
        wanted.stream()
                .distinct()
                .filter(pool -> !live.pools.contains(pool))
                .forEach(pool -> ask("+ pool " + pool, "POST", "/v1/ipam/pools", new ApiRequests.AddPoolRequest(pool)));
        live.pools.stream()
                .filter(pool -> !wanted.contains(pool))
                .forEach(pool -> notes.add("pool " + pool + " stays, since no pool is ever removed"));
    }

    private void reservations(SortedMap<String, SortedSet<Address>> wanted) {
        eachMissing(
                live.reservations,
                wanted,
                (name, address) -> ask(
                        "- reservation " + address + " for " + name,
                        "DELETE",
                        "/v1/ipam/addresses/" + encode(address.toString()),
                        null));
        eachMissing(
                wanted,
                live.reservations,
                (name, address) -> ask(
                        "+ reservation " + address + " for " + name,
                        "POST",
                        "/v1/ipam/reservations",
                        new ApiRequests.ReserveAddressRequest(address, new NodeName(name))));
    }

    /** Passes on each item of {@code all} that {@code others} does not have under the same name. */
    private static <T> void eachMissing(
            Map<String, SortedSet<T>> all, Map<String, SortedSet<T>> others, BiConsumer<String, T> action) {
        all.forEach((name, items) -> items.stream()
                .filter(item -> !orEmpty(others.get(name)).contains(item))
                .forEach(item -> action.accept(name, item)));
    }

    private JsonNode node(String name) {
        return Objects.requireNonNull(live.nodes.get(name));
    }

    private void change(String name, String what, String path, Object body) {
        ask(
                "~ node " + name + ": " + what,
                "PUT",
                "/v1/nodes/" + node(name).path("id").asString() + path,
                body);
    }

    private void tags(String name, NodeSettings wanted) {
        SortedSet<String> tags = orEmpty(wanted.tags());
        if (!tags.equals(LiveCluster.tags(node(name)))) {
            change(name, "tags " + tags, "/tags", new ApiRequests.SetTagsRequest(tags));
        }
    }

    /** Hubs come before the topology that needs them, and go after it. */
    private void hub(String name, NodeSettings wanted, boolean hub) {
        JsonNode node = node(name);
        boolean manager = LiveCluster.isManager(node);
        if (Objects.requireNonNullElse(wanted.hub(), manager) != hub
                || node.path("hub").asBoolean() == hub) {
            return;
        }
        if (hub && !manager && Collections.disjoint(LiveCluster.networks(node, "offeredRoutes"), live.pools)) {
            notes.add("node " + name + " is no hub before 'fabric peer offer hub' is run there");
        } else {
            change(name, hub ? "hub" : "no hub", "/hub", new ApiRequests.SetHubRequest(hub));
        }
    }

    private void mesh(Mesh wanted) {
        if (!wanted.topology().equals(live.mesh.topology())
                || !Objects.equals(wanted.rotateEvery(), live.mesh.rotateEvery())) {
            ask(
                    "~ mesh: topology " + wanted.topology() + ", keys rotated "
                            + (wanted.rotateEvery() == null ? "when asked for" : "every " + wanted.rotateEvery()),
                    "PUT",
                    "/v1/mesh",
                    new ApiRequests.MeshSettingsRequest(wanted.topology(), ClusterFile.seconds(wanted.rotateEvery())));
        }
        if (!Objects.equals(wanted.presharedKeys(), live.mesh.presharedKeys())) {
            boolean on = wanted.presharedKeys() != null;
            ask(
                    "~ mesh: pre-shared keys " + (on ? "on" : "off"),
                    "PUT",
                    "/v1/mesh/preshared-keys",
                    new ApiRequests.SetPresharedKeysRequest(on));
        }
    }

    /** All networks are given up before any is taken, since two nodes may trade theirs. */
    private void routes(SortedMap<String, NodeSettings> nodes) {
        List<Runnable> taken = new ArrayList<>();
        nodes.forEach((name, wanted) -> {
            Set<Prefix> approved = LiveCluster.networks(node(name), "routes");
            Set<Prefix> offered = LiveCluster.networks(node(name), "offeredRoutes");
            List<Prefix> all = new ArrayList<>();
            for (Prefix network : orEmpty(wanted.routes())) {
                if (offered.contains(network) || node(name).has("device")) {
                    all.add(network);
                } else {
                    notes.add("node " + name + " does not offer " + network + " yet");
                }
            }
            List<Prefix> kept = all.stream().filter(approved::contains).toList();
            if (kept.size() < approved.size()) {
                change(name, "routes " + kept, "/routes", new ApiRequests.SetRoutesRequest(kept));
            }
            if (kept.size() < all.size()) {
                String path = wanted.sameSite() == null ? "/routes" : "/routes?same-site=true";
                taken.add(() -> change(name, "routes " + all, path, new ApiRequests.SetRoutesRequest(all)));
            }
        });
        taken.forEach(Runnable::run);
    }

    private void dns(Names wanted) {
        if (!wanted.domain().equals(live.dns.domain())) {
            ask(
                    "~ domain " + wanted.domain(),
                    "PUT",
                    "/v1/dns/domain",
                    new ApiRequests.SetDomainRequest(wanted.domain()));
        }
        SortedMap<String, SortedSet<String>> records = orEmpty(wanted.records());
        Map<String, SortedSet<String>> kept = new TreeMap<>();
        orEmpty(live.dns.records()).forEach((name, targets) -> {
            if (orEmpty(records.get(name)).containsAll(targets)) {
                kept.put(name, targets);
            } else {
                ask("- record " + name + " " + targets, "DELETE", "/v1/dns/records/" + name, null);
            }
        });
        eachMissing(records, kept, this::addRecord);
        Map<String, List<Endpoint>> rules = new TreeMap<>(orEmpty(live.dns.upstreams()));
        rules.replaceAll((domain, servers) -> List.of());
        rules.putAll(orEmpty(wanted.upstreams()));
        rules.forEach((domain, servers) -> {
            if (!servers.equals(orEmpty(live.dns.upstreams()).get(domain))) {
                ask(
                        "~ upstream " + domain + " " + servers,
                        "PUT",
                        "/v1/dns/upstreams",
                        new DnsSettings.Upstream(domain, servers));
            }
        });
    }

    private void addRecord(String name, String target) {
        if (new DnsRecord(new NodeName(name), target).address() == null && !live.nodes.containsKey(target)) {
            notes.add("record " + name + " waits for node " + target);
        } else {
            ask(
                    "+ record " + name + " " + target,
                    "POST",
                    "/v1/dns/records",
                    new ApiRequests.AddDnsRecordRequest(new NodeName(name), target));
        }
    }

    private void tokens(List<TokenSettings> wanted) {
        List<TokenSettings> missing = new ArrayList<>(wanted);
        live.tokens.forEach((id, token) -> {
            if (!missing.remove(token)) {
                ask("- token " + id + " " + describe(token), "DELETE", "/v1/tokens/" + id, null);
            }
        });
        missing.forEach(token -> steps.add(new MakeToken("+ token " + describe(token), token.wish())));
    }

    private static String describe(TokenSettings token) {
        return Yaml.of(ClusterFile.tree(token))
                .strip()
                .replaceAll("\n +- ", " ")
                .replace("\n", ", ")
                .replaceAll("[\":]", "");
    }

    /** A role belongs to a credential, so an operator with another role gets a new one. */
    private void operators(SortedMap<String, String> wanted) {
        wanted.forEach((name, role) -> {
            String before = live.operators.get(name);
            if (before != null && !before.equals(role)) {
                revoke(name, before);
            }
            if (!role.equals(before)) {
                steps.add(new MakeOperator(
                        "+ operator " + name + " (" + role + ")", name, Operator.AccessLevel.parse(role)));
            }
        });
        live.operators.forEach((name, role) -> {
            if (!wanted.containsKey(name)) {
                revoke(name, role);
            }
        });
    }

    private void revoke(String name, String role) {
        ask("- operator " + name + " (" + role + ")", "DELETE", "/v1/operators/" + encode(name), null);
    }

    private void whole(String what, String path, JsonNode now, @Nullable JsonNode wanted) {
        if (wanted == null || wanted.equals(now)) {
            return;
        }
        if (wanted.equals(ClusterFile.NONE)) {
            ask("- " + what, "DELETE", path, null);
        } else {
            ask((now.equals(ClusterFile.NONE) ? "+ " : "~ ") + what, "PUT", path, wanted);
        }
    }
}

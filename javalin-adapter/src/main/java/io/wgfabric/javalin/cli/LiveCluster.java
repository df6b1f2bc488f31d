package io.wgfabric.javalin.cli;

import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.javalin.cli.ClusterFile.Mesh;
import io.wgfabric.javalin.cli.ClusterFile.Names;
import io.wgfabric.javalin.cli.ClusterFile.NodeSettings;
import io.wgfabric.javalin.cli.ClusterFile.TokenSettings;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The cluster as its managers have it now, read once, in the terms of a {@link ClusterFile}. */
final class LiveCluster {
    final List<Prefix> pools;
    final SortedMap<String, SortedSet<Address>> reservations = new TreeMap<>();
    final Mesh mesh;

    /** The nodes as the managers show them, by name. */
    final SortedMap<String, JsonNode> nodes = new TreeMap<>();

    final Names dns;

    /** The tokens that admit now, by id, the newest first. */
    final Map<String, TokenSettings> tokens = new LinkedHashMap<>();

    final SortedMap<String, String> operators = new TreeMap<>();
    final JsonNode policy;
    final JsonNode signIn;

    LiveCluster(ClientOptions managers) throws IOException {
        pools = managers.list("/v1/ipam/pools")
                .valueStream()
                .map(use -> Prefix.parse(use.path("pool").asString()))
                .toList();
        for (JsonNode use : managers.list("/v1/ipam/addresses")) {
            String name = use.path("reservedFor").asString("");
            if (!name.isEmpty() && !name.equals(GatewaySettings.RESERVED_NAME.text())) {
                reservations
                        .computeIfAbsent(name, key -> new TreeSet<>())
                        .add(Address.parse(use.path("address").asString()));
            }
        }
        JsonNode shape = managers.call("GET", "/v1/mesh", null);
        mesh = new Mesh(
                shape.path("topology").asString(),
                time(shape.path("rotateEverySeconds")),
                shape.path("presharedKeys").asBoolean());
        managers.list("/v1/nodes").forEach(node -> nodes.put(node.path("name").asString(), node));
        dns = names(managers.call("GET", "/v1/dns", null));
        managers.list("/v1/tokens")
                .valueStream()
                .filter(token -> token.path("state").asString().equals("valid"))
                .sorted(Comparator.comparing((JsonNode token) -> moment(token, "expires"))
                        .reversed())
                .forEach(token -> tokens.put(token.path("id").asString(), token(token)));
        managers.list("/v1/operators")
                .forEach(each -> operators.put(
                        each.path("name").asString(), each.path("access").asString()));
        policy = managers.call("GET", "/v1/policy", null).optional("policy").orElse(ClusterFile.NONE);
        signIn = managers.call("GET", "/v1/identity-provider", null)
                .optional("provider")
                .orElse(ClusterFile.NONE);
    }

    ClusterFile export() {
        SortedMap<String, NodeSettings> special = new TreeMap<>();
        nodes.forEach((name, node) -> special.put(name, settings(node)));
        special.values().removeIf(NodeSettings.PLAIN::equals);
        List<TokenSettings> sorted = tokens.values().stream()
                .sorted(Comparator.comparing(TokenSettings::toString))
                .toList();
        return new ClusterFile(pools, reservations, mesh, special, dns, sorted, operators, policy, signIn);
    }

    private NodeSettings settings(JsonNode node) {
        boolean hub = node.path("hub").asBoolean();
        SortedSet<Prefix> routes = networks(node, "routes");
        boolean shared = routes.stream()
                .filter(route -> route.length() > 0)
                .anyMatch(route -> nodes.values().stream()
                        .filter(other -> !other.equals(node))
                        .flatMap(other -> networks(other, "routes").stream())
                        .anyMatch(other -> other.length() > 0 && other.overlaps(route)));
        return new NodeSettings(tags(node), hub == isManager(node) ? null : hub, routes, shared);
    }

    static boolean isManager(JsonNode node) {
        return node.path("role").asString().equals(Role.MGMT.text());
    }

    static SortedSet<String> tags(JsonNode row) {
        return row.path("tags").valueStream().map(JsonNode::asString).collect(Collectors.toCollection(TreeSet::new));
    }

    static SortedSet<Prefix> networks(JsonNode node, String field) {
        return node.path(field)
                .valueStream()
                .map(each -> Prefix.parse(each.asString()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Names names(JsonNode answer) {
        SortedMap<String, SortedSet<String>> records = new TreeMap<>();
        for (JsonNode name : answer.path("names")) {
            if (!name.path("node").asBoolean()) {
                records.computeIfAbsent(name.path("name").asString(), key -> new TreeSet<>())
                        .add(name.path("target").asString());
            }
        }
        SortedMap<String, List<Endpoint>> upstreams = new TreeMap<>();
        for (JsonNode rule : answer.path("upstreams")) {
            upstreams.put(
                    rule.path("domain").asString(),
                    rule.path("servers")
                            .valueStream()
                            .map(each -> Endpoint.parse(each.asString()))
                            .toList());
        }
        return new Names(answer.path("domain").asString(), records, upstreams);
    }

    private static TokenSettings token(JsonNode row) {
        return new TokenSettings(
                row.path("role").asString(),
                row.path("uses").asInt(),
                HumanTime.exact(Duration.between(moment(row, "notBefore"), moment(row, "expires"))
                        .toSeconds()),
                tags(row),
                row.path("address").stringValueOpt().map(Address::parse).orElse(null),
                row.path("needsApproval").asBoolean(),
                row.path("ephemeral").asBoolean(),
                time(row.path("graceSeconds")));
    }

    private static Instant moment(JsonNode row, String field) {
        return Instant.parse(row.path(field).asString());
    }

    private static @Nullable String time(JsonNode seconds) {
        return seconds.isNumber() ? HumanTime.exact(seconds.asLong()) : null;
    }
}

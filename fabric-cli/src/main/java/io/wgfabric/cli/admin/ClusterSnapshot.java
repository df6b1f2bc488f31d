package io.wgfabric.cli.admin;

import io.wgfabric.api.common.Role;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.GatewaySettings;
import io.wgfabric.cli.admin.ClusterConfig.DnsConfig;
import io.wgfabric.cli.admin.ClusterConfig.MeshConfig;
import io.wgfabric.cli.admin.ClusterConfig.NodeConfig;
import io.wgfabric.cli.admin.ClusterConfig.TokenConfig;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.ClientOptions;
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

/**
 * The current cluster configuration, fetched once from the managers, in a form comparable to a {@link ClusterConfig}.
 */
final class ClusterSnapshot {
    final List<Prefix> pools;
    final SortedMap<String, SortedSet<Address>> reservations = new TreeMap<>();
    final MeshConfig mesh;

    /** The API representation of each node, by name. */
    final SortedMap<String, JsonNode> nodes = new TreeMap<>();

    final DnsConfig dns;

    /** The currently valid join tokens by ID, newest first. */
    final Map<String, TokenConfig> tokens = new LinkedHashMap<>();

    final SortedMap<String, String> operators = new TreeMap<>();
    final JsonNode policy;
    final JsonNode signIn;

    ClusterSnapshot(ClientOptions client) throws IOException {
        pools = client.list("/v1/ipam/pools")
                .valueStream()
                .map(row -> Prefix.parse(row.path("pool").asString()))
                .toList();
        for (JsonNode row : client.list("/v1/ipam/addresses")) {
            String name = row.path("reservedFor").asString("");
            if (!name.isEmpty() && !name.equals(GatewaySettings.RESERVED_NAME.text())) {
                reservations
                        .computeIfAbsent(name, key -> new TreeSet<>())
                        .add(Address.parse(row.path("address").asString()));
            }
        }
        JsonNode meshJson = client.call("GET", "/v1/mesh", null);
        mesh = new MeshConfig(
                meshJson.path("topology").asString(),
                duration(meshJson.path("rotateEverySeconds")),
                meshJson.path("presharedKeys").asBoolean());
        client.list("/v1/nodes").forEach(node -> nodes.put(node.path("name").asString(), node));
        dns = parseDns(client.call("GET", "/v1/dns", null));
        client.list("/v1/tokens")
                .valueStream()
                .filter(token -> token.path("state").asString().equals("valid"))
                .sorted(Comparator.comparing((JsonNode token) -> instant(token, "expires"))
                        .reversed())
                .forEach(token -> tokens.put(token.path("id").asString(), parseToken(token)));
        client.list("/v1/operators")
                .forEach(item -> operators.put(
                        item.path("name").asString(), item.path("access").asString()));
        policy = client.call("GET", "/v1/policy", null).optional("policy").orElse(ClusterConfig.NONE);
        signIn = client.call("GET", "/v1/identity-provider", null)
                .optional("provider")
                .orElse(ClusterConfig.NONE);
    }

    ClusterConfig export() {
        SortedMap<String, NodeConfig> customized = new TreeMap<>();
        nodes.forEach((name, node) -> customized.put(name, nodeConfig(node)));
        customized.values().removeIf(NodeConfig.DEFAULT::equals);
        List<TokenConfig> sorted = tokens.values().stream()
                .sorted(Comparator.comparing(TokenConfig::toString))
                .toList();
        return new ClusterConfig(pools, reservations, mesh, customized, dns, sorted, operators, policy, signIn);
    }

    private NodeConfig nodeConfig(JsonNode node) {
        boolean hub = node.path("hub").asBoolean();
        SortedSet<Prefix> routes = prefixes(node, "routes");
        boolean sameSite = routes.stream()
                .filter(route -> route.length() > 0)
                .anyMatch(route -> nodes.values().stream()
                        .filter(other -> !other.equals(node))
                        .flatMap(other -> prefixes(other, "routes").stream())
                        .anyMatch(other -> other.length() > 0 && other.overlaps(route)));
        return new NodeConfig(tags(node), hub == isManager(node) ? null : hub, routes, sameSite);
    }

    static boolean isManager(JsonNode node) {
        return node.path("role").asString().equals(Role.MGMT.text());
    }

    static SortedSet<String> tags(JsonNode row) {
        return row.path("tags").valueStream().map(JsonNode::asString).collect(Collectors.toCollection(TreeSet::new));
    }

    static SortedSet<Prefix> prefixes(JsonNode node, String field) {
        return node.path(field)
                .valueStream()
                .map(item -> Prefix.parse(item.asString()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static DnsConfig parseDns(JsonNode response) {
        SortedMap<String, SortedSet<String>> records = new TreeMap<>();
        for (JsonNode name : response.path("names")) {
            if (!name.path("node").asBoolean()) {
                records.computeIfAbsent(name.path("name").asString(), key -> new TreeSet<>())
                        .add(name.path("target").asString());
            }
        }
        SortedMap<String, List<Endpoint>> upstreams = new TreeMap<>();
        for (JsonNode upstream : response.path("upstreams")) {
            upstreams.put(
                    upstream.path("domain").asString(),
                    upstream.path("servers")
                            .valueStream()
                            .map(item -> Endpoint.parse(item.asString()))
                            .toList());
        }
        return new DnsConfig(response.path("domain").asString(), records, upstreams);
    }

    private static TokenConfig parseToken(JsonNode row) {
        return new TokenConfig(
                row.path("role").asString(),
                row.path("uses").asInt(),
                TimeFormat.formatExact(Duration.between(instant(row, "notBefore"), instant(row, "expires"))
                        .toSeconds()),
                tags(row),
                row.path("address").stringValueOpt().map(Address::parse).orElse(null),
                row.path("needsApproval").asBoolean(),
                row.path("ephemeral").asBoolean(),
                duration(row.path("graceSeconds")));
    }

    private static Instant instant(JsonNode row, String field) {
        return Instant.parse(row.path(field).asString());
    }

    private static @Nullable String duration(JsonNode seconds) {
        return seconds.isNumber() ? TimeFormat.formatExact(seconds.asLong()) : null;
    }
}

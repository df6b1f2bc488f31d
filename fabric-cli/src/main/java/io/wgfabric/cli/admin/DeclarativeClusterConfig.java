package io.wgfabric.cli.admin;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.internal.state.MeshSettings;
import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsUpstream;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.output.YamlCodec;
import io.wgfabric.cli.support.InputFile;
import io.wgfabric.manager.internal.rest.messages.ApiRequests;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.IdentityProviderSettings;
import io.wgfabric.manager.internal.rest.routing.StrictYamlParser;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * The declarative cluster configuration that {@code fabric export} writes and {@code fabric apply} reads. An omitted
 * (null) section is left unchanged; a present section is authoritative. Values are normalized, so that equivalent
 * configurations are equal.
 *
 * @param reservations reserved addresses by node name
 * @param nodes per-node settings; unlisted nodes are left unchanged
 * @param tokens the currently valid join tokens
 * @param operators roles by operator name
 * @param policy {@link #NONE}, or an {@link AccessPolicy}
 * @param signIn {@link #NONE}, or {@link IdentityProviderSettings}
 */
public record DeclarativeClusterConfig(
        @Nullable List<Prefix> pools,
        @Nullable SortedMap<String, SortedSet<Address>> reservations,
        @Nullable MeshConfig mesh,
        @Nullable SortedMap<String, NodeConfig> nodes,
        @Nullable DnsConfig dns,
        @Nullable List<TokenConfig> tokens,
        @Nullable SortedMap<String, String> operators,
        @Nullable JsonNode policy,
        @Nullable JsonNode signIn) {
    /** The YAML value that turns off a cluster setting. An empty value is rejected as a likely mistake. */
    static final JsonNode NONE = StringNode.valueOf("none");

    private static final int MAX_BYTES = 2 << 20;

    public DeclarativeClusterConfig {
        if (reservations != null) {
            reservations.keySet().forEach(NodeName::parse);
        }
        if (nodes != null) {
            nodes.keySet().forEach(NodeName::parse);
        }
        if (operators != null
                && !operators.values().stream()
                        .map(OperatorRole::parse)
                        .toList()
                        .contains(OperatorRole.ADMIN)) {
            throw new IllegalArgumentException("at least one credential under 'operators' must be an admin");
        }
    }

    /**
     * Mesh-wide settings.
     *
     * @param rotateEvery the key rotation interval, such as {@code 30d}; null for never
     * @param relayRate see {@link RelayRateFormat}; null for the default
     * @param mtu the upper bound of the overlay MTU; null for the default
     */
    record MeshConfig(
            String topology,
            @Nullable String rotateEvery,
            @Nullable String relayRate,
            @Nullable Integer mtu,
            @Nullable Boolean presharedKeys) {
        MeshConfig {
            Duration interval = rotateEvery == null ? null : TimeFormat.parseDuration(rotateEvery);
            MeshSettings settings = new MeshSettings(Topology.parse(topology), interval, toMbps(relayRate), mtu);
            Integer mbps = settings.relayMbps();
            mtu = settings.mtu();
            rotateEvery = normalizeDuration(rotateEvery);
            relayRate = mbps == null ? null : RelayRateFormat.format(mbps);
            presharedKeys = falseToNull(presharedKeys);
        }

        private static @Nullable Integer toMbps(@Nullable String rate) {
            return rate == null ? null : RelayRateFormat.parse(rate);
        }

        ApiRequests.MeshSettingsRequest toRequest() {
            return new ApiRequests.MeshSettingsRequest(topology, toSeconds(rotateEvery), toMbps(relayRate), mtu);
        }
    }

    /**
     * The desired settings of one node.
     *
     * @param hub null for the default: managers are hubs, other nodes are not
     * @param routes the approved subnet routes
     * @param sameSite whether other nodes may route the same subnets, for failover
     */
    record NodeConfig(
            @Nullable SortedSet<String> tags,
            @Nullable Boolean hub,
            @Nullable SortedSet<Prefix> routes,
            @Nullable Boolean sameSite) {
        static final NodeConfig DEFAULT = new NodeConfig(null, null, null, null);

        NodeConfig {
            tags = emptyToNull(tags);
            routes = emptyToNull(routes);
            sameSite = falseToNull(sameSite);
        }
    }

    /** The cluster's DNS settings. Each name has {@link DnsRecord} targets; upstreams are keyed by private domain. */
    record DnsConfig(
            String domain,
            @Nullable SortedMap<String, SortedSet<String>> records,
            @Nullable SortedMap<String, List<Endpoint>> upstreams) {
        DnsConfig {
            var unused = new DnsSettings(domain, List.of(), List.of()); // validates the domain
            SortedMap<String, SortedSet<String>> targets = new TreeMap<>();
            orEmpty(records)
                    .forEach((name, values) -> values.forEach(target -> {
                        Address address = new DnsRecord(new DnsName(name), target).address();
                        targets.computeIfAbsent(name, key -> new TreeSet<>()).add(Objects.toString(address, target));
                    }));
            records = targets.isEmpty() ? null : targets;
            SortedMap<String, List<Endpoint>> servers = new TreeMap<>(orEmpty(upstreams));
            servers.entrySet()
                    .removeIf(entry -> new DnsUpstream(entry.getKey(), entry.getValue())
                            .servers()
                            .isEmpty());
            upstreams = servers.isEmpty() ? null : servers;
        }
    }

    /**
     * A join token in the configuration file. It is matched to existing tokens by its settings. Defaults: one use (0 is
     * unlimited) and a TTL of one hour.
     */
    record TokenConfig(
            String role,
            @Nullable Integer uses,
            @Nullable String ttl,
            @Nullable SortedSet<String> tags,
            @Nullable Address address,
            @Nullable Boolean needsApproval,
            @Nullable Boolean ephemeral,
            @Nullable String grace,
            @Nullable NodeName name) {
        TokenConfig {
            role = NodeRole.parse(role) == NodeRole.MGMT ? "manager" : role;
            uses = Objects.requireNonNullElse(uses, 1);
            ttl = normalizeDuration(Objects.requireNonNullElse(ttl, "1h"));
            tags = emptyToNull(tags);
            needsApproval = falseToNull(needsApproval);
            ephemeral = falseToNull(ephemeral);
            grace = normalizeDuration(grace);
            if (name != null) {
                name.requireUnreserved();
            }
        }

        CreateTokenRequest toRequest() {
            return new CreateTokenRequest(
                    NodeRole.parse(role).text(),
                    toSeconds(ttl),
                    uses,
                    List.copyOf(orEmpty(tags)),
                    address,
                    ephemeral,
                    null,
                    needsApproval,
                    toSeconds(grace),
                    name,
                    null,
                    null,
                    null);
        }
    }

    /** Reads a configuration file. If it is invalid, throws IllegalArgumentException with the location of the error. */
    public static DeclarativeClusterConfig read(InputFile input) throws IOException {
        String file = input.toString();
        ObjectNode tree = StrictYamlParser.parse(input.read(MAX_BYTES), file, "pools");
        if (tree.has("policy") && !tree.get("policy").equals(NONE)) {
            AccessPolicy policy = YamlCodec.convert(tree.get("policy"), AccessPolicy.class, file);
            policy.inputError().ifPresent(problem -> {
                throw new IllegalArgumentException(file + ": " + problem);
            });
            tree.set("policy", toTree(policy));
        }
        if (tree.has("signIn") && !tree.get("signIn").equals(NONE)) {
            tree.set("signIn", SignInSection.read(tree.get("signIn"), input));
        }
        return YamlCodec.convert(tree, DeclarativeClusterConfig.class, file);
    }

    static JsonNode toTree(Object value) {
        return Json.mapper().valueToTree(value);
    }

    static @Nullable Long toSeconds(@Nullable String duration) {
        return duration == null ? null : TimeFormat.parseDuration(duration).toSeconds();
    }

    private static @Nullable String normalizeDuration(@Nullable String duration) {
        return duration == null
                ? null
                : TimeFormat.formatExact(TimeFormat.parseDuration(duration).toSeconds());
    }

    private static @Nullable Boolean falseToNull(@Nullable Boolean flag) {
        return Boolean.TRUE.equals(flag) ? flag : null;
    }

    private static <T> @Nullable SortedSet<T> emptyToNull(@Nullable SortedSet<T> items) {
        return items == null || items.isEmpty() ? null : items;
    }

    static <T> SortedSet<T> orEmpty(@Nullable SortedSet<T> items) {
        return items == null ? Collections.emptySortedSet() : items;
    }

    static <V> SortedMap<String, V> orEmpty(@Nullable SortedMap<String, V> items) {
        return items == null ? Collections.emptySortedMap() : items;
    }
}

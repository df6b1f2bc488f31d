package io.wgfabric.javalin.cli;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.Address;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.api.Topology;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.wire.ApiRequests.IdentityProviderSettings;
import io.wgfabric.core.wire.CreateTokenRequest;
import java.io.IOException;
import java.nio.file.Path;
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
 * A cluster as a file: what {@code fabric export} writes and {@code fabric apply} reads. A section that is left out
 * (null) is not touched, and one that is there is whole. All values are in one form, so that equal means the same.
 *
 * @param reservations the reserved addresses by the name of their node
 * @param nodes only the named nodes are touched
 * @param tokens the tokens that admit now
 * @param operators the role of each operator, by his name
 * @param policy {@link #NONE}, or an {@link AccessPolicy}
 * @param signIn {@link #NONE}, or {@link IdentityProviderSettings}
 */
record ClusterFile(
        @Nullable List<Prefix> pools,
        @Nullable SortedMap<String, SortedSet<Address>> reservations,
        @Nullable Mesh mesh,
        @Nullable SortedMap<String, NodeSettings> nodes,
        @Nullable Names dns,
        @Nullable List<TokenSettings> tokens,
        @Nullable SortedMap<String, String> operators,
        @Nullable JsonNode policy,
        @Nullable JsonNode signIn) {
    /** The word for "there shall be none". An empty value does not say so, since that is mostly a mistake. */
    static final JsonNode NONE = StringNode.valueOf("none");

    private static final long MAX_BYTES = 2 << 20;

    ClusterFile {
        if (reservations != null) {
            reservations.keySet().forEach(NodeName::parse);
        }
        if (nodes != null) {
            nodes.keySet().forEach(NodeName::parse);
        }
        if (operators != null
                && !operators.values().stream()
                        .map(Operator.AccessLevel::parse)
                        .toList()
                        .contains(Operator.AccessLevel.ADMIN)) {
            throw new IllegalArgumentException("one of the operators must be an admin");
        }
    }

    /** @param rotateEvery such as {@code 30d}; null for never */
    record Mesh(
            String topology,
            @Nullable String rotateEvery,
            @Nullable Boolean presharedKeys) {
        Mesh {
            Duration age = rotateEvery == null ? null : HumanTime.parse(rotateEvery);
            var unused = new MeshSettings(Topology.parse(topology), age); // throws if there can be no such mesh
            rotateEvery = exact(rotateEvery);
            presharedKeys = onlyTrue(presharedKeys);
        }
    }

    /**
     * @param hub null for a manager that is one, and for another node that is none
     * @param routes the approved networks behind it
     * @param sameSite whether other nodes lead to the same machines
     */
    record NodeSettings(
            @Nullable SortedSet<String> tags,
            @Nullable Boolean hub,
            @Nullable SortedSet<Prefix> routes,
            @Nullable Boolean sameSite) {
        static final NodeSettings PLAIN = new NodeSettings(null, null, null, null);

        NodeSettings {
            tags = notEmpty(tags);
            routes = notEmpty(routes);
            sameSite = onlyTrue(sameSite);
        }
    }

    /**
     * @param records the addresses of each name, or the node for which it is another name
     * @param upstreams the name servers of each private domain, as {@code ADDRESS:PORT}
     */
    record Names(
            String domain,
            @Nullable SortedMap<String, SortedSet<String>> records,
            @Nullable SortedMap<String, List<Endpoint>> upstreams) {
        Names {
            var unused = new DnsSettings(domain, List.of()); // throws if it is no domain
            SortedMap<String, SortedSet<String>> targets = new TreeMap<>();
            orEmpty(records)
                    .forEach((name, all) -> all.forEach(target -> {
                        Address address = new DnsRecord(new NodeName(name), target).address();
                        targets.computeIfAbsent(name, key -> new TreeSet<>()).add(Objects.toString(address, target));
                    }));
            records = targets.isEmpty() ? null : targets;
            SortedMap<String, List<Endpoint>> servers = new TreeMap<>(orEmpty(upstreams));
            servers.entrySet()
                    .removeIf(rule -> new DnsSettings.Upstream(rule.getKey(), rule.getValue())
                            .servers()
                            .isEmpty());
            upstreams = servers.isEmpty() ? null : servers;
        }
    }

    /**
     * A token has no name, so it is known by these values.
     *
     * @param uses one if left out; 0 for any number
     * @param ttl an hour if left out
     */
    record TokenSettings(
            String role,
            @Nullable Integer uses,
            @Nullable String ttl,
            @Nullable SortedSet<String> tags,
            @Nullable Address address,
            @Nullable Boolean needsApproval,
            @Nullable Boolean ephemeral,
            @Nullable String grace) {
        TokenSettings {
            role = Role.parse(role) == Role.MGMT ? "manager" : role;
            uses = Objects.requireNonNullElse(uses, 1);
            ttl = exact(Objects.requireNonNullElse(ttl, "1h"));
            tags = notEmpty(tags);
            needsApproval = onlyTrue(needsApproval);
            ephemeral = onlyTrue(ephemeral);
            grace = exact(grace);
        }

        CreateTokenRequest wish() {
            return new CreateTokenRequest(
                    Role.parse(role).text(),
                    seconds(ttl),
                    uses,
                    List.copyOf(orEmpty(tags)),
                    address,
                    ephemeral,
                    null,
                    needsApproval,
                    seconds(grace));
        }
    }

    /** @throws IllegalArgumentException if the file is no such file; the message names the place */
    static ClusterFile read(Path file) throws IOException {
        ObjectNode tree = Yaml.read(file, MAX_BYTES, "pools");
        requireValues(tree, file + ": ");
        if (tree.has("policy") && !tree.get("policy").equals(NONE)) {
            AccessPolicy policy = Yaml.as(tree.get("policy"), AccessPolicy.class, file);
            policy.validationError().ifPresent(problem -> {
                throw new IllegalArgumentException(file + ": " + problem);
            });
            tree.set("policy", tree(policy));
        }
        if (tree.has("signIn") && !tree.get("signIn").equals(NONE)) {
            tree.set(
                    "signIn",
                    tree(IdentityProviderSettings.of(Yaml.as(tree.get("signIn"), IdentityProviderSettings.class, file)
                            .provider())));
        }
        return Yaml.as(tree, ClusterFile.class, file);
    }

    private static void requireValues(JsonNode value, String place) {
        if (value.isNull()) {
            throw new IllegalArgumentException(place + " has no value; leave it out, or write [], {} or none");
        }
        value.properties().forEach(field -> requireValues(field.getValue(), place + "[\"" + field.getKey() + "\"]"));
        if (value.isArray()) {
            value.forEach(item -> requireValues(item, place));
        }
    }

    static JsonNode tree(Object value) {
        return Json.mapper().valueToTree(value);
    }

    static @Nullable Long seconds(@Nullable String time) {
        return time == null ? null : HumanTime.parse(time).toSeconds();
    }

    private static @Nullable String exact(@Nullable String time) {
        return time == null ? null : HumanTime.exact(HumanTime.parse(time).toSeconds());
    }

    private static @Nullable Boolean onlyTrue(@Nullable Boolean flag) {
        return Boolean.TRUE.equals(flag) ? flag : null;
    }

    private static <T> @Nullable SortedSet<T> notEmpty(@Nullable SortedSet<T> items) {
        return items == null || items.isEmpty() ? null : items;
    }

    static <T> SortedSet<T> orEmpty(@Nullable SortedSet<T> items) {
        return items == null ? Collections.emptySortedSet() : items;
    }

    static <V> SortedMap<String, V> orEmpty(@Nullable SortedMap<String, V> items) {
        return items == null ? Collections.emptySortedMap() : items;
    }
}

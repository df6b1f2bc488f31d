package io.wgfabric.scale.policy;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.scale.policy.FlowDriver.Flow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares {@code policy explain} with real TCP and UDP traffic under random policies, for every kind of source and
 * destination, in both address families and both directions of a connection. {@code -Dpolicy.seed} selects the policies,
 * and {@code -Dpolicy.rounds} their number per test.
 */
@Tag("differential")
final class PolicyDifferentialTest {
    private static final long SEED = Long.getLong("policy.seed", 1);
    private static final int ROUNDS = Integer.getInteger("policy.rounds", 3);
    private static final String[] PROBED_PORTS = {"tcp/7", "tcp/80", "tcp/5432", "udp/5432"};
    private static final List<String> RULE_PORTS =
            List.of("tcp/80", "tcp/5432", "tcp/1-1024", "tcp", "udp/5000-6000", "udp", "icmp");

    @Nested
    final class ForwardingOffBeforehand extends Scenario {
        ForwardingOffBeforehand() {
            super(Set.of(), SEED);
        }
    }

    @Nested
    final class ForwardingOnBeforehand extends Scenario {
        ForwardingOnBeforehand() {
            super(Set.of("gateway", "router", "peer"), -SEED);
        }
    }

    abstract static class Scenario extends MultiSiteTestBase {
        private final Random random;
        private final List<Party> members = List.of(peer, router, gateway, phone);
        private final List<Party> otherDestinations = List.of(
                site, office, internet, neighbor, guest, site.lanRouter(), neighbor.lanRouter(), stranger.lanRouter());

        /** Maps each source to the party as which the policy sees it. A container counts as its node. */
        private final Map<Party, Party> sources = new LinkedHashMap<>();

        Scenario(Set<String> forwarding, long seed) {
            super(forwarding, "network", "policies", "connections", "allowed");
            random = new Random(seed);
            Stream.concat(members.stream(), Stream.of(site, office, stranger, guest, neighbor))
                    .forEach(source -> sources.put(source, source));
        }

        @Order(1)
        @Test
        void agreesInMesh() {
            compare("mesh");
        }

        @Order(2)
        @Test
        void agreesWithContainers() {
            List.of(peer, router, gateway).forEach(node -> sources.put(startContainer(node), node));
            compare("mesh with containers");
        }

        @Order(3)
        @Test
        void agreesThroughHubs() {
            removePolicy();
            change("mesh", "set", "--topology", "hub");
            awaitConnectivity();
            compare("hub-and-spoke with containers");
        }

        /** The peer is the client of some flows and the server of others, so each end has to enforce the policy alone. */
        @Order(4)
        @Test
        void agreesIfOneEndIgnoresThePolicy() {
            removePolicy();
            ignorePolicy(node(peer));
            awaitConnectivity();
            compare("hub-and-spoke with a compromised peer");

            removePolicy();
            change("mesh", "set", "--topology", "mesh");
            awaitConnectivity();
            // With this rule, the peer's replies to the phone look like allowed requests.
            compare("mesh with a compromised peer", "{from: ['tag:peer'], to: ['node:phone']}");
        }

        private void compare(String name, String... fixedRules) {
            int connections = 0;
            int allowedConnections = 0;
            for (int round = 0; round < ROUNDS; round++) {
                flows.closeFlows();
                removePolicy();
                Map<Flow, String> queries = openAll();
                flows.request(allowed(queries, new HashMap<>()));

                String[] rules = Stream.concat(
                                Stream.of(fixedRules),
                                Stream.generate(this::randomRule).limit(3 + random.nextInt(8)))
                        .toArray(String[]::new);
                System.out.println("-Dpolicy.seed=" + SEED + ", " + name + ": " + List.of(rules));
                setPolicy(rules);
                Map<String, Boolean> verdicts = new HashMap<>();
                // On the connections that predate the policy, the server sends first.
                flows.push(allowed(queries, verdicts));
                queries.putAll(openAll());
                List<Flow> allowed = allowed(queries, verdicts);
                flows.request(allowed);
                flows.push(allowed);
                connections += queries.size();
                allowedConnections += allowed.size();
            }
            table.addRow(name, ROUNDS, connections, allowedConnections);
        }

        /** Prepares all flows that involve the overlay. Returns the request that explains each. */
        private Map<Flow, String> openAll() {
            Map<Flow, String> queries = new LinkedHashMap<>();
            sources.forEach((source, identity) -> Stream.concat(
                            members.stream(), otherDestinations.stream().filter(to -> to.node() != source.node()))
                    .flatMap(to -> open(source, to, PROBED_PORTS).stream())
                    .forEach(flow -> queries.put(
                            flow,
                            "/v1/policy/explain?from=%s&to=%s&port=%s"
                                    .formatted(
                                            flow.to().isV4() ? identity.v4() : identity.v6(),
                                            flow.to(),
                                            flow.port()))));
            return queries;
        }

        private List<Flow> allowed(Map<Flow, String> queries, Map<String, Boolean> verdicts) {
            return queries.entrySet().stream()
                    .filter(query -> verdicts.computeIfAbsent(query.getValue(), this::policyAllows))
                    .map(Map.Entry::getKey)
                    .toList();
        }

        private String randomRule() {
            List<Object> selectors = new ArrayList<>(List.of(
                    "*",
                    "role:peer",
                    "role:device",
                    "tag:peer",
                    "tag:router",
                    "tag:gateway",
                    "node:phone",
                    "10.0.0.0/8",
                    "0.0.0.0/0",
                    "::/0",
                    peer.v4(),
                    gateway.v6()));
            for (Party lan : List.of(site, office, neighbor, stranger)) {
                selectors.addAll(List.of(lan.v4(), Prefix.of(lan.v6(), 64)));
            }
            String from = pick(selectors);
            selectors.addAll(List.of("internet", "internet", "internet", internet.v4()));
            return "{from: %s, to: %s%s}"
                    .formatted(from, pick(selectors), random.nextInt(4) == 0 ? "" : ", ports: " + pick(RULE_PORTS));
        }

        private String pick(List<?> values) {
            return random.ints(1 + random.nextInt(3), 0, values.size())
                    .distinct()
                    .mapToObj(index -> "\"" + values.get(index) + "\"")
                    .toList()
                    .toString();
        }
    }
}

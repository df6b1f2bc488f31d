package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends malformed requests to every route of a running manager. Each must either succeed or be rejected as a client
 * error without changing the state. {@code -Dfuzz.requests} sets the number of requests; {@code -Dfuzz.request} replays
 * one.
 */
@Tag("slow")
class RequestFuzzTest {
    private static final int REQUESTS = Integer.getInteger("fuzz.requests", 1_000);

    /** The number of requests to send before starting a new manager. Accepted requests use up resources. */
    private static final int REQUESTS_PER_MANAGER = 1_000;

    private static final List<String> PARAMETER_VALUES = List.of(
            "",
            "x",
            "%00",
            "%2e%2e",
            "%F0%9F%98%80",
            "n-0000000000000",
            "t-0000000000000",
            "%20",
            "a".repeat(2_000),
            "*",
            "-1");

    private final Map<Integer, Integer> statuses = new TreeMap<>();

    private record FuzzedRequest(
            TestRestClient client,
            String method,
            String path,
            @Nullable String body) {
        TestResponse send() throws Exception {
            return body == null ? client.send(method, path) : client.send(method, path, body);
        }

        @Override
        public String toString() {
            return method + " " + path + " " + body;
        }
    }

    @Test
    void malformedRequestsCauseNoServerErrorOrStateChange() throws Exception {
        Integer replaySeed = Integer.getInteger("fuzz.request");
        int first = replaySeed == null ? 0 : replaySeed;
        int end = replaySeed == null ? REQUESTS : first + 1;
        for (int seed = first; seed < end; seed += REQUESTS_PER_MANAGER) {
            try (TestManager manager = TestManager.start()) {
                fuzz(manager, seed, Math.min(end, seed + REQUESTS_PER_MANAGER));
            }
        }
        System.out.println("Fuzzed requests by response status: " + statuses);
        int rejected = statuses.entrySet().stream()
                .filter(status -> status.getKey() >= 400)
                .mapToInt(Map.Entry::getValue)
                .sum();
        assertTrue(replaySeed != null || rejected > REQUESTS / 2, "only " + rejected + " requests were rejected");
    }

    private void fuzz(TestManager manager, int first, int end) throws Exception {
        TestManager.JoinedNode peer = manager.join("peer");
        manager.submit(new RotateNodeKey(peer.id()));
        TestRestClient peerClient = manager.clientFor(peer);
        TestRestClient operator = manager.operatorClient();
        OpenApiValidator openApi = OpenApiValidator.of(manager);
        List<String> routes = new ArrayList<>(openApi.routes());
        // Skip routes without a body or parameter to fuzz, and the watch stream, which never completes.
        routes.removeIf(route -> {
            boolean hasNoInput = !SampleRequests.hasBody(route)
                    && !route.contains("{")
                    && openApi.queryParameters(route).isEmpty();
            return hasNoInput || route.endsWith("/v1/watch");
        });
        for (int seed = first; seed < end; seed++) {
            Random random = new Random(seed * 0x9e3779b97f4a7c15L);
            String route = routes.get(random.nextInt(routes.size()));
            boolean forOperators = openApi.isForOperators(route);
            NodeId node = forOperators && route.contains("/v1/nodes/{id}")
                    ? ApiAuthorizationFixture.newNode(manager)
                    : peer.id();
            TestRestClient client = forOperators ? operator : peerClient;
            if (openApi.isForAccounts(route)) {
                client = manager.identities().newAccount().client();
            }
            FuzzedRequest request = fuzzedRequest(random, manager, openApi, route, node, client);
            FabricStateView before = manager.view();
            TestResponse response = request.send();
            String description =
                    "-Dfuzz.request=" + seed + ": " + request + ": " + response.status() + " " + response.body();
            statuses.merge(response.status(), 1, Integer::sum);
            assertTrue(response.status() < 500, description);
            if (response.status() >= 400) {
                assertUnchanged(before, manager.view(), description);
            }
        }
        assertStatus(200, manager.anonymousClient().send("GET", "/healthz"));
        assertEquals("0.0", manager.internalErrorCount());
    }

    private static FuzzedRequest fuzzedRequest(
            Random random,
            TestManager manager,
            OpenApiValidator openApi,
            String route,
            NodeId node,
            TestRestClient client) {
        String method = route.substring(0, route.indexOf(' '));
        String path = SampleRequests.path(route, node.text(), manager);
        String body = SampleRequests.body(route, manager);
        if (body != null && random.nextInt(8) > 0) {
            return new FuzzedRequest(client, method, path, JsonFuzzer.mutate(random, body));
        }
        String value = PARAMETER_VALUES.get(random.nextInt(PARAMETER_VALUES.size()));
        List<String> parameters = openApi.queryParameters(route);
        if (!parameters.isEmpty() && random.nextBoolean()) {
            String parameter = parameters.get(random.nextInt(parameters.size()));
            return new FuzzedRequest(client, method, path + "?" + parameter + "=" + value, body);
        }
        String[] parts = path.split("(?<=/)", -1);
        int index = 2 + random.nextInt(parts.length - 2);
        parts[index] = value + (parts[index].endsWith("/") ? "/" : "");
        return new FuzzedRequest(client, method, String.join("", parts), body);
    }

    /** Asserts that the cluster state is unchanged. Audit records of rejected requests are ignored. */
    private static void assertUnchanged(FabricStateView before, FabricStateView after, String description) {
        assertEquals(List.copyOf(before.nodes()), List.copyOf(after.nodes()), description);
        assertEquals(List.copyOf(before.tokens()), List.copyOf(after.tokens()), description);
        assertEquals(List.copyOf(before.operators()), List.copyOf(after.operators()), description);
        assertEquals(usersOf(before), usersOf(after), description);
        assertEquals(before.joinRules(), after.joinRules(), description);
        assertEquals(before.pools(), after.pools(), description);
        assertEquals(before.cluster(), after.cluster(), description);
        assertEquals(before.sealedSecrets(), after.sealedSecrets(), description);
    }

    /** Omits the accounts, which the leader's rechecks change in the background. */
    private static List<User> usersOf(FabricStateView view) {
        return view.users().stream().map(user -> user.withAccount(null)).toList();
    }
}

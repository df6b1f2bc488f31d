package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.wgfabric.api.ProblemType;
import io.wgfabric.manager.internal.rest.ApiAuthorizationFixture.CallResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests which callers may use each API route. Covers every route in the OpenAPI document; {@code permissions.txt} holds
 * the expected results.
 */
@Tag("extended")
class AuthorizationMatrixTest {
    private static final List<String> TABLE = SampleRequests.resourceLines("permissions.txt");
    private static final List<String> CALLER_KINDS =
            Arrays.stream(cells(TABLE.get(0)).split(" +")).skip(1).toList();

    private static ApiAuthorizationFixture callers;

    private static OpenApiValidator openApi;

    @BeforeAll
    static void start() throws Exception {
        callers = new ApiAuthorizationFixture();
        openApi = OpenApiValidator.of(callers.admin());
    }

    @AfterAll
    static void stop() {
        callers.close();
    }

    /** Strips the trailing note from a line of the permission matrix. Such notes concern privilege escalation. */
    private static String cells(String line) {
        return line.split("\\|", 2)[0];
    }

    /** Returns the expected HTTP statuses of each API route, keyed by {@code METHOD PATH}. */
    private static Map<String, List<String>> rows() {
        Map<String, List<String>> rows = new LinkedHashMap<>();
        for (String line : TABLE.subList(1, TABLE.size())) {
            List<String> columns = Arrays.asList(cells(line).split(" +"));
            rows.put(columns.get(0) + " " + columns.get(1), columns.subList(2, columns.size()));
        }
        return rows;
    }

    static Stream<String> routes() {
        return rows().keySet().stream();
    }

    @Test
    void matrixCoversExactlyTheDocumentedRoutes() throws Exception {
        List<String> missing = new ArrayList<>(openApi.routes());
        missing.removeAll(rows().keySet());
        List<String> proposed = new ArrayList<>();
        for (String route : missing) {
            proposed.add(formatRow(route, callers.call(route)));
        }
        if (!proposed.isEmpty()) {
            fail("Routes have no row. If these statuses are correct, add them to permissions.txt:\n"
                    + String.join("\n", proposed)
                    + "\nand, if a route has a body, add a sample to requests.txt");
        }
        assertEquals(
                new TreeSet<>(openApi.routes()),
                new TreeSet<>(rows().keySet()),
                "permissions.txt has rows for routes that do not exist");
    }

    @Test
    void everyWriteRouteDocumentsPrivilegeEscalation() {
        for (String line : TABLE.subList(1, TABLE.size())) {
            assertTrue(
                    line.startsWith("GET") || line.matches(".*\\| \\S.*"),
                    "row must state which privileges a caller can gain: " + line);
        }
    }

    @Test
    void everyRouteWithBodyHasSampleRequest() {
        for (String route : openApi.routes()) {
            assertEquals(
                    openApi.operation(route).has("requestBody"),
                    SampleRequests.hasBody(route),
                    "requests.txt must have a line for a route if and only if it has a body: " + route);
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("routes")
    void routeAllowsExpectedCallers(String route) throws Exception {
        List<String> expected = Objects.requireNonNull(rows().get(route));
        Map<String, CallResult> results = callers.call(route);

        assertEquals(formatRow(route, expected), formatRow(route, results));
        JsonNode responses = openApi.operation(route).path("responses");
        boolean anySucceeded = false;
        for (Map.Entry<String, CallResult> entry : results.entrySet()) {
            CallResult result = entry.getValue();
            String label = entry.getKey() + ": ";
            if (result.status() == 401 || result.status() == 403) {
                String slug = expectedSlug(route, entry.getKey(), result.status());
                assertEquals(slug, result.response().slug(), label);
            }
            if (!result.response().equals(ApiAuthorizationFixture.STREAM_OPENED)) {
                assertEquals(List.of(), openApi.validate(route, result.response()), label);
            }
            assertTrue(responses.has(String.valueOf(result.status())), label + "undocumented status");
            anySucceeded |= result.status() < 300;
        }
        assertTrue(anySucceeded, "no caller received the documented success status; check the sample request");
    }

    private static String expectedSlug(String route, String kind, int status) {
        if (status == 401) {
            return ProblemType.UNAUTHENTICATED.slug();
        }
        return switch (kind) {
            case "expired-node" -> ProblemType.NODE_EXPIRED.slug();
            case "removed" -> ProblemType.NODE_REMOVED.slug();
            case "quarantined" -> ProblemType.NODE_QUARANTINED.slug();
            // This route applies only to quarantined nodes, so the calling node is quarantined too.
            case "itself" -> route.endsWith("/release") ? ProblemType.NODE_QUARANTINED.slug() : "not-allowed";
            default -> "not-allowed";
        };
    }

    private static String formatRow(String route, Map<String, CallResult> results) {
        return formatRow(
                route,
                CALLER_KINDS.stream()
                        .map(kind -> results.containsKey(kind)
                                ? String.valueOf(results.get(kind).status())
                                : "?")
                        .toList());
    }

    private static String formatRow(String route, List<String> statuses) {
        String[] parts = route.split(" ", 2);
        StringBuilder line = new StringBuilder(pad(pad(parts[0], 7) + parts[1], 33));
        for (int i = 0; i < CALLER_KINDS.size(); i++) {
            line.append(pad(
                    i < statuses.size() ? statuses.get(i) : "?",
                    CALLER_KINDS.get(i).length() + 2));
        }
        return line.toString().strip();
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(1, width - text.length()));
    }
}

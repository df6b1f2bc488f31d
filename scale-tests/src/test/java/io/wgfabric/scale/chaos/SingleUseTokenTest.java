package io.wgfabric.scale.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.PinnedTrustManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.scale.chaos.ConcurrentJoinDriver.JoinResult;
import io.wgfabric.simulation.FabricCluster;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Verifies that a single-use token admits exactly one of 200 concurrent joins, even if the leader crashes. The joins go
 * through three managers, and each round kills the leader at a different point. Guards against the flaw of TS-2025-007
 * (a one-off key used twice). {@code -Dfabric.joins.rounds} sets the number of rounds.
 */
@Timeout(1_800)
@Tag("slow")
class SingleUseTokenTest {
    private static final int ROUNDS = Integer.getInteger("fabric.joins.rounds", 1);
    private static final int JOINS = 200;
    private static final int MANAGERS = 3;

    /** When to kill the leader in each test round. Each value is a count of join starts and ends, out of 400. */
    private static final int[] KILL_STEPS = {210, 100, 150, 190, 201, 202, 205, 225, 250, 300};

    /** The number of joins with a forged token. The audit log records only their total. */
    private static final int FORGED_JOINS = 20;

    private static final Pattern REJECTION_COUNT = Pattern.compile("rejected requests: (\\d+)");
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ClusterDriver cluster = ClusterDriver.of(MANAGERS, 0)
            .withEngine(FabricCluster.Engine.PROCESS)
            .start();

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void admitsOneOf200ConcurrentJoinsDuringLeaderCrash() throws Exception {

        for (int round = 0; round < ROUNDS; round++) {
            NodeDriver leader = cluster.leader();
            runRound("round " + (round + 1) + " of " + ROUNDS, leader, KILL_STEPS[round % KILL_STEPS.length]);
            if (round + 1 < ROUNDS) {
                leader.restart();
                cluster.awaitConsistentState();
            }
        }
    }

    private void runRound(String round, NodeDriver leader, int killStep) throws Exception {
        JsonNode token = cluster.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "peer", "uses", 1));
        int nodesBefore = nodeCount();
        long auditCursor = lastAuditEntryNumber(false);
        long nodeAuditCursor = lastAuditEntryNumber(true);
        String tokenText = token.path("token").asString("");
        joinWithForgedToken(leader, tokenText);
        AtomicInteger killCount = new AtomicInteger();
        JoinToken parsed = JoinToken.parseUnverified(tokenText);
        List<ControlPlaneClient> clients = cluster.managers().stream()
                .map(manager -> client(manager, parsed))
                .toList();
        ConcurrentJoinDriver driver = new ConcurrentJoinDriver(clients, killStep, () -> {
            leader.kill();
            killCount.incrementAndGet();
        });
        long startNanos = System.nanoTime();
        List<JoinResult> results = driver.run(tokenText, JOINS);
        long millis = (System.nanoTime() - startNanos) / 1_000_000;

        assertEquals(1, killCount.get(), round);
        List<String> admitted = results.stream()
                .filter(JoinResult::isAdmitted)
                .map(JoinResult::outcome)
                .toList();
        assertEquals(1, admitted.size(), round + ": " + admitted);
        long usedUp = results.stream()
                .map(JoinResult::outcome)
                .filter("token-used-up"::equals)
                .count();
        assertEquals(JOINS - 1, usedUp, round);
        assertEquals(nodesBefore + 1, nodeCount(), round);
        JsonNode tokenInfo = get("/v1/tokens/" + token.path("id").asString(""));
        assertEquals(1, tokenInfo.path("used").asInt(), round);
        assertEquals(
                admitted,
                tokenInfo.path("nodes").valueStream().map(JsonNode::asString).toList(),
                round);
        assertEachJoinAuditedOnce(round, auditCursor, token.path("id").asString(""), results);
        Await.until(round, TIMEOUT, () -> countRejections(nodeAuditCursor) == FORGED_JOINS);
        long retried = results.stream()
                .filter(result -> result.indeterminateAttempts() > 0)
                .count();
        System.out.printf(
                "%s: killed %s at step %d of %d; admitted %s, rejected %d;"
                        + " %d retried after an unknown outcome; %d ms%n",
                round, leader.name(), killStep, 2 * JOINS, admitted.get(0), JOINS - 1, retried, millis);
    }

    private static ControlPlaneClient client(NodeDriver manager, JoinToken token) {
        return new ControlPlaneClient(
                TlsContexts.context(new PinnedTrustManager(token.cluster(), token.pin(), InstantSource.system())),
                List.of(manager.apiAddress()),
                null);
    }

    private void assertEachJoinAuditedOnce(String round, long cursor, String tokenId, List<JoinResult> results) {
        Map<String, String> actual = new HashMap<>();
        for (JsonNode entry : auditEntries(false, cursor)) {
            if (entry.path("actor").path("id").asString("").equals(tokenId)) {
                String outcome = entry.path("outcome").asString("");
                String joinOutcome =
                        outcome.equals("accepted") ? entry.path("subject").asString("") : outcome;
                assertNull(
                        actual.put(entry.path("requestId").asString(""), joinOutcome),
                        round + ": duplicate audit entry: " + entry);
            }
        }
        Map<String, String> expected = new HashMap<>();
        results.forEach(result -> expected.put(result.auditRequestId(), result.outcome()));
        assertEquals(expected, actual, round);
    }

    /** Sends joins with a forged token. They go to a follower, whose rejection count survives the leader's crash. */
    private void joinWithForgedToken(NodeDriver leader, String token) throws IOException {
        NodeDriver survivor = cluster.managers().stream()
                .filter(manager -> manager != leader)
                .findFirst()
                .orElseThrow();
        ControlPlaneClient client = client(survivor, JoinToken.parseUnverified(token));
        String forged = token.substring(0, token.length() - 20) + "A".repeat(20);
        for (int i = 0; i < FORGED_JOINS; i++) {
            JoinRequest request = ConcurrentJoinDriver.newJoinRequest(forged, KeyPairs.generateP256());
            ControlPlaneException rejection = assertThrows(
                    ControlPlaneException.class, () -> client.call("POST", "/v1/join", request, JoinResponse.class));
            assertEquals("token-malformed", rejection.slug());
        }
    }

    /** Returns the total number of rejected joins in the audit log. One entry can cover many rejections. */
    private long countRejections(long cursor) {
        long sum = 0;
        for (JsonNode entry : auditEntries(true, cursor)) {
            Matcher matcher = REJECTION_COUNT.matcher(entry.path("detail").asString(""));
            if (entry.path("outcome").asString().equals("token-malformed") && matcher.find()) {
                sum += Long.parseLong(matcher.group(1));
            }
        }
        return sum;
    }

    /** Returns the audit entries after the cursor, oldest first. */
    private List<JsonNode> auditEntries(boolean nodeLog, long cursor) {
        List<JsonNode> entries = new ArrayList<>();
        long next = cursor;
        JsonNode items;
        do {
            JsonNode page = get("/v1/audit?limit=500&nodes=" + nodeLog + "&after=" + next);
            items = page.path("items");
            items.forEach(entries::add);
            next = page.path("next").asLong();
        } while (!items.isEmpty());
        return entries;
    }

    private long lastAuditEntryNumber(boolean nodeLog) {
        return get("/v1/audit?limit=1&nodes=" + nodeLog).path("next").asLong();
    }

    private int nodeCount() {
        return get("/v1/status").at("/nodes/total").asInt();
    }

    private JsonNode get(String path) {
        return cluster.restClient().sendWithRetry("GET", path, null);
    }
}

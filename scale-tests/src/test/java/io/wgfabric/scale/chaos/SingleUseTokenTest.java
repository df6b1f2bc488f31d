package io.wgfabric.scale.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
import io.wgfabric.core.crypto.JoinToken;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.PinnedTrustManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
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
 * Sends 200 joins at once with one single-use token, through three managers whose leader is killed in the middle, each
 * time at another point (TS-2025-007, a one-off key used twice). {@code -Dfabric.joins.rounds} says how often.
 */
@Timeout(1_800)
@Tag("integration")
class SingleUseTokenTest {
    private static final int ROUNDS = Integer.getInteger("fabric.joins.rounds", 1);
    private static final int JOINS = 200;
    private static final int MANAGERS = 3;

    /** The number of begun and ended joins, of 200 each, at which the leader is killed, round by round. */
    private static final int[] KILL_AT = {210, 100, 150, 190, 201, 202, 205, 225, 250, 300};

    /**
     * The number of altered tokens. They are refused before they become commands, and the audit chain has their number.
     */
    private static final int FORGED = 20;

    private static final Pattern COUNTED = Pattern.compile("refused (\\d+) times: token-malformed");
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final FabricCluster managers = FabricCluster.of(MANAGERS, 0)
            .withEngine(FabricCluster.Engine.PROCESS)
            .start();

    @AfterEach
    void stop() {
        managers.close();
    }

    @Test
    void oneOf200JoinsWinsWhileTheLeaderDies() throws Exception {

        for (int round = 0; round < ROUNDS; round++) {
            FabricNode leader = managers.leader();
            race("round " + (round + 1) + " of " + ROUNDS, leader, KILL_AT[round % KILL_AT.length]);
            if (round + 1 < ROUNDS) {
                leader.restart();
                managers.awaitConsistentState();
            }
        }
    }

    private void race(String round, FabricNode leader, int killAt) throws Exception {
        JsonNode token = managers.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "peer", "uses", 1));
        int nodesBefore = nodes();
        long auditedBefore = audited(false);
        long refusedBefore = audited(true);
        forge(leader, token.path("token").asString(""));
        AtomicInteger killed = new AtomicInteger();
        JoinRace race = new JoinRace(
                managers.managers().stream()
                        .map(each -> client(
                                each,
                                JoinToken.parseUnverified(token.path("token").asString())))
                        .toList(),
                killAt,
                () -> {
                    leader.kill();
                    killed.incrementAndGet();
                });

        long began = System.nanoTime();
        List<JoinRace.Finish> finishes = race.run(token.path("token").asString(""), JOINS);
        long millis = (System.nanoTime() - began) / 1_000_000;

        assertEquals(1, killed.get(), round);
        List<String> winners = finishes.stream()
                .filter(JoinRace.Finish::admitted)
                .map(JoinRace.Finish::ending)
                .toList();
        assertEquals(1, winners.size(), round + ": " + winners);
        assertEquals(
                JOINS - 1,
                finishes.stream()
                        .filter(f -> f.ending().equals("token-used-up"))
                        .count(),
                round);
        assertEquals(nodesBefore + 1, nodes(), round);
        JsonNode row = managers.restClient()
                .sendWithRetry("GET", "/v1/tokens/" + token.path("id").asString(""), null);
        assertEquals(1, row.path("used").asInt(), round);
        assertEquals(
                winners, row.path("nodes").valueStream().map(JsonNode::asString).toList(), round);
        assertAuditNamesAll(round, auditedBefore, token.path("id").asString(""), finishes);
        Await.until(round, PATIENCE, () -> counted(refusedBefore) == FORGED);
        System.out.printf(
                "%s: %s was killed at %d of %d; admitted %s, refused %d; %d were not told at first, and settled; %d ms%n",
                round,
                leader.name(),
                killAt,
                2 * JOINS,
                winners.get(0),
                JOINS - 1,
                finishes.stream().filter(f -> f.unknown() > 0).count(),
                millis);
    }

    /** Returns the client of a node that wants to join at a manager. */
    private static ControlClient client(FabricNode manager, JoinToken token) {
        return new ControlClient(
                TlsContexts.context(new PinnedTrustManager(token.cluster(), token.pin(), InstantSource.system())),
                List.of(manager.apiAddress()),
                null);
    }

    /**
     * Asserts that the audit chain has one entry for each join, whichever managers it went through and however often it
     * was repeated.
     */
    private void assertAuditNamesAll(String round, long after, String token, List<JoinRace.Finish> finishes) {
        Map<String, String> audited = new HashMap<>();
        for (JsonNode entry : audit(false, after)) {
            if (entry.path("actor").path("id").asString("").equals(token)) {
                String outcome = entry.path("outcome").asString("");
                String ending =
                        outcome.equals("accepted") ? entry.path("subject").asString("") : outcome;
                assertNull(
                        audited.put(entry.path("request").asString(""), ending), round + ": decided twice: " + entry);
            }
        }
        Map<String, String> expected = new HashMap<>();
        finishes.forEach(finish -> expected.put(finish.audited(), finish.ending()));
        assertEquals(expected, audited, round);
    }

    /**
     * Joins with altered tokens at a manager that is not killed: refusals that a manager has counted but not yet
     * recorded are lost with it.
     */
    private void forge(FabricNode dying, String token) throws IOException {
        FabricNode survivor = managers.managers().stream()
                .filter(each -> each != dying)
                .findFirst()
                .orElseThrow();
        ControlClient client = client(survivor, JoinToken.parseUnverified(token));
        String forged = token.substring(0, token.length() - 20) + "A".repeat(20);
        for (int i = 0; i < FORGED; i++) {
            JoinRequest request = JoinRace.request(forged, KeyPairs.generateP256());
            ControlException refused = assertThrows(
                    ControlException.class, () -> client.call("POST", "/v1/join", request, JoinResponse.class));
            assertEquals("token-malformed", refused.slug());
        }
    }

    /** Returns how many refusals the audit chain counts, in far fewer entries. */
    private long counted(long after) {
        long sum = 0;
        for (JsonNode entry : audit(true, after)) {
            Matcher count = COUNTED.matcher(entry.path("detail").asString(""));
            sum += count.find() ? Long.parseLong(count.group(1)) : 0;
        }
        return sum;
    }

    /** Returns the audit entries after this number, the oldest first. */
    private List<JsonNode> audit(boolean nodes, long after) {
        List<JsonNode> entries = new ArrayList<>();
        long next = after;
        JsonNode items;
        do {
            JsonNode page = managers.restClient()
                    .sendWithRetry("GET", "/v1/audit?limit=500&nodes=" + nodes + "&after=" + next, null);
            items = page.path("items");
            items.forEach(entries::add);
            next = page.path("next").asLong();
        } while (!items.isEmpty());
        return entries;
    }

    /** Returns the number of the newest audit entry. */
    private long audited(boolean nodes) {
        return managers.restClient()
                .sendWithRetry("GET", "/v1/audit?limit=1&nodes=" + nodes, null)
                .path("next")
                .asLong();
    }

    private int nodes() {
        return managers.restClient()
                .sendWithRetry("GET", "/v1/status", null)
                .path("nodes")
                .path("total")
                .asInt();
    }
}

package io.wgfabric.scale.chaos;

import io.wgfabric.api.Actor;
import io.wgfabric.api.audit.AuditEntryInfo;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.ExpectedAuditEntry;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Checks that every committed client request has exactly one audit log entry. It tails the log from random managers.
 * All entries must form a single hash chain, which shows that no manager ever had a divergent history. Runs on its own
 * thread.
 */
final class AuditLogChecker {
    private static final int PAGE_SIZE = 1_000;

    private final ChaosCluster cluster;
    private final ChaosHistoryRecorder recorder;
    private final Random random;
    private final Map<String, String> outcomes = new HashMap<>();
    private final Map<String, Integer> joinsByToken = new HashMap<>();
    private final Thread thread = new Thread(this::run, "chaos-auditor");
    private long lastEntryNumber;
    private @Nullable Bytes lastHash = Bytes.of(new byte[32]);
    private int gaps;
    private volatile boolean stopped;

    AuditLogChecker(ChaosCluster cluster, ChaosHistoryRecorder recorder, long seed) {
        this.cluster = cluster;
        this.recorder = recorder;
        random = new Random(seed);
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    private void run() {
        while (!stopped) {
            List<NodeDriver> members = cluster.members();
            try {
                fetch(members.get(random.nextInt(members.size())));
            } catch (RuntimeException e) {
                if (!stopped) {
                    recorder.recordViolation("cannot read the audit log: " + e);
                }
                return;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1_000));
        }
    }

    void stop() throws InterruptedException {
        stopped = true;
        thread.join(TimeUnit.SECONDS.toMillis(20));
    }

    /** Fetches a manager's new audit entries. Returns whether a quorum confirmed that there are no more. */
    synchronized boolean fetch(NodeDriver host) {
        while (true) {
            Optional<JsonNode> page =
                    cluster.fabric.restClient().get(host, "/v1/audit?limit=" + PAGE_SIZE + "&after=" + lastEntryNumber);
            if (page.isEmpty()) {
                return false;
            }
            List<AuditEntry> items = Stream.of(
                            Json.mapper().treeToValue(page.get().path("items"), AuditEntryInfo[].class))
                    .map(AuditEntry::of)
                    .toList();
            items.forEach(entry -> add(host, entry));
            if (items.size() < PAGE_SIZE) {
                return !page.get().path("stale").asBoolean(false);
            }
        }
    }

    private void add(NodeDriver host, AuditEntry entry) {
        Bytes previousHash = lastHash;
        if (entry.number() != lastEntryNumber + 1) {
            gaps++;
            previousHash = null;
        }
        if (previousHash != null && !AuditLogHashChain.verify(previousHash, entry)) {
            recorder.recordViolation("audit log of " + host + " has a wrong hash at entry " + entry.number());
        }
        lastEntryNumber = entry.number();
        lastHash = entry.hash();
        String request = requestKey(entry);
        String previousOutcome = outcomes.putIfAbsent(request, entry.outcome());
        if (previousOutcome != null) {
            recorder.recordViolation("request " + request + " was committed twice, with outcomes " + previousOutcome
                    + " and " + entry.outcome());
        }
        if (entry.action().equals("join-node") && entry.outcome().equals("accepted")) {
            joinsByToken.merge(entry.actor().id(), 1, Integer::sum);
        }
    }

    /** Returns a unique key for an audit entry's request. Only client request IDs are unique on their own. */
    private static String requestKey(AuditEntry entry) {
        Actor.Kind kind = entry.actor().kind();
        boolean isClient = kind == Actor.Kind.OPERATOR || kind == Actor.Kind.TOKEN;
        return kind.text() + (isClient ? "" : "/" + entry.actor().id()) + "/" + entry.requestId();
    }

    synchronized long entryCount() {
        return lastEntryNumber;
    }

    synchronized int gapCount() {
        return gaps;
    }

    synchronized int joinCount(String token) {
        return joinsByToken.getOrDefault(token, 0);
    }

    /**
     * Checks client responses against the audit log. Returns the number of acknowledged requests that are missing from
     * the log.
     */
    int checkAcknowledged(Duration timeout) {
        List<ExpectedAuditEntry> expectations = new ArrayList<>();
        for (ExpectedAuditEntry next = recorder.expectedAuditEntries.poll();
                next != null;
                next = recorder.expectedAuditEntries.poll()) {
            expectations.add(next);
        }
        if (!fetchFromAny(cluster.members(), timeout)) {
            recorder.recordViolation(
                    "no manager returned a quorum-confirmed audit log within " + timeout.toSeconds() + " s");
            return 0;
        }
        return compare(expectations);
    }

    /**
     * Fetches an up-to-date audit log from any of the hosts. Retries until a quorum confirms one or the timeout
     * expires.
     */
    boolean fetchFromAny(List<NodeDriver> hosts, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (System.nanoTime() < deadline) {
            for (NodeDriver host : hosts) {
                if (fetch(host)) {
                    return true;
                }
            }
        }
        return false;
    }

    private synchronized int compare(List<ExpectedAuditEntry> expectations) {
        int missing = 0;
        for (ExpectedAuditEntry expected : expectations) {
            String kind = expected.request().startsWith("join:") ? "token" : "operator";
            String actual = outcomes.get(kind + "/" + expected.request());
            if (actual == null && gaps == 0) {
                missing++;
                recorder.recordViolation("acknowledged request is missing from the audit log: " + expected);
            } else if (actual != null && expected.outcome() != null && !actual.equals(expected.outcome())) {
                recorder.recordViolation("client received " + expected.outcome() + " but the audit log has " + actual
                        + " for request " + expected.request());
            }
        }
        return missing;
    }
}

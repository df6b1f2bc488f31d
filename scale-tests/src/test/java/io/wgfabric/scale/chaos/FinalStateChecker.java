package io.wgfabric.scale.chaos;

import io.wgfabric.api.internal.state.User;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.AdmittedNode;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.CreatedToken;
import io.wgfabric.scale.history.IpamLinearizabilityModel;
import io.wgfabric.scale.history.RecordedOperation;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.RestClient;
import io.wgfabric.simulation.internal.machine.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/** Checks the invariants that must hold after all faults have been healed and the workload has stopped. */
final class FinalStateChecker {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ChaosCluster cluster;
    private final ChaosHistoryRecorder recorder;
    private final ChaosWorkload workload;
    private final AuditLogChecker auditChecker;

    FinalStateChecker(
            ChaosCluster cluster, ChaosHistoryRecorder recorder, ChaosWorkload workload, AuditLogChecker auditChecker) {
        this.cluster = cluster;
        this.recorder = recorder;
        this.workload = workload;
        this.auditChecker = auditChecker;
    }

    /** Runs all checks except linearizability. Clients must not write while this runs. */
    void checkState() {
        checkTemporaryTags();
        int missing = auditChecker.checkAcknowledged(TIMEOUT);
        checkDigests();
        long invoked = System.nanoTime();
        Map<String, JsonNode> tokens = listAll("tokens");
        Map<String, JsonNode> nodes = listAll("nodes");
        long returned = System.nanoTime();
        for (CreatedToken token : recorder.tokens.values()) {
            JsonNode row = tokens.get(token.id());
            if (row == null) {
                recorder.recordViolation("lost write: acknowledged token " + token.id() + " is missing");
                continue;
            }
            workload.recordTokenRead(token, row, invoked, returned);
            int used = row.path("used").asInt(-1);
            if (used != auditChecker.joinCount(token.id()) || used > token.uses()) {
                recorder.recordViolation("token " + token.id() + " has inconsistent use counts:"
                        + " limit " + token.uses() + ", reported uses " + used
                        + ", joins in the audit log " + auditChecker.joinCount(token.id()));
            }
        }
        checkNodes(nodes, invoked, returned);
        checkUsersAndWorkloads();
        if (missing > 0) {
            recorder.recordViolation(missing + " acknowledged requests are missing from the audit log");
        }
    }

    /** Whichever manager leads now must end the tags that are due, and no others. */
    private void checkTemporaryTags() {
        // Skewed clocks may have moved the cluster time ahead by a minute.
        if (!Await.poll(
                TIMEOUT.multipliedBy(2),
                () -> listAll("nodes").values().stream()
                        .noneMatch(row -> hasTag(row, IdentityWriteOperations.BRIEF_TAG)))) {
            recorder.recordViolation("a temporary tag did not end after its expiry");
        }
        listAll("nodes").forEach((id, row) -> {
            if (recorder.nodesWithLastingTag.contains(id) && !hasTag(row, IdentityWriteOperations.LASTING_TAG)) {
                recorder.recordViolation("lost write: node " + id + " lacks a tag that has not expired");
            }
        });
    }

    private static boolean hasTag(JsonNode node, String tag) {
        return node.path("tags").valueStream().map(JsonNode::asString).anyMatch(tag::equals);
    }

    private void checkUsersAndWorkloads() {
        long invoked = System.nanoTime();
        Map<String, JsonNode> users = listAll("users");
        long returned = System.nanoTime();
        for (String user : recorder.latestTokenByUser.keySet()) {
            workload.recordUserRead(
                    user, users.getOrDefault(User.idOf("", user), RestClient.parseJson("{}")), invoked, returned);
        }
        recorder.tokensByWorkload.forEach((name, token) -> {
            if (auditChecker.joinCount(token.id()) > 1) {
                recorder.recordViolation("the audit log has several joins with the JWT of " + name);
            }
        });
    }

    private void checkNodes(Map<String, JsonNode> nodes, long invoked, long returned) {
        for (AdmittedNode node : recorder.nodes.values()) {
            workload.recordNodeRead(node, nodes.getOrDefault(node.id(), RestClient.parseJson("{}")), invoked, returned);
        }
        Map<String, String> ownersByAddress = new HashMap<>();
        Map<String, String> namesByAddress = new HashMap<>();
        nodes.forEach((id, row) -> {
            String name = row.path("name").asString("");
            row.path("addresses").forEach(address -> {
                String previousOwner = ownersByAddress.put(address.asString(""), id);
                if (previousOwner != null) {
                    recorder.recordViolation(
                            "address " + address + " is assigned to both " + previousOwner + " and " + id);
                }
                namesByAddress.put(address.asString(""), name);
            });
            if (row.path("role").asString("").equals("peer")
                    && !recorder.nodes.containsKey(name)
                    && !recorder.identityNodeNames.contains(name)) {
                recorder.recordViolation("the cluster lists a peer for which the test saw no successful join: " + row);
            }
        });
        Set<String> fixedAddresses = new HashSet<>();
        recorder.tokens.values().forEach(token -> {
            if (token.address() != null && fixedAddresses.add(token.address())) {
                var holder = new IpamLinearizabilityModel.CurrentHolder(namesByAddress.get(token.address()));
                recorder.addressHistories.add(
                        token.address(),
                        RecordedOperation.of("look", invoked, returned, new IpamLinearizabilityModel.Read(), holder));
            }
        });
    }

    /** Waits until all managers reach the same revision and checks that their state digests match. */
    void checkDigests() {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        Map<String, Long> revisions = new TreeMap<>();
        while (System.nanoTime() < deadline) {
            revisions.clear();
            List<NodeDriver> members = cluster.members();
            for (NodeDriver host : members) {
                // The manager hashes its whole state, which is large after a long run. A retry would only add load.
                cluster.fabric
                        .restClient()
                        .get(host, "/v1/status?digest=true", TIMEOUT)
                        .ifPresent(status -> {
                            long revision = status.path("revision").asLong(0);
                            recorder.recordDigest(host.name(), status);
                            revisions.put(host.name(), revision);
                        });
            }
            if (revisions.size() == members.size() && new HashSet<>(revisions.values()).size() == 1) {
                return;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        recorder.recordViolation("managers did not converge on one revision; those that responded report " + revisions);
    }

    /** Fetches all items of a REST collection, keyed by ID. The read is confirmed by a quorum. */
    private Map<String, JsonNode> listAll(String resource) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            Map<String, JsonNode> rows = new TreeMap<>();
            for (NodeDriver host : cluster.members()) {
                if (readAllPages(host, resource, rows)) {
                    return rows;
                }
            }
        }
        throw new TestClusterException("no manager returned an up-to-date list of " + resource);
    }

    private boolean readAllPages(NodeDriver host, String resource, Map<String, JsonNode> rows) {
        rows.clear();
        String cursor = "";
        while (true) {
            Optional<JsonNode> page = cluster.fabric
                    .restClient()
                    .get(host, "/v1/" + resource + "?limit=1000" + (cursor.isEmpty() ? "" : "&after=" + cursor));
            if (page.isEmpty() || page.get().path("stale").asBoolean(false)) {
                return false;
            }
            page.get().path("items").forEach(row -> rows.put(row.path("id").asString(""), row));
            cursor = page.get().path("next").asString("");
            if (cursor.isEmpty()) {
                return true;
            }
        }
    }

    /** Checks all recorded operation histories for linearizability and returns the totals by object type. */
    Map<String, PerObjectLinearizabilityChecker.CheckSummary> checkHistories() {
        Map<String, PerObjectLinearizabilityChecker.CheckSummary> summaries = new TreeMap<>();
        summaries.put("tokens", recorder.tokenHistories.check(recorder::recordViolation));
        summaries.put("nodes", recorder.nodeHistories.check(recorder::recordViolation));
        summaries.put("users", recorder.userHistories.check(recorder::recordViolation));
        summaries.put("addresses", recorder.addressHistories.check(recorder::recordViolation));
        summaries.put("requests", recorder.responseHistories.check(recorder::recordViolation));
        return summaries;
    }
}

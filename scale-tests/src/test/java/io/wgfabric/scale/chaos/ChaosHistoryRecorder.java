package io.wgfabric.scale.chaos;

import io.wgfabric.scale.history.IdempotencyLinearizabilityModel;
import io.wgfabric.scale.history.IpamLinearizabilityModel;
import io.wgfabric.scale.history.NodeLinearizabilityModel;
import io.wgfabric.scale.history.RecordedOperation;
import io.wgfabric.scale.history.TokenLinearizabilityModel;
import io.wgfabric.scale.history.UserLinearizabilityModel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Records the responses that chaos test clients receive, and any consistency violations. Thread-safe. */
final class ChaosHistoryRecorder {
    /** A join token that a manager has created. {@code key} is the ID of the creating request. */
    record CreatedToken(
            String key,
            String id,
            String text,
            int uses,
            @Nullable String address) {}

    /** A node whose join a manager has acknowledged. */
    record AdmittedNode(String name, String id, String address, CreatedToken token) {}

    /** An entry that the audit log must contain. A null {@code outcome} matches any result. */
    record ExpectedAuditEntry(String request, @Nullable String outcome) {}

    final PerObjectLinearizabilityChecker<
                    TokenLinearizabilityModel.TokenState,
                    TokenLinearizabilityModel.Request,
                    TokenLinearizabilityModel.Response>
            tokenHistories = new PerObjectLinearizabilityChecker<>("token", new TokenLinearizabilityModel());
    final PerObjectLinearizabilityChecker<
                    NodeLinearizabilityModel.State, NodeLinearizabilityModel.Request, NodeLinearizabilityModel.Response>
            nodeHistories = new PerObjectLinearizabilityChecker<>("node", new NodeLinearizabilityModel());
    final PerObjectLinearizabilityChecker<
                    IpamLinearizabilityModel.Lease, IpamLinearizabilityModel.Request, IpamLinearizabilityModel.Response>
            addressHistories = new PerObjectLinearizabilityChecker<>("address", new IpamLinearizabilityModel());
    final PerObjectLinearizabilityChecker<String, String, String> responseHistories =
            new PerObjectLinearizabilityChecker<>("request", new IdempotencyLinearizabilityModel());
    final PerObjectLinearizabilityChecker<UserLinearizabilityModel.State, UserLinearizabilityModel.Request, String>
            userHistories = new PerObjectLinearizabilityChecker<>("user", new UserLinearizabilityModel());

    /** The names of the nodes that have joined as a user or workload. They are not in {@link #nodes}. */
    final Set<String> identityNodeNames = ConcurrentHashMap.newKeySet();

    final Map<String, CreatedToken> latestTokenByUser = new ConcurrentHashMap<>();
    final Map<String, CreatedToken> tokensByWorkload = new ConcurrentHashMap<>();
    final Set<String> admittedWorkloads = ConcurrentHashMap.newKeySet();
    final Set<String> nodesWithLastingTag = ConcurrentHashMap.newKeySet();
    final LongAdder refusedWorkloadJoins = new LongAdder();

    final Map<String, CreatedToken> tokens = new ConcurrentHashMap<>();
    final Map<String, AdmittedNode> nodes = new ConcurrentHashMap<>();
    private final Map<String, String> nodeIdsByAddress = new ConcurrentHashMap<>();

    private final Map<Long, String> digestsByRevision = new ConcurrentHashMap<>();
    final ConcurrentLinkedQueue<ExpectedAuditEntry> expectedAuditEntries = new ConcurrentLinkedQueue<>();
    private final List<String> violations = new ArrayList<>();

    final LongAdder ok = new LongAdder();
    final LongAdder rejected = new LongAdder();
    final LongAdder initiallyIndeterminate = new LongAdder();
    final LongAdder failed = new LongAdder();
    final LongAdder reads = new LongAdder();
    final LongAdder staleReads = new LongAdder();
    final LongAdder replays = new LongAdder();
    final LongAdder resolved = new LongAdder();
    final LongAdder indeterminate = new LongAdder();
    private final AtomicLong highestRevision = new AtomicLong();

    synchronized void recordViolation(String description) {
        violations.add(description);
        if (violations.size() <= 20) {
            System.out.println("VIOLATION: " + description);
        }
    }

    synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    /** Returns the highest state revision seen by a linearizable read. No later read may return a lower one. */
    long highestRevision() {
        return highestRevision.get();
    }

    /** Records a linearizable read. Reports a violation if the revision is below {@code minRevision}. */
    void recordRead(long minRevision, long revision, String source) {
        if (revision < minRevision) {
            recordViolation("stale read: " + source + " returned revision " + revision + "; expected at least "
                    + minRevision + ", which an earlier request had already seen");
        }
        highestRevision.accumulateAndGet(revision, Math::max);
    }

    /** Records the state hash from a manager's status. A busy manager may not have computed one yet. */
    void recordDigest(String manager, JsonNode status) {
        String digest = status.path("digest").asString("");
        if (!digest.isEmpty()) {
            long revision = status.path("revision").asLong(0);
            recordDigest(manager, status.path("digestRevision").asLong(revision), digest);
        }
    }

    void recordDigest(String manager, long revision, String digest) {
        String previous = digestsByRevision.putIfAbsent(revision, digest);
        if (previous != null && !previous.equals(digest)) {
            recordViolation("state digest mismatch at revision " + revision + ": " + manager + " has " + digest
                    + ", another manager had " + previous);
        }
    }

    void recordResponse(String request, long invoked, long returned, String response) {
        responseHistories.add(request, RecordedOperation.of("client", invoked, returned, request, response));
    }

    void recordJoin(AdmittedNode node) {
        AdmittedNode previous = nodes.putIfAbsent(node.name(), node);
        if (previous != null && !previous.equals(node)) {
            recordViolation("one join created two nodes: " + previous + " and " + node);
        }
        String owner = nodeIdsByAddress.putIfAbsent(node.address(), node.id());
        if (owner != null && !owner.equals(node.id())) {
            recordViolation("address " + node.address() + " was given to " + owner + " and to " + node.id());
        }
    }
}

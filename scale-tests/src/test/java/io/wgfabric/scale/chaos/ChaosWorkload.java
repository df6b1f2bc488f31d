package io.wgfabric.scale.chaos;

import io.wgfabric.api.internal.state.User;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.AdmittedNode;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.CreatedToken;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.ExpectedAuditEntry;
import io.wgfabric.scale.chaos.ChaosWriteOperations.ChangeNode;
import io.wgfabric.scale.chaos.ChaosWriteOperations.CreateToken;
import io.wgfabric.scale.chaos.ChaosWriteOperations.JoinNode;
import io.wgfabric.scale.chaos.ChaosWriteOperations.RevokeToken;
import io.wgfabric.scale.chaos.IdentityWriteOperations.ChangeUser;
import io.wgfabric.scale.chaos.IdentityWriteOperations.GrantTag;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiRequest;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiResponse;
import io.wgfabric.scale.chaos.RetryingApiClient.RequestOutcome;
import io.wgfabric.scale.history.NodeLinearizabilityModel;
import io.wgfabric.scale.history.RecordedOperation;
import io.wgfabric.scale.history.TokenLinearizabilityModel;
import io.wgfabric.scale.history.UserLinearizabilityModel;
import io.wgfabric.scale.history.UserLinearizabilityModel.Action;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.RestClient;
import io.wgfabric.simulation.internal.machine.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Generates client load for chaos tests. The clients contend for a small set of tokens, nodes and addresses. Each
 * client is bound to one manager, and a resolver thread retries indeterminate requests. Runs from {@link #start} to
 * {@link #stop}.
 */
final class ChaosWorkload {
    /** The time limit for a request and its immediate retries. After that, the request is retried later. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(4);

    private static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(1);
    private static final int MAX_RECENT_TOKENS = 12;
    private static final int TARGET_NODE_COUNT = 80;
    private static final int MAX_REPLAY_CANDIDATES = 300;
    private static final int TOKENS_PER_FIXED_ADDRESS = 3;

    /** The maximum number of join tokens per run. With more, the cluster would evict old ones and fail the checks. */
    private static final int MAX_TOKENS = 9_000;

    /** The number of recent commands for which the cluster is assumed to deduplicate retries. */
    private static final long DEDUPLICATION_WINDOW = 15_000;

    /**
     * A write request that has no response yet. {@code revision} is the highest state revision known when the request
     * was first sent.
     */
    private record PendingOperation(ChaosWriteOperation operation, long invoked, long revision) {}

    private final ChaosCluster cluster;
    private final ChaosHistoryRecorder recorder;
    private final WriteOutageTracker outages;
    private final RetryingApiClient apiClient;
    private final IdentityOperationGenerator identities;
    private final long seed;
    private final long thinkTimeNanos;
    private final Duration plannedDuration;
    private final long startNanos = System.nanoTime();
    private final AtomicLong idSequence = new AtomicLong();
    private final AtomicInteger tokensCreated = new AtomicInteger();
    private final AtomicInteger fixedTokensCreated = new AtomicInteger();
    private final List<CreatedToken> recentTokens = new ArrayList<>();
    private final List<AdmittedNode> liveNodes = new ArrayList<>();
    private final List<ChaosWriteOperation> replayCandidates = new ArrayList<>();
    private final ConcurrentLinkedQueue<PendingOperation> pending = new ConcurrentLinkedQueue<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;
    private volatile boolean paused;
    private volatile boolean resolving;
    private final AtomicInteger activeClients = new AtomicInteger();

    ChaosWorkload(
            ChaosCluster cluster,
            ChaosHistoryRecorder recorder,
            WriteOutageTracker outages,
            long seed,
            Duration plannedDuration,
            Duration thinkTime) {
        this.cluster = cluster;
        this.recorder = recorder;
        this.outages = outages;
        this.seed = seed;
        this.plannedDuration = plannedDuration;
        thinkTimeNanos = thinkTime.toNanos();
        apiClient = new RetryingApiClient(cluster, recorder);
        identities = new IdentityOperationGenerator(recorder);
    }

    void start(List<NodeDriver> hosts, int clientsPerHost) {
        for (NodeDriver host : hosts) {
            for (int i = 0; i < clientsPerHost; i++) {
                int index = threads.size();
                startThread("chaos-client-" + index, () -> runClient(host, new Random(seed * 31 + index)));
            }
        }
        startThread("chaos-resolver", () -> runResolver(new Random(seed * 31 - 1)));
    }

    private void startThread(String name, Runnable task) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (TestClusterException e) {
                if (!stopped) {
                    recorder.recordViolation("test harness error: " + e.getMessage());
                }
            } catch (RuntimeException e) {
                e.printStackTrace(System.out);
                recorder.recordViolation("test harness error: " + e);
            }
        };
        Thread thread = new Thread(guarded, name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    void setPaused(boolean value) {
        paused = value;
    }

    /** Waits until every request has a response. The clients must be paused. */
    void awaitIdle(Duration timeout) {
        Await.until(
                "all pending requests to complete",
                timeout,
                () -> activeClients.get() == 0 && pending.isEmpty() && !resolving);
    }

    /** Stops the clients and waits for their in-flight requests. */
    void stop() {
        stopped = true;
        for (Thread thread : threads) {
            try {
                thread.join(TimeUnit.SECONDS.toMillis(30));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private void runClient(NodeDriver host, Random random) {
        while (!stopped) {
            if (paused || !cluster.members().contains(host)) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
                continue;
            }
            activeClients.incrementAndGet();
            try {
                // Check again, because the workload may have been paused in the meantime.
                if (!paused) {
                    runRandomOperation(host, random);
                }
            } finally {
                activeClients.decrementAndGet();
            }
            LockSupport.parkNanos((long) (thinkTimeNanos * 2 * random.nextDouble()));
        }
    }

    private void runRandomOperation(NodeDriver host, Random random) {
        int roll = random.nextInt(100);
        CreatedToken token = randomElement(recentTokens, random);
        AdmittedNode node = randomElement(liveNodes, random);
        if (random.nextInt(5) == 0) {
            runIdentityOperation(host, node, random);
        } else if (token == null || (roll < 14 && canCreateToken())) {
            createToken(host, random);
        } else if (roll < 46) {
            write(host, new JoinNode(nextId("n"), token, random.nextLong()), random);
        } else if (roll < 50) {
            write(host, new RevokeToken(nextId("r"), token), random);
        } else if (node != null && roll < 72) {
            write(host, new ChangeNode(nextId("x"), node, randomNodeChange(random)), random);
        } else if (roll < 82) {
            readToken(host, token);
        } else if (node != null && roll < 92) {
            readNode(host, node);
        } else if (roll < 98) {
            replayRequest(host, random);
        } else {
            readStatus(host);
        }
    }

    private void runIdentityOperation(NodeDriver host, @Nullable AdmittedNode node, Random random) {
        int roll = random.nextInt(100);
        if (roll < 25) {
            write(host, identities.nextWorkloadOperation(nextId("w"), random), random);
        } else if (node != null && roll < 40) {
            write(host, new GrantTag(nextId("g"), node, random.nextBoolean()), random);
        } else if (roll < 85 && canCreateToken()) {
            ChaosWriteOperation operation = identities.nextUserOperation(nextId("u"), random);
            if (operation instanceof ChangeUser change && change.action() == Action.CREATE_TOKEN) {
                tokensCreated.incrementAndGet();
            }
            write(host, operation, random);
        } else {
            readUser(host, identities.currentUser());
        }
    }

    private NodeLinearizabilityModel.Request randomNodeChange(Random random) {
        int removalPercent = liveNodeCount() > TARGET_NODE_COUNT ? 80 : 35;
        int roll = random.nextInt(100);
        if (roll < removalPercent) {
            return NodeLinearizabilityModel.Request.REMOVE;
        }
        return random.nextBoolean()
                ? NodeLinearizabilityModel.Request.QUARANTINE
                : NodeLinearizabilityModel.Request.RELEASE;
    }

    private String nextId(String prefix) {
        return prefix + idSequence.incrementAndGet();
    }

    private boolean canCreateToken() {
        double progress = Math.min(1, (System.nanoTime() - startNanos) / (double) plannedDuration.toNanos());
        return tokensCreated.get() < 50 + MAX_TOKENS * progress;
    }

    private void createToken(NodeDriver host, Random random) {
        tokensCreated.incrementAndGet();
        boolean hasFixedAddress = random.nextInt(4) == 0;
        String address = null;
        if (hasFixedAddress) {
            int index = fixedTokensCreated.getAndIncrement() / TOKENS_PER_FIXED_ADDRESS;
            address = "10.7" + (2 + index / 62_500) + "." + index / 250 % 250 + "." + (1 + index % 250);
        }
        write(host, new CreateToken(nextId("t"), hasFixedAddress ? 1 : 1 + random.nextInt(4), address), random);
    }

    private void write(NodeDriver host, ChaosWriteOperation operation, Random random) {
        long revision = recorder.highestRevision();
        long invoked = System.nanoTime();
        RequestOutcome outcome = apiClient.sendWithRetry(host, operation.request(), random, REQUEST_TIMEOUT);
        if (outcome instanceof ApiResponse response) {
            complete(operation, invoked, response);
        } else if (outcome instanceof RetryingApiClient.IndeterminateOutcome) {
            recorder.initiallyIndeterminate.increment();
            pending.add(new PendingOperation(operation, invoked, revision));
        } else {
            recorder.failed.increment();
        }
    }

    private void complete(ChaosWriteOperation operation, long invoked, ApiResponse response) {
        long returned = System.nanoTime();
        (response.ok() ? recorder.ok : recorder.rejected).increment();
        if (operation.isAudited()) {
            outages.recordWrite();
        }
        operation.recordResponse(recorder, invoked, returned, response);
        String result = operation.idempotentResult(response);
        if (!result.isEmpty()) {
            recorder.recordResponse(operation.request().requestId(), invoked, returned, result);
        }
        boolean nodeRemoved = result.isEmpty();
        if (operation.isAudited()) {
            recorder.expectedAuditEntries.add(new ExpectedAuditEntry(
                    operation.auditRequestId(),
                    nodeRemoved && !(operation instanceof JoinNode) ? null : outcome(response, nodeRemoved)));
        }
        updateWorkingSet(operation, response);
    }

    private static String outcome(ApiResponse response, boolean nodeRemoved) {
        return response.ok() || nodeRemoved ? "accepted" : response.problemType();
    }

    private void updateWorkingSet(ChaosWriteOperation operation, ApiResponse response) {
        synchronized (replayCandidates) {
            replayCandidates.add(operation);
            if (replayCandidates.size() > MAX_REPLAY_CANDIDATES) {
                replayCandidates.remove(0);
            }
        }
        if (operation instanceof CreateToken create && response.ok()) {
            CreatedToken created = recorder.tokens.get(create.requestId());
            synchronized (recentTokens) {
                recentTokens.add(created);
                if (recentTokens.size() > MAX_RECENT_TOKENS) {
                    recentTokens.remove(0);
                }
            }
        } else if (operation instanceof JoinNode join && response.ok()) {
            AdmittedNode created = recorder.nodes.get(join.requestId());
            synchronized (liveNodes) {
                liveNodes.add(created);
            }
        } else if (operation instanceof ChangeNode change
                && change.action() == NodeLinearizabilityModel.Request.REMOVE) {
            synchronized (liveNodes) {
                // Keep some removed nodes, so that clients also operate on nodes that no longer exist.
                if (!response.ok() || change.node().id().hashCode() % 3 != 0) {
                    liveNodes.remove(change.node());
                }
            }
        }
    }

    private static <T> @Nullable T randomElement(List<T> sharedList, Random random) {
        synchronized (sharedList) {
            return sharedList.isEmpty() ? null : sharedList.get(random.nextInt(sharedList.size()));
        }
    }

    private int liveNodeCount() {
        synchronized (liveNodes) {
            return liveNodes.size();
        }
    }

    /** Replays a completed request, which must return the same result. */
    private void replayRequest(NodeDriver host, Random random) {
        ChaosWriteOperation operation = randomElement(replayCandidates, random);
        if (operation == null) {
            return;
        }
        ApiRequest request = operation.request();
        long invoked = System.nanoTime();
        if (apiClient.sendOnce(host, request) instanceof ApiResponse response) {
            String result = operation.idempotentResult(response);
            if (!result.isEmpty()) {
                recorder.replays.increment();
                recorder.recordResponse(request.requestId(), invoked, System.nanoTime(), result);
            }
        }
    }

    /** Fetches one object by requesting a list page of size 1. Only list responses say whether they may be stale. */
    private RequestOutcome listOne(NodeDriver host, String resource, String id) {
        String cursor = id.substring(0, id.length() - 1);
        return apiClient.sendOnce(
                host, new ApiRequest("GET", "/v1/" + resource + "?limit=1&after=" + cursor, "-", null));
    }

    private boolean isConfirmed(ApiResponse response) {
        recorder.reads.increment();
        if (!response.ok() || response.body().path("stale").asBoolean(false)) {
            recorder.staleReads.increment();
            return false;
        }
        return true;
    }

    private void readToken(NodeDriver host, CreatedToken token) {
        long minRevision = recorder.highestRevision();
        long invoked = System.nanoTime();
        if (listOne(host, "tokens", token.id()) instanceof ApiResponse response && isConfirmed(response)) {
            long returned = System.nanoTime();
            recorder.recordRead(minRevision, response.body().path("revision").asLong(0), "token list from " + host);
            recordTokenRead(token, response.body().path("items").path(0), invoked, returned);
        }
    }

    /** Records a token read for the linearizability check. A row with another ID means that it was not found. */
    void recordTokenRead(CreatedToken token, JsonNode row, long invoked, long returned) {
        boolean exists = row.path("id").asString("").equals(token.id());
        TokenLinearizabilityModel.Response observed = exists
                ? new TokenLinearizabilityModel.ReadResult(
                        row.path("used").asInt(-1), row.path("revoked").isString())
                : new TokenLinearizabilityModel.TokenNotFound();
        recorder.tokenHistories.add(
                token.key(),
                RecordedOperation.of("look", invoked, returned, new TokenLinearizabilityModel.Read(), observed));
    }

    private void readNode(NodeDriver host, AdmittedNode node) {
        long minRevision = recorder.highestRevision();
        long invoked = System.nanoTime();
        if (listOne(host, "nodes", node.id()) instanceof ApiResponse response && isConfirmed(response)) {
            long returned = System.nanoTime();
            recorder.recordRead(minRevision, response.body().path("revision").asLong(0), "node list from " + host);
            recordNodeRead(node, response.body().path("items").path(0), invoked, returned);
        }
    }

    /** Records a node read for the linearizability check. A row with another ID means that it was not found. */
    void recordNodeRead(AdmittedNode node, JsonNode row, long invoked, long returned) {
        NodeLinearizabilityModel.Response observed = NodeLinearizabilityModel.Response.NOT_FOUND;
        if (row.path("id").asString("").equals(node.id())) {
            boolean quarantined = row.path("status").asString("").equals("quarantined");
            observed = quarantined
                    ? NodeLinearizabilityModel.Response.READ_QUARANTINED
                    : NodeLinearizabilityModel.Response.READ_ACTIVE;
            String address = row.path("addresses").path(0).asString("");
            if (!address.equals(node.address())) {
                recorder.recordViolation(
                        "node " + node.id() + " has address " + address + " but was assigned " + node.address());
            }
        }
        recorder.nodeHistories.add(
                node.name(),
                RecordedOperation.of("look", invoked, returned, NodeLinearizabilityModel.Request.READ, observed));
    }

    private void readUser(NodeDriver host, String user) {
        long invoked = System.nanoTime();
        if (listOne(host, "users", User.idOf("", user)) instanceof ApiResponse response && isConfirmed(response)) {
            recordUserRead(user, response.body().path("items").path(0), invoked, System.nanoTime());
        }
    }

    /** Records a user read for the linearizability check. A row with another name means that it was not found. */
    void recordUserRead(String user, JsonNode row, long invoked, long returned) {
        JsonNode found = row.path("name").asString("").equals(user) ? row : RestClient.parseJson("{}");
        String observed = UserLinearizabilityModel.describe(
                found.path("status").asString("").equals("removed"),
                found.at("/groups/0").asString(""),
                found.path("nodes").asInt(0));
        recorder.userHistories.add(
                user,
                RecordedOperation.of(
                        "read", invoked, returned, new UserLinearizabilityModel.Request(Action.READ, ""), observed));
    }

    private void readStatus(NodeDriver host) {
        long minRevision = recorder.highestRevision();
        if (apiClient.sendOnce(host, new ApiRequest("GET", "/v1/status", "-", null)) instanceof ApiResponse response
                && isConfirmed(response)) {
            long revision = response.body().path("revision").asLong(0);
            recorder.recordRead(minRevision, revision, "status of " + host);
            recorder.recordDigest(host.name(), response.body());
        }
    }

    private void runResolver(Random random) {
        while (!stopped) {
            resolving = true;
            resolvePending(random);
            resolving = false;
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
    }

    private void resolvePending(Random random) {
        int count = pending.size();
        for (int i = 0; i < count && !stopped; i++) {
            resolveNext(random, RESOLVE_TIMEOUT);
        }
    }

    private void resolveNext(Random random, Duration timeout) {
        PendingOperation next = pending.poll();
        if (next == null) {
            return;
        }
        if (recorder.highestRevision() - next.revision() > DEDUPLICATION_WINDOW) {
            recorder.indeterminate.increment();
            next.operation().recordIndeterminate(recorder, next.invoked());
            return;
        }
        List<NodeDriver> members = cluster.members();
        NodeDriver host = members.get(random.nextInt(members.size()));
        if (apiClient.sendWithRetry(host, next.operation().request(), random, timeout)
                instanceof ApiResponse response) {
            recorder.resolved.increment();
            complete(next.operation(), next.invoked(), response);
        } else {
            pending.add(next);
        }
    }

    /** Retries all pending requests until each has a response. Call after {@link #stop}, with healthy managers. */
    void resolveAll(Duration timeout) {
        Random random = new Random(seed);
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!pending.isEmpty() && System.nanoTime() < deadline) {
            resolveNext(random, RESOLVE_TIMEOUT);
        }
        for (PendingOperation unresolved = pending.poll(); unresolved != null; unresolved = pending.poll()) {
            recorder.indeterminate.increment();
            unresolved.operation().recordIndeterminate(recorder, unresolved.invoked());
            recorder.recordViolation(
                    "request got no response although all managers are healthy: " + unresolved.operation());
        }
    }

    int pendingCount() {
        return pending.size();
    }
}

package io.wgfabric.scale.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Joins many nodes concurrently with the same token and injects a fault partway through. */
final class ConcurrentJoinDriver {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final SecureRandom RANDOM = new SecureRandom();

    /** The result of one node's join. {@code outcome} is the node ID or the reason for the rejection. */
    record JoinResult(String auditRequestId, String outcome, int indeterminateAttempts) {
        boolean isAdmitted() {
            return outcome.startsWith("n-");
        }
    }

    private final List<ControlPlaneClient> managers;
    private final int triggerStep;
    private final Runnable fault;
    private final AtomicInteger steps = new AtomicInteger();

    /** Creates a driver that runs {@code fault} at step {@code triggerStep}. Each join's start and end is a step. */
    ConcurrentJoinDriver(List<ControlPlaneClient> managers, int triggerStep, Runnable fault) {
        this.managers = managers;
        this.triggerStep = triggerStep;
        this.fault = fault;
    }

    List<JoinResult> run(String token, int nodeCount) throws Exception {
        List<JoinRequest> requests = new ArrayList<>();
        List<String> auditRequestIds = new ArrayList<>();
        for (int i = 0; i < nodeCount; i++) {
            KeyPair keyPair = KeyPairs.generateP256();
            JoinRequest request = newJoinRequest(token, keyPair);
            requests.add(request);
            auditRequestIds.add(auditRequestId(request, keyPair));
        }
        ExecutorService executor = Executors.newFixedThreadPool(nodeCount);
        try {
            CountDownLatch start = new CountDownLatch(1);
            List<Future<JoinResult>> futures = new ArrayList<>();
            for (int i = 0; i < nodeCount; i++) {
                int nodeIndex = i;
                futures.add(executor.submit(() -> {
                    start.await();
                    advanceStep();
                    JoinResult result = join(requests.get(nodeIndex), auditRequestIds.get(nodeIndex), nodeIndex);
                    advanceStep();
                    return result;
                }));
            }
            start.countDown();
            List<JoinResult> results = new ArrayList<>();
            for (Future<JoinResult> future : futures) {
                results.add(future.get(2 * TIMEOUT.toSeconds(), TimeUnit.SECONDS));
            }
            return results;
        } finally {
            executor.shutdownNow();
        }
    }

    private void advanceStep() {
        if (steps.incrementAndGet() == triggerStep) {
            fault.run();
        }
    }

    /** Sends a join request until a manager accepts or rejects it. Each retry goes to the next manager. */
    private JoinResult join(JoinRequest request, String auditRequestId, int nodeIndex) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        int indeterminateAttempts = 0;
        for (int attempt = 0; ; attempt++) {
            try {
                JoinResponse response = managers.get((nodeIndex + attempt) % managers.size())
                        .call("POST", "/v1/join", request, JoinResponse.class);
                return new JoinResult(auditRequestId, response.node().id().text(), indeterminateAttempts);
            } catch (ControlPlaneException e) {
                if (e.isRejection()) {
                    return new JoinResult(auditRequestId, e.slug(), indeterminateAttempts);
                }
                assertTrue(
                        System.nanoTime() < deadline,
                        "timed out waiting for a manager to accept or reject the join: " + e.getMessage());
                indeterminateAttempts += e.hadNoEffect() ? 0 : 1;
                LockSupport.parkNanos(RETRY_DELAY_NANOS);
            }
        }
    }

    static JoinRequest newJoinRequest(String token, KeyPair keyPair) {
        return new JoinRequest(
                new RequestId(UUID.randomUUID().toString()),
                token,
                NodeRole.PEER,
                null,
                new NodePublicKeys(newKey(), newKey()),
                new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821),
                null,
                Certificates.createCsr(keyPair),
                FeatureLevels.LATEST);
    }

    private static PublicKey newKey() {
        byte[] bytes = new byte[PublicKey.BYTES];
        RANDOM.nextBytes(bytes);
        return PublicKey.of(bytes);
    }

    private static String auditRequestId(JoinRequest request, KeyPair keyPair) {
        Bytes digest = Bytes.sha256(
                request.requestId().text().getBytes(StandardCharsets.UTF_8),
                new byte[1],
                keyPair.getPublic().getEncoded());
        return "join:" + digest.hex();
    }
}

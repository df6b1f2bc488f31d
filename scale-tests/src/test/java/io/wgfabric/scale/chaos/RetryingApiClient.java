package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.cluster.RestClient;
import io.wgfabric.simulation.internal.cluster.RestClient.Completion;
import io.wgfabric.simulation.internal.cluster.RestClient.Response;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** An API client that retries a request on random managers, always with the same request ID. Thread-safe. */
final class RetryingApiClient {
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(40);

    record ApiRequest(
            String method,
            String path,
            String requestId,
            @Nullable Object body) {}

    /** The result of sending a request: a response, a definite failure, or unknown. */
    sealed interface RequestOutcome {}

    /** A definite answer from the API: success or rejection. {@code problemType} is the rejection's code, or empty. */
    record ApiResponse(int status, JsonNode body, String problemType) implements RequestOutcome {
        boolean ok() {
            return status < 300;
        }
    }

    /** The request definitely did not take effect ({@code :fail} in Jepsen). */
    record DefiniteFailure() implements RequestOutcome {}

    /** The request may or may not have taken effect ({@code :info} in Jepsen). */
    record IndeterminateOutcome() implements RequestOutcome {}

    private final ChaosCluster cluster;
    private final ChaosHistoryRecorder recorder;

    RetryingApiClient(ChaosCluster cluster, ChaosHistoryRecorder recorder) {
        this.cluster = cluster;
        this.recorder = recorder;
    }

    RequestOutcome sendOnce(NodeDriver host, ApiRequest request) {
        return classify(cluster.fabric
                .restClient()
                .send(host, request.method(), request.path(), request.requestId(), request.body()));
    }

    private RequestOutcome classify(Response response) {
        if (response.end() == Completion.NOT_CONNECTED) {
            return new DefiniteFailure();
        }
        if (response.end() == Completion.NO_ANSWER) {
            return new IndeterminateOutcome();
        }
        JsonNode body = RestClient.parseJson(response.body().isEmpty() ? "{}" : response.body());
        String type = body.path("type").asString("");
        String problemType = type.substring(type.lastIndexOf(':') + 1);
        if (response.status() == 503 && problemType.equals("unavailable")) {
            return new DefiniteFailure();
        }
        if (response.status() >= 500) {
            if (response.status() != 503) {
                recorder.recordViolation(
                        "a fault must cause status 503, not " + response.status() + " " + response.body());
            }
            return new IndeterminateOutcome();
        }
        return new ApiResponse(response.status(), body, problemType);
    }

    RequestOutcome sendWithRetry(NodeDriver preferredHost, ApiRequest request, Random random, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        boolean indeterminate = false;
        NodeDriver host = preferredHost;
        while (true) {
            RequestOutcome outcome = sendOnce(host, request);
            if (outcome instanceof ApiResponse) {
                return outcome;
            }
            indeterminate |= outcome instanceof IndeterminateOutcome;
            if (System.nanoTime() > deadline || Thread.currentThread().isInterrupted()) {
                return indeterminate ? new IndeterminateOutcome() : new DefiniteFailure();
            }
            LockSupport.parkNanos(RETRY_DELAY_NANOS);
            List<NodeDriver> members = cluster.members();
            host = members.get(random.nextInt(members.size()));
        }
    }
}

package io.wgfabric.scale.chaos;

import io.wgfabric.scale.chaos.RetryingApiClient.ApiRequest;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiResponse;

/** A write in the chaos test workload, which builds its request and records the outcome for later checks. */
interface ChaosWriteOperation {
    ApiRequest request();

    String requestId();

    /** Returns the request ID as it appears in the audit log. */
    default String auditRequestId() {
        return requestId();
    }

    /** Returns the part of a response that must be the same on every retry, or "" if there is none. */
    String idempotentResult(ApiResponse response);

    void recordResponse(HistoryRecorder recorder, long invoked, long returned, ApiResponse response);

    /** Records that the request will not be retried, so it may take effect later or never. */
    void recordIndeterminate(HistoryRecorder recorder, long invoked);
}

package io.wgfabric.scale.chaos;

import io.wgfabric.scale.chaos.RetryingApiClient.ApiRequest;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiResponse;

/** A write operation in the chaos test workload. It builds its request and records the outcome for later checks. */
interface ChaosWriteOperation {
    ApiRequest request();

    String requestId();

    /** Returns whether the audit log has an entry with this request's ID once the request has a response. */
    default boolean isAudited() {
        return true;
    }

    /** Returns the request ID as it appears in the audit log. */
    default String auditRequestId() {
        return requestId();
    }

    /** Returns the part of a response that must be the same on every retry. Empty if there is no such part. */
    String idempotentResult(ApiResponse response);

    void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response);

    /** Records that the request's outcome is unknown. It will not be retried, and may take effect later or never. */
    void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked);
}

package io.wgfabric.scale.chaos;

import io.wgfabric.api.identity.JoinRule;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.AdmittedNode;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.CreatedToken;
import io.wgfabric.scale.chaos.ChaosWriteOperations.JoinNode;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiRequest;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiResponse;
import io.wgfabric.scale.history.RecordedOperation;
import io.wgfabric.scale.history.UserLinearizabilityModel;
import io.wgfabric.scale.history.UserLinearizabilityModel.Action;
import java.util.List;
import java.util.Map;

/** The write operations of chaos test clients that concern users, temporary tags and join rules. */
final class IdentityWriteOperations {
    static final String BRIEF_TAG = "brief";
    static final String LASTING_TAG = "lasting";

    private IdentityWriteOperations() {}

    /** An operation that is checked by its outcome. */
    interface IdentityOperation extends ChaosWriteOperation {
        /** A response about a node that has been removed since does not show the original outcome. */
        @Override
        default String idempotentResult(ApiResponse response) {
            if (response.problemType().equals("node-unknown")) {
                return "";
            }
            return response.ok() ? UserLinearizabilityModel.ACCEPTED : response.problemType();
        }

        @Override
        default void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked) {}

        default void requireOkOr(ChaosHistoryRecorder recorder, ApiResponse response, String... problemTypes) {
            if (!response.ok() && !List.of(problemTypes).contains(response.problemType())) {
                recorder.recordViolation("request " + requestId() + " was unexpectedly rejected: " + response);
            }
        }
    }

    /** A join whose node can disappear without a request for it, so that it has no history of its own. */
    interface IdentityJoin extends IdentityOperation {
        JoinNode join();

        @Override
        default ApiRequest request() {
            return join().request();
        }

        @Override
        default String requestId() {
            return join().requestId();
        }

        @Override
        default String auditRequestId() {
            return join().auditRequestId();
        }

        /** Returns whether the node was admitted, and if so, records it. */
        default boolean recordAdmission(ChaosHistoryRecorder recorder, ApiResponse response) {
            boolean admitted = response.ok() || idempotentResult(response).isEmpty();
            if (admitted) {
                recorder.identityNodeNames.add(requestId());
            }
            return admitted;
        }
    }

    private static CreatedToken tokenOf(String key, ApiResponse response, int uses) {
        String text = response.body().path("token").asString("");
        return new CreatedToken(key, JoinToken.parseUnverified(text).id().text(), text, uses, null);
    }

    /** Creates a token for a user, changes the user's group, or removes or restores the user. */
    record ChangeUser(String requestId, String user, Action action) implements IdentityOperation {
        @Override
        public ApiRequest request() {
            String path = "/v1/users/" + user;
            List<String> groups = List.of(requestId);
            return switch (action) {
                case CREATE_TOKEN ->
                    new ApiRequest(
                            "POST",
                            "/v1/tokens",
                            requestId,
                            Map.of("role", "peer", "ttlSeconds", 86_400, "uses", 0, "owner", user, "groups", groups));
                case SET_GROUP -> new ApiRequest("PUT", path + "/groups", requestId, Map.of("groups", groups));
                case REMOVE -> new ApiRequest("DELETE", path, requestId, null);
                case RESTORE -> new ApiRequest("POST", path + "/restore", requestId, null);
                default -> throw new IllegalStateException("not a user change: " + action);
            };
        }

        private UserLinearizabilityModel.Request input() {
            return new UserLinearizabilityModel.Request(action, requestId);
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            recorder.userHistories.add(
                    user, RecordedOperation.of(requestId, invoked, returned, input(), idempotentResult(response)));
            if (action == Action.CREATE_TOKEN && response.ok()) {
                recorder.latestTokenByUser.put(user, tokenOf(requestId, response, 0));
            }
        }

        @Override
        public void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked) {
            recorder.userHistories.add(user, RecordedOperation.indeterminate(requestId, invoked, input()));
        }
    }

    record JoinAsUser(JoinNode join, String user) implements IdentityJoin {
        private UserLinearizabilityModel.Request input() {
            return new UserLinearizabilityModel.Request(
                    Action.JOIN, join.token().key());
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            String outcome =
                    recordAdmission(recorder, response) ? UserLinearizabilityModel.ACCEPTED : response.problemType();
            recorder.userHistories.add(user, RecordedOperation.of(requestId(), invoked, returned, input(), outcome));
        }

        @Override
        public void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked) {
            recorder.userHistories.add(user, RecordedOperation.indeterminate(requestId(), invoked, input()));
        }
    }

    /** Grants a tag that outlasts the test, or one that ends after a second. */
    record GrantTag(String requestId, AdmittedNode node, boolean lasting) implements IdentityOperation {
        @Override
        public ApiRequest request() {
            return new ApiRequest(
                    "POST",
                    "/v1/nodes/" + node.id() + "/tag-grants",
                    requestId,
                    Map.of(
                            "tag",
                            lasting ? LASTING_TAG : BRIEF_TAG,
                            "seconds",
                            lasting ? 86_400 : 1,
                            "reason",
                            "chaos"));
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            requireOkOr(recorder, response, "node-unknown");
            if (response.ok() && lasting) {
                recorder.nodesWithLastingTag.add(node.id());
            }
        }
    }

    record SetJoinRules(String requestId, List<JoinRule> rules) implements IdentityOperation {
        @Override
        public ApiRequest request() {
            return new ApiRequest("PUT", "/v1/join-rules", requestId, Map.of("rules", rules));
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            requireOkOr(recorder, response);
        }
    }

    /** Exchanges the one JWT of a workload for a join token. */
    record ExchangeJwt(String requestId, String workload, String jwt) implements IdentityOperation {
        @Override
        public ApiRequest request() {
            return new ApiRequest("POST", "/v1/join/workload", requestId, Map.of("idToken", jwt));
        }

        @Override
        public boolean isAudited() {
            return false;
        }

        @Override
        public String idempotentResult(ApiResponse response) {
            return response.ok() ? tokenOf(workload, response, 1).id() : "";
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            // The manager may not know the rule yet, or have a wrong clock. A long run reaches the limit of the rule.
            requireOkOr(recorder, response, "token-used-up", "not-allowed", "token-expired", "limit-reached");
            if (response.ok()) {
                CreatedToken token = tokenOf(workload, response, 1);
                CreatedToken previous = recorder.tokensByWorkload.put(workload, token);
                if (previous != null && !previous.id().equals(token.id())) {
                    recorder.recordViolation("the JWT of " + workload + " was exchanged for two tokens");
                }
            }
        }
    }

    record JoinAsWorkload(JoinNode join) implements IdentityJoin {
        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            String workload = join.token().key();
            if (!recordAdmission(recorder, response)) {
                requireOkOr(recorder, response, "token-used-up");
                recorder.refusedWorkloadJoins.increment();
            } else if (!recorder.admittedWorkloads.add(workload)) {
                recorder.recordViolation("the JWT of " + workload + " admitted a second node");
            }
        }
    }
}

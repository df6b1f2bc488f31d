package io.wgfabric.scale.chaos;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Role;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.scale.chaos.HistoryRecorder.AdmittedNode;
import io.wgfabric.scale.chaos.HistoryRecorder.CreatedToken;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiRequest;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiResponse;
import io.wgfabric.simulation.history.AddressLeaseModel;
import io.wgfabric.simulation.history.JoinTokenModel;
import io.wgfabric.simulation.history.NodeLifecycleModel;
import io.wgfabric.simulation.history.Operation;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** The write operations of the chaos workload. */
final class WriteOperations {
    private WriteOperations() {}

    /** One key pair shared by all nodes, since key strength is not under test. */
    private static final KeyPair TLS_KEYS = KeyPairs.generateP256();

    private static final Bytes CSR = Certificates.createCsr(TLS_KEYS);

    /**
     * Creates a join token.
     *
     * @param address a fixed address for the joining node, or null
     */
    record CreateToken(String requestId, int uses, @Nullable String address) implements WriteOperation {
        @Override
        public ApiRequest request() {
            Map<String, Object> body = new HashMap<>();
            body.put("role", "peer");
            body.put("ttlSeconds", 86_400);
            body.put("uses", uses);
            body.put("tags", List.of(requestId));
            if (address != null) {
                body.put("address", address);
            }
            return new ApiRequest("POST", "/v1/tokens", requestId, body);
        }

        @Override
        public String auditRequestId() {
            return requestId;
        }

        @Override
        public String idempotentResult(ApiResponse response) {
            return response.ok() ? response.body().path("id").asString("") : response.problemType();
        }

        @Override
        public void recordResponse(HistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            if (response.ok()) {
                String id = response.body().path("id").asString("");
                String text = response.body().path("token").asString("");
                recorder.tokens.putIfAbsent(requestId, new CreatedToken(requestId, id, text, uses, address));
                recorder.tokenHistories.add(
                        requestId,
                        Operation.of(
                                "create", invoked, returned, new JoinTokenModel.Create(uses), new JoinTokenModel.Ok()));
            } else if (!response.problemType().equals("address-taken") || address == null) {
                recorder.recordViolation("token creation was unexpectedly rejected: " + response);
            }
        }

        @Override
        public void recordIndeterminate(HistoryRecorder recorder, long invoked) {
            recorder.tokenHistories.add(
                    requestId, Operation.indeterminate("create", invoked, new JoinTokenModel.Create(uses)));
        }
    }

    /**
     * Joins a new node.
     *
     * @param seed the seed for its WireGuard keys
     */
    record JoinNode(String requestId, CreatedToken token, long seed) implements WriteOperation {
        @Override
        public ApiRequest request() {
            Random random = new Random(seed);
            return new ApiRequest(
                    "POST",
                    "/v1/join",
                    requestId,
                    Map.of(
                            "request",
                            requestId,
                            "token",
                            token.text(),
                            "role",
                            Role.PEER,
                            "name",
                            requestId,
                            "keys",
                            Map.of("main", randomPublicKey(random), "spare", randomPublicKey(random)),
                            "endpoints",
                            Map.of("addresses", List.of(), "mainPort", 51_820, "sparePort", 51_821),
                            "certificateRequest",
                            CSR));
        }

        private static String randomPublicKey(Random random) {
            byte[] bytes = new byte[32];
            random.nextBytes(bytes);
            return Base64.getEncoder().encodeToString(bytes);
        }

        /** Returns the ID under which the audit log records this join, derived as in {@code NodeAdmission}. */
        @Override
        public String auditRequestId() {
            return "join:"
                    + Bytes.sha256(
                                    requestId.getBytes(StandardCharsets.UTF_8),
                                    new byte[1],
                                    TLS_KEYS.getPublic().getEncoded())
                            .hex();
        }

        /**
         * Returns whether the node has been removed since it joined. Such a response shows only that the join
         * succeeded.
         */
        private static boolean isNodeRemoved(ApiResponse response) {
            return response.problemType().equals("node-unknown");
        }

        @Override
        public String idempotentResult(ApiResponse response) {
            if (isNodeRemoved(response)) {
                return "";
            }
            return response.ok() ? response.body().path("node").path("id").asString("") : response.problemType();
        }

        @Override
        public void recordResponse(HistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            JoinTokenModel.Response tokenResponse = tokenResponse(response);
            if (tokenResponse == null) {
                recorder.recordViolation("join was unexpectedly rejected: " + response);
                return;
            }
            recorder.tokenHistories.add(
                    token.key(),
                    Operation.of(requestId, invoked, returned, new JoinTokenModel.Use(requestId), tokenResponse));
            boolean addressTaken = response.problemType().equals("address-taken");
            boolean joined = tokenResponse instanceof JoinTokenModel.Ok;
            if (joined) {
                recorder.nodeHistories.add(
                        requestId,
                        Operation.of(
                                "join",
                                invoked,
                                returned,
                                NodeLifecycleModel.Request.JOIN,
                                NodeLifecycleModel.Response.OK));
            }
            String fixedAddress = token.address();
            if (fixedAddress != null && (joined || addressTaken)) {
                recorder.addressHistories.add(
                        fixedAddress,
                        Operation.of(
                                "join",
                                invoked,
                                returned,
                                new AddressLeaseModel.Acquire(requestId),
                                addressTaken ? new AddressLeaseModel.Rejection() : new AddressLeaseModel.Ok()));
            }
            if (response.ok()) {
                recordJoinedNode(recorder, response);
            }
        }

        private void recordJoinedNode(HistoryRecorder recorder, ApiResponse response) {
            String id = response.body().path("node").path("id").asString("");
            String address =
                    response.body().path("node").path("addresses").path(0).asString("");
            if (token.address() != null && !token.address().equals(address)) {
                recorder.recordViolation(
                        "node " + id + " was assigned " + address + " but its token specifies " + token.address());
            }
            recorder.recordJoin(new AdmittedNode(requestId, id, address, token));
        }

        private static JoinTokenModel.@Nullable Response tokenResponse(ApiResponse response) {
            if (response.ok() || isNodeRemoved(response)) {
                return new JoinTokenModel.Ok();
            }
            return switch (response.problemType()) {
                case "token-used-up" -> new JoinTokenModel.TokenExhausted();
                case "token-revoked" -> new JoinTokenModel.TokenRevoked();
                case "token-unknown" -> new JoinTokenModel.TokenNotFound();
                case "address-taken" -> new JoinTokenModel.OtherRejection();
                default -> null;
            };
        }

        @Override
        public void recordIndeterminate(HistoryRecorder recorder, long invoked) {
            recorder.tokenHistories.add(
                    token.key(), Operation.indeterminate(requestId, invoked, new JoinTokenModel.Use(requestId)));
            recorder.nodeHistories.add(
                    requestId, Operation.indeterminate("join", invoked, NodeLifecycleModel.Request.JOIN));
            if (token.address() != null) {
                recorder.addressHistories.add(
                        token.address(),
                        Operation.indeterminate("join", invoked, new AddressLeaseModel.Acquire(requestId)));
            }
        }
    }

    record RevokeToken(String requestId, CreatedToken token) implements WriteOperation {
        @Override
        public ApiRequest request() {
            return new ApiRequest("DELETE", "/v1/tokens/" + token.id(), requestId, null);
        }

        @Override
        public String auditRequestId() {
            return requestId;
        }

        @Override
        public String idempotentResult(ApiResponse response) {
            return response.ok() ? "revoked" : response.problemType();
        }

        @Override
        public void recordResponse(HistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            if (!response.ok() && !response.problemType().equals("token-unknown")) {
                recorder.recordViolation("token revocation was unexpectedly rejected: " + response);
                return;
            }
            recorder.tokenHistories.add(
                    token.key(),
                    Operation.of(
                            "revoke",
                            invoked,
                            returned,
                            new JoinTokenModel.Revoke(),
                            response.ok() ? new JoinTokenModel.Ok() : new JoinTokenModel.TokenNotFound()));
        }

        @Override
        public void recordIndeterminate(HistoryRecorder recorder, long invoked) {
            recorder.tokenHistories.add(
                    token.key(), Operation.indeterminate("revoke", invoked, new JoinTokenModel.Revoke()));
        }
    }

    /**
     * Quarantines, releases or removes a node.
     *
     * @param action the change to make
     */
    record ChangeNode(String requestId, AdmittedNode node, NodeLifecycleModel.Request action)
            implements WriteOperation {
        @Override
        public ApiRequest request() {
            String path = "/v1/nodes/" + node.id();
            return switch (action) {
                case QUARANTINE -> new ApiRequest("POST", path + "/quarantine", requestId, Map.of("reason", "chaos"));
                case RELEASE -> new ApiRequest("POST", path + "/release", requestId, null);
                case REMOVE -> new ApiRequest("DELETE", path + "?keep-token=true", requestId, null);
                default -> throw new IllegalStateException("not a node change: " + action);
            };
        }

        @Override
        public String auditRequestId() {
            return requestId;
        }

        /**
         * Returns whether the response reflects the node's current state. Quarantine and release responses do, and the
         * node may have been removed since.
         */
        private boolean reflectsCurrentState(ApiResponse response) {
            return action != NodeLifecycleModel.Request.REMOVE
                    && response.problemType().equals("node-unknown");
        }

        @Override
        public String idempotentResult(ApiResponse response) {
            if (reflectsCurrentState(response)) {
                return "";
            }
            return response.ok() ? "done" : response.problemType();
        }

        @Override
        public void recordResponse(HistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            if (reflectsCurrentState(response)) {
                // Whether or not the change was committed, the node no longer existed when the response was built.
                recorder.nodeHistories.add(node.name(), Operation.indeterminate(action.name(), invoked, action));
                recorder.nodeHistories.add(
                        node.name(),
                        Operation.of(
                                action.name(),
                                invoked,
                                returned,
                                NodeLifecycleModel.Request.READ,
                                NodeLifecycleModel.Response.NOT_FOUND));
                return;
            }
            NodeLifecycleModel.Response outcome = outcome(response);
            if (outcome == null) {
                recorder.recordViolation("node change was unexpectedly rejected: " + response);
                return;
            }
            recorder.nodeHistories.add(node.name(), Operation.of(action.name(), invoked, returned, action, outcome));
            if (action == NodeLifecycleModel.Request.REMOVE
                    && outcome == NodeLifecycleModel.Response.OK
                    && node.token().address() != null) {
                recorder.addressHistories.add(
                        node.token().address(),
                        Operation.of(
                                "remove",
                                invoked,
                                returned,
                                new AddressLeaseModel.Release(node.name()),
                                new AddressLeaseModel.Ok()));
            }
        }

        private static NodeLifecycleModel.@Nullable Response outcome(ApiResponse response) {
            if (response.ok()) {
                return NodeLifecycleModel.Response.OK;
            }
            return switch (response.problemType()) {
                case "node-unknown" -> NodeLifecycleModel.Response.NOT_FOUND;
                case "node-wrong-state" -> NodeLifecycleModel.Response.WRONG_STATE;
                default -> null;
            };
        }

        @Override
        public void recordIndeterminate(HistoryRecorder recorder, long invoked) {
            recorder.nodeHistories.add(node.name(), Operation.indeterminate(action.name(), invoked, action));
            if (action == NodeLifecycleModel.Request.REMOVE && node.token().address() != null) {
                recorder.addressHistories.add(
                        node.token().address(),
                        Operation.indeterminate("remove", invoked, new AddressLeaseModel.Release(node.name())));
            }
        }
    }
}

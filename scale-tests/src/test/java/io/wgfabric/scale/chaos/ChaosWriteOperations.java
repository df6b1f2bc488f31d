package io.wgfabric.scale.chaos;

import static io.wgfabric.scale.history.NodeLinearizabilityModel.Request.JOIN;
import static io.wgfabric.scale.history.NodeLinearizabilityModel.Request.READ;
import static io.wgfabric.scale.history.NodeLinearizabilityModel.Request.REMOVE;
import static io.wgfabric.scale.history.NodeLinearizabilityModel.Response.NOT_FOUND;
import static io.wgfabric.scale.history.NodeLinearizabilityModel.Response.OK;
import static java.util.Map.entry;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.AdmittedNode;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.CreatedToken;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiRequest;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiResponse;
import io.wgfabric.scale.history.IpamLinearizabilityModel;
import io.wgfabric.scale.history.NodeLinearizabilityModel;
import io.wgfabric.scale.history.RecordedOperation;
import io.wgfabric.scale.history.TokenLinearizabilityModel;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** The API write operations that chaos test clients send. They create and revoke tokens, and join and change nodes. */
final class ChaosWriteOperations {
    private ChaosWriteOperations() {}

    private static final KeyPair TLS_KEYS = KeyPairs.generateP256();

    private static final Bytes CSR = Certificates.createCsr(TLS_KEYS);

    /** Creates a join token, optionally with a fixed address for the joining node. */
    record CreateToken(String requestId, int uses, @Nullable String address) implements ChaosWriteOperation {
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
        public String idempotentResult(ApiResponse response) {
            return response.ok() ? response.body().path("id").asString("") : response.problemType();
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            if (response.ok()) {
                String id = response.body().path("id").asString("");
                String text = response.body().path("token").asString("");
                recorder.tokens.putIfAbsent(requestId, new CreatedToken(requestId, id, text, uses, address));
                var create = new TokenLinearizabilityModel.Create(uses);
                recorder.tokenHistories.add(
                        requestId,
                        RecordedOperation.of("create", invoked, returned, create, new TokenLinearizabilityModel.Ok()));
            } else if (!response.problemType().equals("address-taken") || address == null) {
                recorder.recordViolation("token creation was unexpectedly rejected: " + response);
            }
        }

        @Override
        public void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked) {
            recorder.tokenHistories.add(
                    requestId,
                    RecordedOperation.indeterminate("create", invoked, new TokenLinearizabilityModel.Create(uses)));
        }
    }

    /** Joins a new node whose WireGuard keys are generated from {@code seed}. */
    record JoinNode(String requestId, CreatedToken token, long seed) implements ChaosWriteOperation {
        @Override
        public ApiRequest request() {
            Random random = new Random(seed);
            Map<String, Object> body = Map.ofEntries(
                    entry("requestId", requestId),
                    entry("token", token.text()),
                    entry("role", NodeRole.PEER),
                    entry("name", requestId),
                    entry("keys", Map.of("main", randomPublicKey(random), "spare", randomPublicKey(random))),
                    entry("endpoints", Map.of("addresses", List.of(), "mainPort", 51_820, "sparePort", 51_821)),
                    entry("certificateRequest", CSR),
                    entry("maxFeatureLevel", FeatureLevels.LATEST));
            return new ApiRequest("POST", "/v1/join", requestId, body);
        }

        private static String randomPublicKey(Random random) {
            byte[] bytes = new byte[32];
            random.nextBytes(bytes);
            return Base64.getEncoder().encodeToString(bytes);
        }

        /** Returns this join's request ID in the audit log. It is derived as in {@code NodeJoinService}. */
        @Override
        public String auditRequestId() {
            byte[] id = requestId.getBytes(StandardCharsets.UTF_8);
            byte[] publicKey = TLS_KEYS.getPublic().getEncoded();
            return "join:" + Bytes.sha256(id, new byte[1], publicKey).hex();
        }

        /** Returns whether the join succeeded but the node has been removed since. */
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
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            TokenLinearizabilityModel.Response tokenResponse = tokenResponse(response);
            if (tokenResponse == null) {
                recorder.recordViolation("join was unexpectedly rejected: " + response);
                return;
            }
            recorder.tokenHistories.add(
                    token.key(),
                    RecordedOperation.of(
                            requestId, invoked, returned, new TokenLinearizabilityModel.Use(requestId), tokenResponse));
            boolean addressTaken = response.problemType().equals("address-taken");
            boolean joined = tokenResponse instanceof TokenLinearizabilityModel.Ok;
            if (joined) {
                recorder.nodeHistories.add(requestId, RecordedOperation.of("join", invoked, returned, JOIN, OK));
            }
            String fixedAddress = token.address();
            if (fixedAddress != null && (joined || addressTaken)) {
                var acquire = new IpamLinearizabilityModel.Acquire(requestId);
                IpamLinearizabilityModel.Response result =
                        addressTaken ? new IpamLinearizabilityModel.Rejection() : new IpamLinearizabilityModel.Ok();
                recorder.addressHistories.add(
                        fixedAddress, RecordedOperation.of("join", invoked, returned, acquire, result));
            }
            if (response.ok()) {
                recordJoinedNode(recorder, response);
            }
        }

        private void recordJoinedNode(ChaosHistoryRecorder recorder, ApiResponse response) {
            String id = response.body().path("node").path("id").asString("");
            String address =
                    response.body().path("node").path("addresses").path(0).asString("");
            if (token.address() != null && !token.address().equals(address)) {
                recorder.recordViolation(
                        "node " + id + " was assigned " + address + " but its token specifies " + token.address());
            }
            recorder.recordJoin(new AdmittedNode(requestId, id, address, token));
        }

        private static TokenLinearizabilityModel.@Nullable Response tokenResponse(ApiResponse response) {
            if (response.ok() || isNodeRemoved(response)) {
                return new TokenLinearizabilityModel.Ok();
            }
            return switch (response.problemType()) {
                case "token-used-up" -> new TokenLinearizabilityModel.TokenExhausted();
                case "token-revoked" -> new TokenLinearizabilityModel.TokenRevoked();
                case "token-unknown" -> new TokenLinearizabilityModel.TokenNotFound();
                case "address-taken" -> new TokenLinearizabilityModel.OtherRejection();
                default -> null;
            };
        }

        @Override
        public void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked) {
            recorder.tokenHistories.add(
                    token.key(),
                    RecordedOperation.indeterminate(requestId, invoked, new TokenLinearizabilityModel.Use(requestId)));
            recorder.nodeHistories.add(requestId, RecordedOperation.indeterminate("join", invoked, JOIN));
            if (token.address() != null) {
                recorder.addressHistories.add(
                        token.address(),
                        RecordedOperation.indeterminate(
                                "join", invoked, new IpamLinearizabilityModel.Acquire(requestId)));
            }
        }
    }

    record RevokeToken(String requestId, CreatedToken token) implements ChaosWriteOperation {
        @Override
        public ApiRequest request() {
            return new ApiRequest("DELETE", "/v1/tokens/" + token.id(), requestId, null);
        }

        @Override
        public String idempotentResult(ApiResponse response) {
            return response.ok() ? "revoked" : response.problemType();
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            if (!response.ok() && !response.problemType().equals("token-unknown")) {
                recorder.recordViolation("token revocation was unexpectedly rejected: " + response);
                return;
            }
            TokenLinearizabilityModel.Response result =
                    response.ok() ? new TokenLinearizabilityModel.Ok() : new TokenLinearizabilityModel.TokenNotFound();
            recorder.tokenHistories.add(
                    token.key(),
                    RecordedOperation.of("revoke", invoked, returned, new TokenLinearizabilityModel.Revoke(), result));
        }

        @Override
        public void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked) {
            recorder.tokenHistories.add(
                    token.key(),
                    RecordedOperation.indeterminate("revoke", invoked, new TokenLinearizabilityModel.Revoke()));
        }
    }

    /** Quarantines, releases or removes a node. */
    record ChangeNode(String requestId, AdmittedNode node, NodeLinearizabilityModel.Request action)
            implements ChaosWriteOperation {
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

        private boolean reflectsCurrentState(ApiResponse response) {
            return action != REMOVE && response.problemType().equals("node-unknown");
        }

        @Override
        public String idempotentResult(ApiResponse response) {
            if (reflectsCurrentState(response)) {
                return "";
            }
            return response.ok() ? "done" : response.problemType();
        }

        @Override
        public void recordResponse(ChaosHistoryRecorder recorder, long invoked, long returned, ApiResponse response) {
            if (reflectsCurrentState(response)) {
                // Whether or not the change was committed, the node no longer existed when the response was built.
                recorder.nodeHistories.add(
                        node.name(), RecordedOperation.indeterminate(action.name(), invoked, action));
                recorder.nodeHistories.add(
                        node.name(), RecordedOperation.of(action.name(), invoked, returned, READ, NOT_FOUND));
                return;
            }
            NodeLinearizabilityModel.Response outcome = outcome(response);
            if (outcome == null) {
                recorder.recordViolation("node change was unexpectedly rejected: " + response);
                return;
            }
            recorder.nodeHistories.add(
                    node.name(), RecordedOperation.of(action.name(), invoked, returned, action, outcome));
            String address = node.token().address();
            if (action == REMOVE && outcome == OK && address != null) {
                var release = new IpamLinearizabilityModel.Release(node.name());
                recorder.addressHistories.add(
                        address,
                        RecordedOperation.of("remove", invoked, returned, release, new IpamLinearizabilityModel.Ok()));
            }
        }

        private static NodeLinearizabilityModel.@Nullable Response outcome(ApiResponse response) {
            if (response.ok()) {
                return OK;
            }
            return switch (response.problemType()) {
                case "node-unknown" -> NOT_FOUND;
                case "node-wrong-state" -> NodeLinearizabilityModel.Response.WRONG_STATE;
                default -> null;
            };
        }

        @Override
        public void recordIndeterminate(ChaosHistoryRecorder recorder, long invoked) {
            recorder.nodeHistories.add(node.name(), RecordedOperation.indeterminate(action.name(), invoked, action));
            if (action == REMOVE && node.token().address() != null) {
                recorder.addressHistories.add(
                        node.token().address(),
                        RecordedOperation.indeterminate(
                                "remove", invoked, new IpamLinearizabilityModel.Release(node.name())));
            }
        }
    }
}

package io.wgfabric.scale.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.AdmittedNode;
import io.wgfabric.scale.chaos.ChaosHistoryRecorder.CreatedToken;
import io.wgfabric.scale.chaos.ChaosWriteOperations.CreateToken;
import io.wgfabric.scale.chaos.ChaosWriteOperations.JoinNode;
import io.wgfabric.scale.chaos.RetryingApiClient.ApiResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that the chaos tests detect incorrect manager behavior. Otherwise a passing run would prove nothing. */
final class ChaosHistoryRecorderTest {
    private static final CreatedToken TOKEN = new CreatedToken("t1", "t-1", "text", 1, null);

    private final ChaosHistoryRecorder recorder = new ChaosHistoryRecorder();

    private static ApiResponse ok(String json) {
        return new ApiResponse(200, Json.mapper().readTree(json), "");
    }

    private static ApiResponse rejected(String slug) {
        return new ApiResponse(403, Json.mapper().readTree("{}"), slug);
    }

    private static ApiResponse admitted(String id, String address) {
        return ok("{\"node\":{\"id\":\"" + id + "\",\"addresses\":[\"" + address + "\"]}}");
    }

    private List<String> violations() {
        recorder.tokenHistories.check(recorder::recordViolation);
        recorder.nodeHistories.check(recorder::recordViolation);
        recorder.addressHistories.check(recorder::recordViolation);
        recorder.responseHistories.check(recorder::recordViolation);
        return recorder.violations();
    }

    private void createToken() {
        new CreateToken("t1", 1, null).recordResponse(recorder, 0, 1, ok("{\"id\":\"t-1\",\"token\":\"text\"}"));
    }

    @Test
    void acceptsValidHistory() {
        createToken();
        new JoinNode("n1", TOKEN, 1).recordResponse(recorder, 2, 5, admitted("n-1", "10.64.0.1"));
        new JoinNode("n2", TOKEN, 2).recordResponse(recorder, 3, 6, rejected("token-used-up"));
        recorder.recordRead(3, 3, "node list");
        recorder.recordDigest("m1", 3, "aa");
        recorder.recordDigest("m2", 3, "aa");
        assertEquals(List.of(), violations());
    }

    @Test
    void detectsOverusedToken() {
        createToken();
        new JoinNode("n1", TOKEN, 1).recordResponse(recorder, 2, 5, admitted("n-1", "10.64.0.1"));
        new JoinNode("n2", TOKEN, 2).recordResponse(recorder, 3, 6, admitted("n-2", "10.64.0.2"));
        assertTrue(
                violations().get(0).startsWith("not linearizable: token t1"),
                violations().toString());
    }

    @Test
    void detectsDuplicateAddress() {
        recorder.recordJoin(new AdmittedNode("n1", "n-1", "10.64.0.1", TOKEN));
        recorder.recordJoin(new AdmittedNode("n2", "n-2", "10.64.0.1", TOKEN));
        assertEquals(List.of("address 10.64.0.1 was given to n-1 and to n-2"), violations());
    }

    @Test
    void detectsConflictingResponsesToOneRequest() {
        recorder.recordResponse("r1", 0, 1, "done");
        recorder.recordResponse("r1", 2, 3, "token-used-up");
        assertTrue(
                violations().get(0).startsWith("not linearizable: request r1"),
                violations().toString());
    }

    @Test
    void detectsStaleRead() {
        recorder.recordRead(0, 7, "node list");
        recorder.recordRead(recorder.highestRevision(), 6, "node list");
        assertEquals(1, violations().size());
    }

    @Test
    void detectsStateDigestMismatch() {
        recorder.recordDigest("m1", 3, "aa");
        recorder.recordDigest("m2", 3, "bb");
        assertEquals(1, violations().size());
    }
}

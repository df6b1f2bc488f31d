package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import tools.jackson.databind.JsonNode;

/** Base class for REST API tests that need a new single manager for each test. */
public abstract class ManagerTestBase {
    public final TestManager manager = TestManager.start();

    @AfterEach
    void stopManager() {
        manager.close();
    }

    /** Sends a GET request as the admin, asserts that it succeeds and returns the body. */
    protected JsonNode get(String path) throws Exception {
        TestResponse response = manager.operatorClient().send("GET", path);
        assertStatus(200, response);
        return response.json();
    }

    protected TestResponse postJoin(Object request) throws IOException, InterruptedException {
        return manager.anonymousClient().send("POST", "/v1/join", request);
    }

    protected static JoinRequest peerJoinRequest(String token, @Nullable String name) {
        return TestManager.joinRequest(token, NodeRole.PEER, name, KeyPairs.generateP256());
    }
}

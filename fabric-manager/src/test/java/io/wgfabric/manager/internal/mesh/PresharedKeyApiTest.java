package io.wgfabric.manager.internal.mesh;

import static io.wgfabric.manager.internal.rest.TestResponse.assertStatus;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestResponse;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest.PeerPair;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how managers distribute PSKs to nodes. */
class PresharedKeyApiTest extends ManagerTestBase {
    private static final PublicKey KEY_A = TestManager.newKey();
    private static final PublicKey KEY_B = TestManager.newKey();

    private TestManager.JoinedNode nodeA;
    private TestManager.JoinedNode nodeB;

    @BeforeEach
    void joinTwoPeers() throws Exception {
        nodeA = manager.join("one");
        nodeB = manager.join("other");
    }

    private TestResponse setEnabled(boolean enabled) throws Exception {
        return manager.operatorClient().send("PUT", "/v1/mesh/preshared-keys", Map.of("enabled", enabled));
    }

    private TestResponse requestKeys(TestManager.JoinedNode node, List<PeerPair> pairs) throws Exception {
        // Use a map because the request record rejects an oversized list.
        return manager.clientFor(node)
                .send("POST", "/v1/nodes/" + node.id() + "/preshared-keys", Map.of("pairs", pairs));
    }

    private List<Bytes> keys(TestManager.JoinedNode node, PeerPair... pairs) throws Exception {
        TestResponse response = requestKeys(node, List.of(pairs));
        assertStatus(200, response);
        PresharedKeyResponse body = Json.mapper().readValue(response.body(), PresharedKeyResponse.class);
        body.keys().forEach(entry -> {
            assertEquals(32, entry.key().length());
            assertFalse(body.toString().contains(entry.key().hex()), "toString must not reveal the key");
        });
        return body.keys().stream().map(PresharedKeyResponse.IssuedKey::key).toList();
    }

    private PeerPair pairFromB() {
        return new PeerPair(1, /* ownKey= */ KEY_B, nodeA.id(), /* peerKey= */ KEY_A);
    }

    private PeerPair pairFromA(int generation, PublicKey ownKey) {
        return new PeerPair(generation, ownKey, nodeB.id(), KEY_B);
    }

    @Test
    void onlyBothEndsOfPairGetSameKey() throws Exception {
        assertStatus(200, setEnabled(true));
        List<Bytes> key = keys(nodeA, pairFromA(1, KEY_A));
        assertEquals(1, key.size());
        assertEquals(key, keys(nodeB, pairFromB()));
        assertNotEquals(key, keys(nodeA, pairFromA(1, TestManager.newKey())));

        // A third node gets a different PSK, whichever public keys it claims as its own.
        TestManager.JoinedNode third = manager.join("third");
        assertNotEquals(key, keys(third, pairFromA(1, KEY_A)));
        assertNotEquals(key, keys(third, pairFromB()));
        PresharedKeyRequest asNodeA = new PresharedKeyRequest(List.of(pairFromA(1, KEY_A)));
        assertStatus(
                403, manager.clientFor(third).send("POST", "/v1/nodes/" + nodeA.id() + "/preshared-keys", asNodeA));
    }

    @Test
    void omitsUnknownPairs() throws Exception {
        assertEquals(List.of(), keys(nodeA, pairFromA(1, KEY_A)));
        assertStatus(200, setEnabled(true));
        PeerPair unknown = new PeerPair(1, KEY_A, NodeId.of(99), KEY_B);
        PeerPair selfPair = new PeerPair(1, KEY_A, nodeA.id(), KEY_B);
        assertEquals(
                1,
                keys(nodeA, pairFromA(1, KEY_A), pairFromA(2, KEY_A), pairFromA(0, KEY_A), unknown, selfPair)
                        .size());
        manager.submit(new QuarantineNode(nodeB.id(), "lost"));
        assertEquals(List.of(), keys(nodeA, pairFromA(1, KEY_A)));
        assertStatus(403, requestKeys(nodeB, List.of(pairFromB())));
    }

    @Test
    void reenablingGeneratesNewSecret() throws Exception {
        assertStatus(200, setEnabled(true));
        List<Bytes> first = keys(nodeA, pairFromA(1, KEY_A));
        assertStatus(200, setEnabled(false));
        // No node's keys use the secret yet, so it is discarded immediately.
        assertEquals(List.of(), keys(nodeA, pairFromA(1, KEY_A)));
        assertStatus(200, setEnabled(true));
        List<Bytes> second = keys(nodeA, pairFromA(2, KEY_A));
        assertEquals(1, second.size());
        assertNotEquals(first, second);
    }

    @Test
    void rejectsTooManyPairs() throws Exception {
        List<PeerPair> maxPairs = Collections.nCopies(ClusterLimits.MAX_PSKS_PER_REQUEST, pairFromA(1, KEY_A));
        assertStatus(200, requestKeys(nodeA, maxPairs));
        assertStatus(
                400,
                requestKeys(nodeA, Collections.nCopies(ClusterLimits.MAX_PSKS_PER_REQUEST + 1, pairFromA(1, KEY_A))));
    }

    @Test
    void meshReportsNodesAwaitingKeyRotation() throws Exception {
        TestResponse response = setEnabled(true);
        assertEquals(true, response.json().path("presharedKeys").asBoolean());
        assertEquals(3, response.json().path("pendingRotations").asInt());
        manager.join("newcomer");
        assertEquals(3, get("/v1/mesh").path("pendingRotations").asInt());
        // The new node's keys are tied to a PSK, so disabling PSKs requires rotating them.
        assertEquals(1, setEnabled(false).json().path("pendingRotations").asInt());
    }
}

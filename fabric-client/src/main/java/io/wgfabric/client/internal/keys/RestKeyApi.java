package io.wgfabric.client.internal.keys;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.keys.KeyApi;
import io.wgfabric.api.keys.KeyApi.SealingKeyRotationInfo;
import io.wgfabric.api.keys.SigningKeyInfo;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.client.internal.keys.KeyMessages.CaBundle;
import io.wgfabric.client.internal.keys.KeyMessages.RetireKeyRequest;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.List;

/** Implements {@link KeyApi} with REST requests. */
public record RestKeyApi(RestClient client) implements KeyApi {
    @Override
    public NodeInfo rotateNode(String node) {
        return client.call("POST", path("/v1/nodes", node) + "/rotate", null, NodeInfo.class);
    }

    @Override
    public List<SigningKeyInfo> list() {
        return client.list("/v1/signing-keys", SigningKeyInfo.class);
    }

    @Override
    public SigningKeyInfo rotate(String key) {
        return client.call("POST", path("/v1/signing-keys", key) + "/rotate", null, SigningKeyInfo.class);
    }

    @Override
    public SigningKeyInfo retire(String key, int generation) {
        return client.call(
                "POST",
                path("/v1/signing-keys", key) + "/retire",
                new RetireKeyRequest(generation),
                SigningKeyInfo.class);
    }

    @Override
    public SealingKeyRotationInfo rotateSealingKey() {
        return client.call("POST", "/v1/sealing-key/rotate", null, SealingKeyRotationInfo.class);
    }

    @Override
    public String caCertificates() {
        return client.get("/v1/ca", CaBundle.class).pem();
    }
}

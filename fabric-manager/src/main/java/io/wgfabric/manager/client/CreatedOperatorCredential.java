package io.wgfabric.manager.client;

import io.wgfabric.api.common.OperatorId;
import io.wgfabric.manager.internal.storage.OperatorCredentialFile;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.wire.CreateOperatorResponse;

/**
 * A newly created API credential.
 *
 * @param access the role: {@code viewer}, {@code operator} or {@code admin}
 * @param file the contents of its operator file, which hold the only copy of its secret
 */
public record CreatedOperatorCredential(OperatorId id, String name, String access, String file) {
    static CreatedOperatorCredential of(CreateOperatorResponse created, OperatorCredential credential) {
        OperatorCredentialFile file = new OperatorCredentialFile(
                created.cluster(), created.managers(), created.authority(), credential.reveal());
        return new CreatedOperatorCredential(
                created.id(), created.name(), created.access(), Json.mapper().writeValueAsString(file));
    }

    @Override
    public String toString() {
        return "CreatedOperatorCredential[" + id + "]";
    }
}

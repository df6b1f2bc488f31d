package io.wgfabric.manager.internal.client;

import io.wgfabric.api.internal.state.OperatorId;
import io.wgfabric.core.internal.crypto.OperatorCredential;
import io.wgfabric.manager.internal.rest.messages.CreateOperatorResponse;
import io.wgfabric.manager.internal.storage.OperatorCredentialFile;
import io.wgfabric.protocol.internal.codec.Json;

/**
 * A newly created API credential.
 *
 * @param role the role: {@code viewer}, {@code operator} or {@code admin}
 * @param file the contents of its operator file, which hold the only copy of its secret
 */
public record CreatedOperatorCredential(OperatorId id, String name, String role, String file) {
    static CreatedOperatorCredential of(CreateOperatorResponse created, OperatorCredential credential) {
        OperatorCredentialFile file = new OperatorCredentialFile(
                created.cluster(), created.managers(), created.caCertificate(), credential.reveal());
        return new CreatedOperatorCredential(
                created.id(), created.name(), created.role(), Json.mapper().writeValueAsString(file));
    }

    @Override
    public String toString() {
        return "CreatedOperatorCredential[" + id + "]";
    }
}

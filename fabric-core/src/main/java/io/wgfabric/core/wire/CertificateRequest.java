package io.wgfabric.core.wire;

import io.wgfabric.api.common.Bytes;
import java.util.Objects;

/** The body of {@code POST /v1/nodes/ID/certificate}: a DER-encoded CSR for the node's current key. */
public record CertificateRequest(Bytes certificateRequest) {
    public CertificateRequest {
        Objects.requireNonNull(certificateRequest);
    }
}

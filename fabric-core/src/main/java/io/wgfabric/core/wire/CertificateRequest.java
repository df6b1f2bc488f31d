package io.wgfabric.core.wire;

import io.wgfabric.api.common.Bytes;
import java.util.Objects;

/**
 * The body of {@code POST /v1/nodes/ID/certificate}, which renews a node's certificate.
 *
 * @param certificateRequest a DER-encoded PKCS #10 CSR for the key of the current certificate
 */
public record CertificateRequest(Bytes certificateRequest) {
    public CertificateRequest {
        Objects.requireNonNull(certificateRequest);
    }
}

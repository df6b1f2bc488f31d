package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import java.util.Objects;

/**
 * A request to renew a node's certificate.
 *
 * @param certificateRequest a DER-encoded PKCS #10 CSR for the node's current key
 */
@SentByAgent
public record CertificateRequest(Bytes certificateRequest) {
    public CertificateRequest {
        Objects.requireNonNull(certificateRequest);
    }
}

package io.wgfabric.core.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.core.crypto.CaCertificate;
import java.util.List;

/**
 * The response to a certificate renewal request. It holds the new certificate in DER. It also lists the cluster's CAs,
 * the active one first, in case the node missed a rotation.
 */
public record CertificateResponse(Bytes certificate, List<CaCertificate> authorities) {}

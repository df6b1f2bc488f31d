package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.protocol.internal.crypto.CaCertificate;
import java.util.List;

/**
 * A renewed node certificate.
 *
 * @param certificate the new certificate, in DER
 * @param trustBundle the cluster's CAs, the active one first, in case the node missed a rotation
 */
public record CertificateResponse(Bytes certificate, List<CaCertificate> trustBundle) {}

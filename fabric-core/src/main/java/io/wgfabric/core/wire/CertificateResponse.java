package io.wgfabric.core.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.core.crypto.CaCertificate;
import java.util.List;

/** A node's renewed certificate in DER, with the cluster's CAs (active one first) in case it missed a rotation. */
public record CertificateResponse(Bytes certificate, List<CaCertificate> authorities) {}

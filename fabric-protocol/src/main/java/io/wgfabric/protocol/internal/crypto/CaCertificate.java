package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * A cluster CA certificate in the form that nodes receive and store.
 *
 * @param generation the generation of the CA key
 * @param certificate the self-signed certificate, in DER
 * @param crossCertificate the cross-certificate from the previous CA, in DER; null once that CA is retired
 */
public record CaCertificate(
        int generation, Bytes certificate, @Nullable Bytes crossCertificate) {}

package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.manager.CertificateIssuer;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.wire.CertificateRequest;
import java.security.cert.X509Certificate;

/** REST endpoint at which a node renews its certificate. */
final class CertificateResource {
    private final CertificateIssuer issuer;

    CertificateResource(RestApiDependencies context) {
        issuer = new CertificateIssuer(context.keyring(), context.clock());
    }

    void renew(RestExchange exchange) {
        CertificateRequest request = exchange.parseBody(CertificateRequest.class);
        X509Certificate[] chain = exchange.request().certificates();
        if (chain == null) {
            throw new IllegalStateException("cannot renew the certificate: the request has no TLS client certificate");
        }
        exchange.noStore();
        exchange.sendJson(200, issuer.renew(node(exchange), chain[0].getPublicKey(), request.certificateRequest()));
    }

    private static Node node(RestExchange exchange) {
        ApiCallerIdentity caller = exchange.caller();
        if (caller instanceof ApiCallerIdentity.Member member) {
            return member.node();
        }
        if (caller instanceof ApiCallerIdentity.ExpiredNode expired) {
            return expired.node();
        }
        throw new IllegalStateException("cannot renew the certificate: the caller is not authenticated as a node");
    }
}

package io.wgfabric.manager.rest;

import io.wgfabric.api.Node;
import io.wgfabric.core.manager.CertificateIssuer;
import io.wgfabric.core.wire.CertificateRequest;
import java.security.cert.X509Certificate;

/** The route by which a member gets its next certificate. */
final class CertificateRoute {
    private final CertificateIssuer issuer;

    CertificateRoute(Core core) {
        issuer = new CertificateIssuer(core.keyring(), core.clock());
    }

    void renew(Exchange exchange) {
        CertificateRequest request = Answers.body(exchange, CertificateRequest.class);
        X509Certificate[] chain = exchange.request().certificates();
        if (chain == null) {
            throw new IllegalStateException("a member was recognised without its certificate");
        }
        exchange.header("Cache-Control", "no-store");
        Answers.json(
                exchange, 200, issuer.renew(node(exchange), chain[0].getPublicKey(), request.certificateRequest()));
    }

    private static Node node(Exchange exchange) {
        Caller caller = exchange.caller();
        if (caller instanceof Caller.Member member) {
            return member.node();
        }
        if (caller instanceof Caller.Lapsed lapsed) {
            return lapsed.node();
        }
        throw new IllegalStateException("only a member has a certificate");
    }
}

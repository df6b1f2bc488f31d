package io.wgfabric.manager.internal.nodes;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.RENEWING;
import static io.wgfabric.manager.internal.rest.routing.ApiParameter.path;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.nodes.CertificateIssuer;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.wire.CertificateRequest;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
import java.security.cert.X509Certificate;
import java.util.List;

/** REST endpoint at which a node renews its certificate. */
public final class CertificateResource {
    private static final ApiParameter NODE_ID = path("id", String.class, "ID or name of the node.");

    private final CertificateIssuer issuer;

    public CertificateResource(RestApiDependencies context) {
        issuer = new CertificateIssuer(context.keyring(), context.clock());
    }

    public List<ApiRoute> routes() {
        return List.of(route(POST, "/v1/nodes/{id}/certificate", this::renew, RENEWING)
                .named(ApiTag.AGENT, "renewCertificate")
                .describedAs("Renews a node's certificate. The node keeps its existing key pair.")
                .parameter(NODE_ID)
                .accepts(CertificateRequest.class)
                .returns(CertificateResponse.class)
                // A retry issues another certificate with its own serial number, and either one works.
                .withoutIdempotencyKey());
    }

    private CertificateResponse renew(RestExchange exchange) {
        CertificateRequest request = exchange.parseBody(CertificateRequest.class);
        X509Certificate[] chain = exchange.request().certificates();
        if (chain == null) {
            throw new IllegalStateException("cannot renew the certificate: the request has no TLS client certificate");
        }
        exchange.noStore();
        return issuer.renew(node(exchange), chain[0].getPublicKey(), request.certificateRequest());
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

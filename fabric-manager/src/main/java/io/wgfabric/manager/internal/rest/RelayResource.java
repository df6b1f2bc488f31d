package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.internal.relay.Relay;
import io.wgfabric.manager.internal.relay.RelayKeyIssuer;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.wire.RelayKeyResponse;
import java.util.Objects;

/** The REST endpoints of the {@link Relay}, for nodes that cannot reach it over UDP. */
final class RelayResource {

    private final Relay relay;
    private final RelayKeyIssuer keys;

    RelayResource(Relay relay, RelayKeyIssuer keys) {
        this.relay = relay;
        this.keys = keys;
    }

    void key(RestExchange exchange) {
        exchange.noStore().sendJson(200, new RelayKeyResponse(keys.keyOf(caller(exchange))));
    }

    void receive(RestExchange exchange) {
        exchange.header("Content-Type", ApiRoute.BINARY).noStore();
        if (exchange.request().method().equals(ApiRoute.GET)) {
            NodeId node = caller(exchange);
            exchange.request().connection().disableTimeout();
            exchange.stream(output -> relay.attach(node, output));
        }
    }

    void send(RestExchange exchange) {
        RestRequest.BodyStream body = Objects.requireNonNull(
                exchange.request().bodyStream(),
                "the HTTP server must stream this body; see RestRequest.hasStreamedBody");
        exchange.request().connection().disableTimeout();
        exchange.status(204).completeAfter(relay.forward(caller(exchange), body));
    }

    private static NodeId caller(RestExchange exchange) {
        return ((ApiCallerIdentity.Member) exchange.caller()).node().id();
    }
}

package io.wgfabric.manager.internal.relay;

import static io.wgfabric.core.internal.replica.Futures.await;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.internal.rest.routing.ApiCallerIdentity;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.RestBody;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.wire.RelayKeyResponse;
import java.util.List;
import java.util.Objects;

/** The REST endpoints of the {@link Relay}, for nodes that cannot reach it over UDP. */
public final class RelayResource {

    private final Relay relay;
    private final RelayKeyIssuer keys;

    public RelayResource(Relay relay, RelayKeyIssuer keys) {
        this.relay = relay;
        this.keys = keys;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/relay/key", this::key, NODE)
                        .named(ApiTag.AGENT, "getRelayKey")
                        .describedAs("Returns the key with which the node registers with relays over UDP.")
                        .returns(RelayKeyResponse.class),
                route(GET, RelayFrame.HTTP_PATH, this::receive, NODE)
                        .named(ApiTag.AGENT, "receiveRelayFrames")
                        .describedAs(
                                "Streams the encrypted packets that other nodes send to this node through the relay.")
                        .produces(ApiRoute.BINARY),
                route(POST, RelayFrame.HTTP_PATH, this::send, NODE)
                        .named(ApiTag.AGENT, "sendRelayFrames")
                        .describedAs("Relays encrypted packets to other nodes.")
                        .accepts(byte[].class)
                        .withoutIdempotencyKey());
    }

    private RelayKeyResponse key(RestExchange exchange) {
        exchange.noStore();
        return new RelayKeyResponse(keys.keyOf(caller(exchange)));
    }

    private RestBody receive(RestExchange exchange) {
        NodeId node = caller(exchange);
        return new RestBody.Streaming(ApiRoute.BINARY, output -> relay.attach(node, output));
    }

    private RestBody send(RestExchange exchange) {
        RestRequest.BodyStream body = Objects.requireNonNull(
                exchange.request().bodyStream(),
                "the HTTP server must stream this body; see RestRequest.hasStreamedBody");
        exchange.request().connection().disableTimeout();
        await(relay.forward(caller(exchange), body));
        return RestBody.NO_CONTENT;
    }

    private static NodeId caller(RestExchange exchange) {
        return ((ApiCallerIdentity.Member) exchange.caller()).node().id();
    }
}

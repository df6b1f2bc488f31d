package io.wgfabric.manager.rest;

import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.DeviceAdmission;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.wire.DeviceMessages.AddDeviceRequest;
import io.wgfabric.core.wire.DeviceMessages.AddDeviceResponse;
import io.wgfabric.core.wire.DeviceMessages.DeviceConfig;
import io.wgfabric.core.wire.DeviceMessages.DeviceImportRequest;
import io.wgfabric.core.wire.DeviceMessages.DeviceJoinRequest;
import io.wgfabric.core.wire.DeviceMessages.SetGatewaysRequest;
import io.wgfabric.manager.devices.DeviceConfigWriter;
import io.wgfabric.manager.devices.QrImage;
import io.wgfabric.manager.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.rest.routing.RestEndpointHelper;
import io.wgfabric.manager.rest.routing.RestExchange;
import java.security.SecureRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * REST endpoints for adding devices (WireGuard clients without an agent) and configuring their gateways. Other device
 * operations use the node endpoints.
 */
final class DeviceResource {
    private final RestApiContext context;
    private final RestEndpointHelper support;

    DeviceResource(RestApiContext context, RestEndpointHelper support) {
        this.context = context;
        this.support = support;
    }

    void add(RestExchange exchange) {
        AddDeviceRequest body = RestEndpointHelper.parseBody(exchange, AddDeviceRequest.class);
        respond(
                exchange,
                body,
                key -> context.devices()
                        .add(exchange.caller().actor(), RestEndpointHelper.requestId(exchange), body, key));
    }

    void join(RestExchange exchange) {
        DeviceJoinRequest join = RestEndpointHelper.parseBody(exchange, DeviceJoinRequest.class);
        respond(
                exchange,
                join.device(),
                key -> context.devices()
                        .join(
                                join,
                                RestEndpointHelper.requestId(exchange),
                                key,
                                exchange.caller().remoteAddress()));
    }

    private void respond(
            RestExchange exchange, AddDeviceRequest body, Function<PublicKey, CompletionStage<DeviceConfig>> admit) {
        PublicKey providedKey = body.publicKey();
        PrivateKey generatedKey = PrivateKey.generate(new SecureRandom());
        exchange.header("Cache-Control", "no-store");
        support.respondAsync(
                exchange, admit.apply(providedKey == null ? generatedKey.publicKey() : providedKey), 201, config -> {
                    String file = new DeviceConfigWriter(config, providedKey == null ? generatedKey : null).conf();
                    generatedKey.wipe();
                    return new AddDeviceResponse(
                            config,
                            DeviceConfigWriter.tunnelName(config.name()) + ".conf",
                            file,
                            providedKey == null
                                    ? QrImage.of(file).map(QrImage::svg).orElse(null)
                                    : null,
                            context.fabric()
                                    .view()
                                    .node(config.id())
                                    .filter(Node::isPending)
                                    .isPresent());
                });
    }

    void importServer(RestExchange exchange) {
        DeviceImportRequest server = RestEndpointHelper.parseBody(exchange, DeviceImportRequest.class);
        support.respondAsync(
                exchange,
                context.devices()
                        .importServer(exchange.caller().actor(), RestEndpointHelper.requestId(exchange), server),
                200,
                gateways -> gateways);
    }

    void listGateways(RestExchange exchange) {
        support.respondToRead(exchange, support.readLatest(), read -> DeviceAdmission.list(read.view()));
    }

    void setGateways(RestExchange exchange) {
        SetGatewaysRequest body = RestEndpointHelper.parseBody(exchange, SetGatewaysRequest.class);
        support.respondAsync(
                exchange,
                context.devices().setGateways(exchange.caller().actor(), RestEndpointHelper.requestId(exchange), body),
                200,
                gateways -> gateways);
    }

    void gatewayKeys(RestExchange exchange) {
        NodeId node = NodeResource.find(context.fabric().view(), exchange.pathParam("id"))
                .id();
        exchange.header("Cache-Control", "no-store");
        try {
            RestEndpointHelper.sendJson(
                    exchange,
                    200,
                    context.devices()
                            .keysFor(node)
                            .orElseThrow(() -> new ProblemDetailsException(
                                    403, Rejection.Reason.NOT_ALLOWED, "only a gateway can fetch the gateway keys")));
        } catch (CryptoException e) {
            throw NodeResource.secretsUnavailable();
        }
    }
}

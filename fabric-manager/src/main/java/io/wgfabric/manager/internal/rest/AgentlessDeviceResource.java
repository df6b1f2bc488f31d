package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.AddDeviceRequest;
import io.wgfabric.api.node.DeviceConfig;
import io.wgfabric.core.internal.service.AgentlessDeviceMessages.DeviceImportRequest;
import io.wgfabric.core.internal.service.AgentlessDeviceMessages.DeviceJoinRequest;
import io.wgfabric.core.internal.service.AgentlessDeviceMessages.SetGatewaysRequest;
import io.wgfabric.core.internal.service.AgentlessDeviceService;
import io.wgfabric.manager.client.model.AddDeviceResponse;
import io.wgfabric.manager.internal.devices.QrImage;
import io.wgfabric.manager.internal.devices.WireGuardClientConfigWriter;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.wire.GatewayKeys;
import java.security.SecureRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** REST endpoints for agentless WireGuard clients (devices). They add devices and configure their gateways. */
final class AgentlessDeviceResource {

    private final RestApiDependencies context;
    private final AsyncRestResponder support;

    AgentlessDeviceResource(RestApiDependencies context, AsyncRestResponder support) {
        this.context = context;
        this.support = support;
    }

    void add(RestExchange exchange) {
        AddDeviceRequest body = exchange.parseBody(AddDeviceRequest.class);
        respond(exchange, body, key -> context.devices().add(exchange.actor(), exchange.requestId(), body, key));
    }

    void join(RestExchange exchange) {
        DeviceJoinRequest join = exchange.parseBody(DeviceJoinRequest.class);
        String source = exchange.caller().remoteAddress();
        respond(exchange, join.device(), key -> context.devices().join(join, exchange.requestId(), key, source));
    }

    private void respond(
            RestExchange exchange, AddDeviceRequest body, Function<PublicKey, CompletionStage<DeviceConfig>> admit) {
        PublicKey providedKey = body.publicKey();
        PrivateKey generatedKey = PrivateKey.generate(new SecureRandom());
        exchange.noStore();
        PublicKey publicKey = providedKey == null ? generatedKey.publicKey() : providedKey;
        support.respondAsync(exchange, admit.apply(publicKey), 201, config -> {
            String file = new WireGuardClientConfigWriter(config, providedKey == null ? generatedKey : null).conf();
            generatedKey.wipe();
            String fileName = WireGuardClientConfigWriter.tunnelName(config.name()) + ".conf";
            String qrCode =
                    providedKey == null ? QrImage.of(file).map(QrImage::svg).orElse(null) : null;
            FabricStateView view = context.fabric().view();
            boolean pending = view.node(config.id()).filter(Node::isPending).isPresent();
            return new AddDeviceResponse(config, fileName, file, qrCode, pending);
        });
    }

    void importServer(RestExchange exchange) {
        DeviceImportRequest server = exchange.parseBody(DeviceImportRequest.class);
        support.respondAsync(exchange, context.devices().importServer(exchange.actor(), exchange.requestId(), server));
    }

    void previewImport(RestExchange exchange) {
        DeviceImportRequest server = exchange.parseBody(DeviceImportRequest.class);
        support.respondAsync(exchange, context.devices().previewImport(exchange.actor(), exchange.requestId(), server));
    }

    void listGateways(RestExchange exchange) {
        support.respondToRead(exchange, read -> AgentlessDeviceService.list(read.view()));
    }

    void setGateways(RestExchange exchange) {
        SetGatewaysRequest body = exchange.parseBody(SetGatewaysRequest.class);
        support.respondAsync(exchange, context.devices().setGateways(exchange.actor(), exchange.requestId(), body));
    }

    void gatewayKeys(RestExchange exchange) {
        Node node = NodeResource.find(context.fabric().view(), exchange.pathParam("id"));
        exchange.noStore();
        try {
            GatewayKeys keys = context.devices()
                    .keysFor(node.id())
                    .orElseThrow(() -> new ProblemDetailsException(
                            403,
                            CommandRejection.Reason.NOT_ALLOWED,
                            "only a gateway node may fetch the WireGuard keys for agentless devices"));
            exchange.sendJson(200, keys);
        } catch (CryptoException e) {
            throw NodeResource.secretsUnavailable();
        }
    }
}

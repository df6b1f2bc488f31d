package io.wgfabric.manager.internal.devices;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ITSELF;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiParameter.path;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.devices.DeviceApi.AddedDevice;
import io.wgfabric.api.devices.DeviceApi.DeviceImportPreview;
import io.wgfabric.api.devices.DeviceApi.GatewayList;
import io.wgfabric.api.devices.DeviceConfig;
import io.wgfabric.api.devices.GatewayChange;
import io.wgfabric.api.devices.ServerImport;
import io.wgfabric.api.internal.requests.AddDeviceRequest;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.core.internal.devices.DeviceJoinRequest;
import io.wgfabric.core.internal.devices.DeviceService;
import io.wgfabric.manager.internal.context.RestApiDependencies;
import io.wgfabric.manager.internal.nodes.NodeAgentResource;
import io.wgfabric.manager.internal.nodes.NodeResource;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.wire.GatewayKeys;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Function;

/** REST endpoints for agentless WireGuard clients (devices). They add devices and configure their gateways. */
public final class DeviceResource {
    private static final ApiParameter NODE_ID = path("id", String.class, "ID or name of the node.");

    private final RestApiDependencies context;

    public DeviceResource(RestApiDependencies context) {
        this.context = context;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/nodes/{id}/gateway-keys", this::gatewayKeys, ITSELF)
                        .named(ApiTag.AGENT, "getGatewayKeys")
                        .describedAs("Returns the WireGuard keys for a node's tunnels to agentless devices.")
                        .parameter(NODE_ID)
                        .returns(GatewayKeys.class),
                route(POST, "/v1/devices", this::add, OPERATOR, MANAGER)
                        .named(ApiTag.DEVICES, "addDevice")
                        .describedAs(
                                "Adds a device (a node without an agent). Its configuration file is returned only once.")
                        .accepts(AddDeviceRequest.class)
                        .returns(201, AddedDevice.class),
                route(POST, "/v1/devices/join", this::join, ANYONE)
                        .named(ApiTag.DEVICES, "joinDevice")
                        .describedAs("Adds a device (an agentless WireGuard client) using a join token.")
                        .accepts(DeviceJoinRequest.class)
                        .returns(201, AddedDevice.class)
                        .withoutIdempotencyKey()
                        .failsWith(403, 409),
                route(POST, "/v1/devices/join/preview", this::previewJoin, ANYONE)
                        .named(ApiTag.DEVICES, "previewDeviceJoin")
                        .describedAs("Checks a join token for devices, and returns what its holder can choose.")
                        .accepts(DeviceJoinPreviewRequest.class)
                        .returns(DeviceJoinPreview.class)
                        .withoutIdempotencyKey()
                        .failsWith(403),
                route(POST, "/v1/devices/import", this::importServer, ADMIN, MANAGER)
                        .named(ApiTag.DEVICES, "importDevices")
                        .describedAs("Migrates an existing WireGuard server into the cluster."
                                + " Its clients are added as agentless devices.")
                        .accepts(ServerImport.class)
                        .withoutIdempotencyKey()
                        .returns(GatewayList.class),
                route(POST, "/v1/devices/import/preview", this::previewImport, ADMIN, MANAGER)
                        .named(ApiTag.DEVICES, "previewDeviceImport")
                        .describedAs("Validates an import without changing anything. Assumes that the gateways"
                                + " advertise the routes, offer to be hubs and have freed the port.")
                        .accepts(ServerImport.class)
                        .withoutIdempotencyKey()
                        .returns(DeviceImportPreview.class),
                route(GET, "/v1/gateways", this::listGateways, VIEWER, MANAGER)
                        .named(ApiTag.DEVICES, "getGateways")
                        .describedAs("Returns the gateways (nodes that accept agentless WireGuard clients)"
                                + " and the endpoint that those clients connect to.")
                        .returns(GatewayList.class),
                route(PUT, "/v1/gateways", this::setGateways, ADMIN, MANAGER)
                        .named(ApiTag.DEVICES, "setGateways")
                        .describedAs("Configures the gateways (nodes that accept agentless WireGuard clients).")
                        .accepts(GatewayChange.class)
                        .withoutIdempotencyKey()
                        .returns(GatewayList.class));
    }

    private AddedDevice add(RestExchange exchange) {
        AddDeviceRequest body = exchange.parseBody(AddDeviceRequest.class);
        return admit(exchange, body, key -> context.devices().add(exchange.call(), body, key));
    }

    private AddedDevice join(RestExchange exchange) {
        DeviceJoinRequest join = exchange.parseBody(DeviceJoinRequest.class);
        String source = exchange.caller().remoteAddress();
        return admit(exchange, join.device(), key -> context.devices().join(join, exchange.requestId(), key, source));
    }

    private DeviceJoinPreview previewJoin(RestExchange exchange) {
        String token = exchange.parseBody(DeviceJoinPreviewRequest.class).token();
        return new DeviceJoinPreview(
                context.devices().previewJoin(token, exchange.caller().remoteAddress()));
    }

    private AddedDevice admit(
            RestExchange exchange, AddDeviceRequest body, Function<PublicKey, DeviceConfig> admission) {
        PublicKey providedKey = body.publicKey();
        PrivateKey generatedKey = PrivateKey.generate(new SecureRandom());
        exchange.noStore();
        PublicKey publicKey = providedKey == null ? generatedKey.publicKey() : providedKey;
        DeviceConfig config = admission.apply(publicKey);
        String file = new WireGuardClientConfigWriter(config, providedKey == null ? generatedKey : null).conf();
        generatedKey.wipe();
        String fileName = WireGuardClientConfigWriter.tunnelName(config.name()) + ".conf";
        String qrCode = providedKey == null ? QrImage.of(file).map(QrImage::svg).orElse(null) : null;
        FabricStateView view = context.fabric().view();
        boolean pending = view.node(config.id()).filter(Node::isPending).isPresent();
        return new AddedDevice(config, fileName, file, qrCode, pending);
    }

    private GatewayList importServer(RestExchange exchange) {
        ServerImport server = exchange.parseBody(ServerImport.class);
        return context.devices().importServer(exchange.call(), server);
    }

    private DeviceImportPreview previewImport(RestExchange exchange) {
        ServerImport server = exchange.parseBody(ServerImport.class);
        return context.devices().previewImport(exchange.call(), server);
    }

    private GatewayList listGateways(RestExchange exchange) {
        return DeviceService.list(exchange.read().view());
    }

    private GatewayList setGateways(RestExchange exchange) {
        GatewayChange body = exchange.parseBody(GatewayChange.class);
        return context.devices().setGateways(exchange.call(), body);
    }

    private GatewayKeys gatewayKeys(RestExchange exchange) {
        Node node = NodeResource.find(context.fabric().view(), exchange.pathParam("id"));
        exchange.noStore();
        try {
            return context.devices()
                    .keysFor(node.id())
                    .orElseThrow(() -> new ProblemDetailsException(
                            403,
                            ProblemType.NOT_ALLOWED,
                            "only a gateway node may fetch the WireGuard keys for agentless devices"));

        } catch (CryptoException e) {
            throw NodeAgentResource.secretsUnavailable();
        }
    }

    /**
     * A request to check an enrollment link before it is used.
     *
     * @param token the secret join token
     */
    public record DeviceJoinPreviewRequest(String token) {
        @Override
        public String toString() {
            return "DeviceJoinPreviewRequest";
        }
    }

    /**
     * The choices that a new device has.
     *
     * @param exitNode whether it can route all its traffic through the gateways
     */
    public record DeviceJoinPreview(boolean exitNode) {}
}

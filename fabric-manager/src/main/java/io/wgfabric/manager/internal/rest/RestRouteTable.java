package io.wgfabric.manager.internal.rest;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ANYONE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.BACKUP;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ITSELF;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.LEAVING;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.NODE;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.PENDING;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.RENEWING;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiParameter.path;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.DELETE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.TokenInfo;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.DnsUpstream;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.node.AddDeviceRequest;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.service.AgentlessDeviceMessages;
import io.wgfabric.manager.client.model.AddDeviceResponse;
import io.wgfabric.manager.client.model.AddressAllocationInfo;
import io.wgfabric.manager.client.model.CreateTokenResponse;
import io.wgfabric.manager.client.model.DnsResponse;
import io.wgfabric.manager.client.model.NodeInfo;
import io.wgfabric.manager.client.model.PolicyExplanation;
import io.wgfabric.manager.client.model.PolicyImpact;
import io.wgfabric.manager.client.model.PolicyResponse;
import io.wgfabric.manager.client.model.ProbeResponse;
import io.wgfabric.manager.client.model.StatusResponse;
import io.wgfabric.manager.client.model.TokenDetails;
import io.wgfabric.manager.client.model.TunnelInfo;
import io.wgfabric.manager.internal.metrics.MetricsHistory;
import io.wgfabric.manager.internal.rest.audit.AuditResource;
import io.wgfabric.manager.internal.rest.auth.AuthFilter;
import io.wgfabric.manager.internal.rest.auth.IdentityProviderResource;
import io.wgfabric.manager.internal.rest.auth.OidcAuthenticator;
import io.wgfabric.manager.internal.rest.auth.WebUiSessionStore;
import io.wgfabric.manager.internal.rest.flows.FlowResource;
import io.wgfabric.manager.internal.rest.identity.JoinRuleResource;
import io.wgfabric.manager.internal.rest.identity.UserResource;
import io.wgfabric.manager.internal.rest.messages.ApiRequests;
import io.wgfabric.manager.internal.rest.messages.ApiResponses;
import io.wgfabric.manager.internal.rest.messages.CaBundle;
import io.wgfabric.manager.internal.rest.messages.CreateOperatorResponse;
import io.wgfabric.manager.internal.rest.messages.OperatorInfo;
import io.wgfabric.manager.internal.rest.messages.SignInMessages;
import io.wgfabric.manager.internal.rest.messages.SigningKeyInfo;
import io.wgfabric.manager.internal.rest.messages.UserMessages;
import io.wgfabric.manager.internal.rest.outages.OutageResource;
import io.wgfabric.manager.internal.rest.policy.PolicyPreviewResource;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.OpenApiDocument;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import io.wgfabric.manager.internal.rest.services.ServiceResource;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.wire.CallerResponse;
import io.wgfabric.protocol.internal.wire.CertificateRequest;
import io.wgfabric.protocol.internal.wire.CertificateResponse;
import io.wgfabric.protocol.internal.wire.GatewayKeys;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.HeartbeatResponse;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
import io.wgfabric.protocol.internal.wire.ProbeMessages;
import io.wgfabric.protocol.internal.wire.PublishKeyRequest;
import io.wgfabric.protocol.internal.wire.RelayKeyResponse;
import io.wgfabric.protocol.internal.wire.SetIpv6Request;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import io.wgfabric.protocol.internal.wire.UpdateEndpointsRequest;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Declares all REST routes with their handlers, request and response types, and allowed callers. After a change, run
 * {@code GeneratedReferenceTest} with {@code -Ddocs.update} to regenerate the OpenAPI document.
 */
final class RestRouteTable {
    private static final String ALSO_YAML = " With Content-Type application/yaml, the body is YAML.";

    private static final ApiParameter NODE_ID = path("id", String.class, "ID or name of the node.");
    private static final ApiParameter TOKEN_ID = path("id", TokenId.class, "ID of the token, not the token itself.");
    private static final ApiParameter KEY_TYPE = path("key", SigningKeyType.class, "Type of the signing key.");

    private final NetmapStreamResource watches;
    private final RelayResource relay;
    private final NodeResource nodes;
    private final JoinTokenResource tokens;
    private final StatusResource status;
    private final IpAddressResource addresses;
    private final BackupResource backups;
    private final NodeJoinResource joins;
    private final OperatorCredentialResource operators;
    private final SigningKeyResource signing;
    private final MeshSettingsResource mesh;
    private final NodeConnectivityResource pairs;
    private final AccessPolicyResource policies;
    private final RolloutResource rollout;
    private final DnsResource dns;
    private final AgentlessDeviceResource devices;
    private final CertificateResource certificates;
    private final IdentityProviderResource provider;
    private final WebUiSessionResource sessions;
    private final ManagerMetrics metrics;
    private final List<ApiRoute> resourceRoutes;

    RestRouteTable(
            RestApiDependencies context,
            AuthFilter auth,
            WebUiSessionStore sessionStore,
            OidcAuthenticator oidc,
            ManagerMetrics metrics,
            NetmapUpdateSender broadcaster,
            RelayResource relay) {
        this.relay = relay;
        AsyncRestResponder support = new AsyncRestResponder(context.fabric());
        watches = new NetmapStreamResource(broadcaster, metrics);
        this.metrics = metrics;
        nodes = new NodeResource(context, support);
        tokens = new JoinTokenResource(context, support);
        status = new StatusResource(context, support);
        addresses = new IpAddressResource(context, support);
        backups = new BackupResource(context, support, auth);
        joins = new NodeJoinResource(context, support, auth, metrics);
        operators = new OperatorCredentialResource(context, support);
        signing = new SigningKeyResource(context, support);
        mesh = new MeshSettingsResource(context, support);
        pairs = new NodeConnectivityResource(context, support, broadcaster);
        policies = new AccessPolicyResource(context, support);
        rollout = new RolloutResource(context, support);
        dns = new DnsResource(support);
        devices = new AgentlessDeviceResource(context, support);
        certificates = new CertificateResource(context);
        provider = new IdentityProviderResource(support, auth, oidc, () -> URI.create(context.webUiUrl()));
        sessions = new WebUiSessionResource(context, support, auth, sessionStore, oidc);
        resourceRoutes = Stream.of(
                        new ServiceResource(context.api().services(), support, rollout::isAppliedByPeersOf).routes(),
                        new AuditResource(support).routes(),
                        new FlowResource(context.flows(), support).routes(),
                        new OutageResource(support, context.presence()).routes(),
                        new PolicyPreviewResource(context.flows(), support).routes(),
                        new UserResource(context.api().users(), support, context.fabric()::time).routes(),
                        new JoinRuleResource(context.fabric(), context.keyring(), context.rejections()).routes(),
                        new AccountResource(context, support, oidc).routes())
                .flatMap(List::stream)
                .toList();
    }

    List<ApiRoute> apiRoutes() {
        return Stream.concat(clusterRoutes().stream(), resourceRoutes.stream()).toList();
    }

    private List<ApiRoute> clusterRoutes() {
        return List.of(
                route(POST, "/v1/join", joins::join, ANYONE)
                        .named(ApiTag.AGENT, "joinCluster")
                        .describedAs("Joins a node with a join token and returns its certificate and netmap.")
                        .accepts(JoinRequest.class)
                        .returns(JoinResponse.class)
                        // The request ID in the body makes this idempotent.
                        .withoutIdempotencyKey()
                        .failsWith(403, 404, 409),
                route(GET, "/v1/netmap", nodes::netmap, NODE)
                        .named(ApiTag.AGENT, "getNetmap")
                        .describedAs("Returns the signed netmap as a compact JWS.")
                        .produces("application/jose"),
                route(GET, "/v1/watch", watches::watch, NODE, PENDING)
                        .named(ApiTag.AGENT, "watchNetmap")
                        .describedAs("Streams netmap updates as JSON lines.")
                        .query(
                                "epoch",
                                long.class,
                                "Epoch of the latest netmap that the node has seen. The epoch increases"
                                        + " when the cluster is recovered or restored from a backup.")
                        .query(
                                "revision",
                                long.class,
                                "Revision of the latest netmap that the node has seen; the stream resumes from it.")
                        .query(
                                "signer",
                                String.class,
                                "Thumbprint of the key that signed the node's latest netmap. If it matches the"
                                        + " current signing key, the manager can send only the changes;"
                                        + " otherwise it sends a full netmap.")
                        .query(
                                "digest",
                                String.class,
                                "Hexadecimal digest of that netmap, by which a restarted manager recognizes it.")
                        .produces("application/x-ndjson"),
                route(POST, "/v1/heartbeat", nodes::heartbeat, NODE, PENDING)
                        .named(ApiTag.AGENT, "sendHeartbeat")
                        .describedAs("Records a heartbeat. Returns the node's renewed lease, and what it must monitor.")
                        .accepts(Heartbeat.class)
                        .returns(HeartbeatResponse.class)
                        .withoutIdempotencyKey(),
                route(GET, "/v1/callers/{address}", policies::showCaller, NODE)
                        .named(ApiTag.AGENT, "getCaller")
                        .describedAs(
                                "Identifies the node at an address, if a rule connects it with the requesting node.")
                        .parameter(path("address", Address.class, "Overlay address at the other end of a connection."))
                        .returns(CallerResponse.class),
                route(GET, "/v1/relay/key", relay::key, NODE)
                        .named(ApiTag.AGENT, "getRelayKey")
                        .describedAs("Returns the key with which the node registers with relays over UDP.")
                        .returns(RelayKeyResponse.class),
                route(GET, RelayFrame.HTTP_PATH, relay::receive, NODE)
                        .named(ApiTag.AGENT, "receiveRelayFrames")
                        .describedAs(
                                "Streams the encrypted packets that other nodes send to this node through the relay.")
                        .produces(ApiRoute.BINARY),
                route(POST, RelayFrame.HTTP_PATH, relay::send, NODE)
                        .named(ApiTag.AGENT, "sendRelayFrames")
                        .describedAs("Relays encrypted packets to other nodes.")
                        .accepts(byte[].class)
                        .withoutIdempotencyKey(),
                route(GET, "/v1/nodes", nodes::list, VIEWER, MANAGER)
                        .named(ApiTag.NODES, "listNodes")
                        .describedAs("Lists nodes, ordered by ID.")
                        .query("all", boolean.class, "Include removed nodes.")
                        .returnsPage(NodeInfo.class),
                route(GET, "/v1/nodes/{id}", nodes::show, VIEWER, MANAGER, ITSELF, PENDING)
                        .named(ApiTag.NODES, "getNode")
                        .describedAs("Returns a node by ID or name.")
                        .parameter(NODE_ID)
                        .query("all", boolean.class, "Return the node even if it was removed.")
                        .returns(NodeInfo.class),
                route(GET, "/v1/nodes/{id}/tunnels", pairs::listForNode, VIEWER, MANAGER, ITSELF)
                        .named(ApiTag.MESH, "listNodeTunnels")
                        .describedAs(
                                "Lists a node's tunnels that are not idle, as reported by that node, ordered by peer ID.")
                        .parameter(NODE_ID)
                        .returnsPage(TunnelInfo.class),
                route(POST, "/v1/nodes/{id}/probe", pairs::probe, VIEWER, MANAGER)
                        .named(ApiTag.MESH, "probeTunnel")
                        .describedAs("Makes a node ping a peer through their tunnel. Takes up to 10 seconds.")
                        .parameter(NODE_ID)
                        .accepts(ProbeMessages.ProbeRequest.class)
                        .returns(ProbeResponse.class)
                        .withoutIdempotencyKey(),
                route(POST, "/v1/probe-results", pairs::recordProbeResult, NODE)
                        .named(ApiTag.AGENT, "reportProbeResult")
                        .describedAs("Reports the result of a probe that the node received on its watch stream.")
                        .accepts(ProbeMessages.ProbeResult.class)
                        .withoutIdempotencyKey(),
                route(DELETE, "/v1/nodes/{id}", nodes::remove, OPERATOR, MANAGER, LEAVING)
                        .named(ApiTag.NODES, "removeNode")
                        .describedAs("Permanently removes a node and revokes its join token."
                                + " A node that is not quarantined can also call this to leave the cluster.")
                        .parameter(NODE_ID)
                        .query("reason", String.class, "Reason for the removal, shown as the cause of the status.")
                        .query("keep-token", boolean.class, "Remove the node but keep its join token valid."),
                route(POST, "/v1/nodes/{id}/keys", nodes::publishKey, ITSELF)
                        .named(ApiTag.AGENT, "publishNodeKey")
                        .describedAs("Publishes a node's new WireGuard public key during key rotation.")
                        .parameter(NODE_ID)
                        .accepts(PublishKeyRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/preshared-keys", nodes::presharedKeys, ITSELF)
                        .named(ApiTag.AGENT, "fetchPresharedKeys")
                        .describedAs("Returns the WireGuard preshared keys (PSKs) for the calling node's"
                                + " tunnels to the requested peers. Unknown peers are omitted.")
                        .parameter(NODE_ID)
                        .accepts(PresharedKeyRequest.class)
                        .returns(PresharedKeyResponse.class)
                        // Read-only.
                        .withoutIdempotencyKey(),
                route(POST, "/v1/nodes/{id}/certificate", certificates::renew, RENEWING)
                        .named(ApiTag.AGENT, "renewCertificate")
                        .describedAs("Renews a node's certificate. The node keeps its existing key pair.")
                        .parameter(NODE_ID)
                        .accepts(CertificateRequest.class)
                        .returns(CertificateResponse.class)
                        // A retry issues another certificate with its own serial number, and either one works.
                        .withoutIdempotencyKey(),
                route(PUT, "/v1/nodes/{id}/endpoints", nodes::updateEndpoints, ITSELF)
                        .named(ApiTag.AGENT, "updateEndpoints")
                        .describedAs("Updates the endpoints at which a node is reachable.")
                        .parameter(NODE_ID)
                        .accepts(UpdateEndpointsRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/rotate", nodes::rotate, OPERATOR, MANAGER, ITSELF)
                        .named(ApiTag.NODES, "rotateNodeKeys")
                        .describedAs("Starts a rotation of a node's WireGuard keys.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/quarantine", nodes::quarantine, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "quarantineNode")
                        .describedAs("Quarantines a node, removing it from every other node's WireGuard configuration.")
                        .parameter(NODE_ID)
                        .accepts(ApiRequests.QuarantineRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/release", nodes::release, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "releaseNode")
                        .describedAs("Releases a node from quarantine.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/approve", nodes::approve, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "approveNode")
                        .describedAs("Approves a pending node, or the name that a node chose for itself.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/renew", nodes::renew, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "renewNode")
                        .describedAs("Readmits a node whose certificate expired too long ago to renew automatically.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/name", nodes::rename, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "renameNode")
                        .describedAs("Renames a node, which also changes its DNS name.")
                        .parameter(NODE_ID)
                        .accepts(ApiRequests.RenameNodeRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/owner", nodes::setOwner, ADMIN)
                        .named(ApiTag.NODES, "setNodeOwner")
                        .describedAs("Gives a peer or device another owner, and restarts its sign-in.")
                        .parameter(NODE_ID)
                        .accepts(UserMessages.SetOwnerRequest.class)
                        .returns(NodeInfo.class),
                route(DELETE, "/v1/nodes/{id}/owner", nodes::removeOwner, ADMIN)
                        .named(ApiTag.NODES, "removeNodeOwner")
                        .describedAs("Makes a node independent of its owner, so that it no longer expires.")
                        .parameter(NODE_ID)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/expiry", nodes::setExpiry, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "setNodeExpiry")
                        .describedAs("Extends or ends the sign-in of a user's node.")
                        .parameter(NODE_ID)
                        .accepts(UserMessages.SetExpiryRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/tags", nodes::setTags, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "setNodeTags")
                        .describedAs("Replaces all tags of a node.")
                        .parameter(NODE_ID)
                        .accepts(ApiRequests.SetTagsRequest.class)
                        .conditional()
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/tag-grants", nodes::grantTag, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "grantNodeTag")
                        .describedAs("Gives a node a tag for a limited time, or replaces the expiry of such a tag.")
                        .parameter(NODE_ID)
                        .accepts(ApiRequests.GrantTagRequest.class)
                        .returns(NodeInfo.class),
                route(GET, "/v1/nodes/{id}/access", policies::showNodeAccess, VIEWER, MANAGER)
                        .named(ApiTag.POLICY, "getNodeAccess")
                        .describedAs("Lists who can reach a node, and what it can reach.")
                        .parameter(NODE_ID)
                        .returns(ApiResponses.NodeAccessResponse.class),
                route(PUT, "/v1/nodes/{id}/hub", nodes::setHub, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "setNodeHub")
                        .describedAs("Sets whether a node is a hub, which forwards traffic"
                                + " between nodes that have no tunnel to each other.")
                        .parameter(NODE_ID)
                        .accepts(ApiRequests.SetHubRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/ipv6", nodes::setIpv6, ITSELF)
                        .named(ApiTag.AGENT, "reportIpv6Support")
                        .describedAs("Reports whether a node can use its IPv6 address. If not, DNS omits it.")
                        .parameter(NODE_ID)
                        .accepts(SetIpv6Request.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/advertised-routes", nodes::advertiseRoutes, ITSELF)
                        .named(ApiTag.AGENT, "advertiseRoutes")
                        .describedAs("Sets the subnet routes that a node advertises.")
                        .parameter(NODE_ID)
                        .accepts(SetRoutesRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/routes", nodes::approveRoutes, OPERATOR, MANAGER)
                        .named(ApiTag.NODES, "approveRoutes")
                        .describedAs("Replaces the approved subset of a node's advertised subnet routes.")
                        .parameter(NODE_ID)
                        .query(
                                "same-site",
                                boolean.class,
                                "Make the node a standby router for subnets that another node already routes.")
                        .accepts(SetRoutesRequest.class)
                        .conditional()
                        .returns(NodeInfo.class),
                route(GET, "/v1/nodes/{id}/gateway-keys", devices::gatewayKeys, ITSELF)
                        .named(ApiTag.AGENT, "getGatewayKeys")
                        .describedAs("Returns the WireGuard keys for a node's tunnels to agentless devices.")
                        .parameter(NODE_ID)
                        .returns(GatewayKeys.class),
                route(POST, "/v1/devices", devices::add, OPERATOR, MANAGER)
                        .named(ApiTag.DEVICES, "addDevice")
                        .describedAs(
                                "Adds a device (a node without an agent). Its configuration file is returned only once.")
                        .accepts(AddDeviceRequest.class)
                        .returns(201, AddDeviceResponse.class),
                route(POST, "/v1/devices/{id}/renew", nodes::renewDevice, OPERATOR, MANAGER)
                        .named(ApiTag.DEVICES, "renewDevice")
                        .describedAs("Sets or removes the expiry of a device. Its configuration stays valid.")
                        .parameter(NODE_ID)
                        .accepts(ApiRequests.RenewDeviceRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/devices/join", devices::join, ANYONE)
                        .named(ApiTag.DEVICES, "joinDevice")
                        .describedAs("Adds a device (an agentless WireGuard client) using a join token.")
                        .accepts(AgentlessDeviceMessages.DeviceJoinRequest.class)
                        .returns(201, AddDeviceResponse.class)
                        .withoutIdempotencyKey()
                        .failsWith(403, 409),
                route(POST, "/v1/devices/import", devices::importServer, ADMIN, MANAGER)
                        .named(ApiTag.DEVICES, "importDevices")
                        .describedAs("Migrates an existing WireGuard server into the cluster."
                                + " Its clients are added as agentless devices.")
                        .accepts(AgentlessDeviceMessages.DeviceImportRequest.class)
                        .withoutIdempotencyKey()
                        .returns(AgentlessDeviceMessages.GatewayList.class),
                route(POST, "/v1/devices/import/preview", devices::previewImport, ADMIN, MANAGER)
                        .named(ApiTag.DEVICES, "previewDeviceImport")
                        .describedAs("Validates an import without changing anything. Assumes that the gateways"
                                + " advertise the routes, offer to be hubs and have freed the port.")
                        .accepts(AgentlessDeviceMessages.DeviceImportRequest.class)
                        .withoutIdempotencyKey()
                        .returns(AgentlessDeviceMessages.DeviceImportPreview.class),
                route(GET, "/v1/gateways", devices::listGateways, VIEWER, MANAGER)
                        .named(ApiTag.DEVICES, "getGateways")
                        .describedAs("Returns the gateways (nodes that accept agentless WireGuard clients)"
                                + " and the endpoint that those clients connect to.")
                        .returns(AgentlessDeviceMessages.GatewayList.class),
                route(PUT, "/v1/gateways", devices::setGateways, ADMIN, MANAGER)
                        .named(ApiTag.DEVICES, "setGateways")
                        .describedAs("Configures the gateways (nodes that accept agentless WireGuard clients).")
                        .accepts(AgentlessDeviceMessages.SetGatewaysRequest.class)
                        .withoutIdempotencyKey()
                        .returns(AgentlessDeviceMessages.GatewayList.class),
                route(GET, "/v1/mesh", mesh::show, VIEWER, MANAGER)
                        .named(ApiTag.MESH, "getMeshSettings")
                        .describedAs(
                                "Returns the topology, hubs, key rotation interval, relay rate, MTU, flow log and PSK settings.")
                        .returns(ApiResponses.MeshResponse.class),
                route(GET, "/v1/mesh/tunnels", pairs::listForMesh, VIEWER, MANAGER)
                        .named(ApiTag.MESH, "listTunnelReports")
                        .describedAs("Lists each node's tunnels that are not idle, in compact form, ordered by node ID."
                                + " Devices are omitted.")
                        .returnsPage(ApiResponses.NodeTunnelReports.class, NodeConnectivityResource.MAX_NODES),
                route(PUT, "/v1/mesh", mesh::update, ADMIN)
                        .named(ApiTag.MESH, "setMeshSettings")
                        .describedAs(
                                "Replaces the topology, key rotation interval, relay rate, MTU and flow log setting.")
                        .accepts(ApiRequests.MeshSettingsRequest.class)
                        .conditional()
                        .returns(ApiResponses.MeshResponse.class),
                route(PUT, "/v1/mesh/preshared-keys", mesh::setPresharedKeys, ADMIN)
                        .named(ApiTag.MESH, "setPresharedKeys")
                        .describedAs("Enables or disables a separate WireGuard preshared key (PSK) for"
                                + " each pair of nodes. This rotates the keys of every node.")
                        .accepts(ApiRequests.SetPresharedKeysRequest.class)
                        .returns(ApiResponses.MeshResponse.class),
                route(GET, "/v1/policy", policies::show, VIEWER, MANAGER)
                        .named(ApiTag.POLICY, "getPolicy")
                        .describedAs("Returns the access policy and the nodes that do not enforce it.")
                        .returns(PolicyResponse.class),
                route(PUT, "/v1/policy", policies::set, ADMIN)
                        .named(ApiTag.POLICY, "setPolicy")
                        .describedAs("Sets the access policy if its embedded tests pass." + ALSO_YAML)
                        .query("merge-tenants", boolean.class, "Confirm a change that ends the isolation of tenants.")
                        .accepts(AccessPolicy.class)
                        .conditional()
                        .returns(PolicyImpact.class),
                route(DELETE, "/v1/policy", policies::remove, ADMIN)
                        .named(ApiTag.POLICY, "removePolicy")
                        .describedAs("Removes the access policy, allowing all traffic between nodes.")
                        .query("merge-tenants", boolean.class, "Confirm a change that ends the isolation of tenants.")
                        .conditional()
                        .returns(PolicyImpact.class),
                route(POST, "/v1/policy/test", policies::test, VIEWER, MANAGER)
                        .named(ApiTag.POLICY, "testPolicy")
                        .describedAs("Checks an access policy as setPolicy does, without applying it." + ALSO_YAML)
                        .query("merge-tenants", boolean.class, "Confirm a change that ends the isolation of tenants.")
                        .conditional()
                        .accepts(AccessPolicy.class)
                        .returns(PolicyImpact.class)
                        .withoutIdempotencyKey(),
                route(GET, "/v1/policy/explain", policies::explain, VIEWER, MANAGER)
                        .named(ApiTag.POLICY, "explainConnection")
                        .describedAs("Explains whether a connection is allowed, and by which rule.")
                        .requiredQuery("from", String.class, "Source of the connection: a node name, ID or address.")
                        .requiredQuery(
                                "to",
                                String.class,
                                "Destination: a node name, ID or address, a routed address or subnet, or 'internet'.")
                        .requiredQuery("port", PortRange.class, "Protocol and port, e.g. tcp/5432, udp/53 or icmp.")
                        .returns(PolicyExplanation.class),
                route(GET, "/v1/policy/versions", policies::listVersions, VIEWER, MANAGER)
                        .named(ApiTag.POLICY, "listPolicyVersions")
                        .describedAs("Lists recent versions of the access policy, with the active one last.")
                        .returns(ApiResponses.PolicyVersionsResponse.class),
                route(GET, "/v1/dns", dns::list, VIEWER, MANAGER)
                        .named(ApiTag.DNS, "getDnsSettings")
                        .describedAs("Returns the cluster's DNS domain and records.")
                        .query("custom-only", boolean.class, "Omit the records for the names of nodes.")
                        .returns(DnsResponse.class),
                route(POST, "/v1/dns/records", dns::add, OPERATOR, MANAGER)
                        .named(ApiTag.DNS, "addDnsRecord")
                        .describedAs("Adds a custom DNS record.")
                        .accepts(ApiRequests.AddDnsRecordRequest.class)
                        .returns(DnsResponse.class),
                route(DELETE, "/v1/dns/records/{name}", dns::remove, OPERATOR, MANAGER)
                        .named(ApiTag.DNS, "removeDnsRecords")
                        .describedAs("Removes all custom DNS records that have the given name.")
                        .parameter(path("name", DnsName.class, "Name of the records, without the domain."))
                        .returns(DnsResponse.class),
                route(PUT, "/v1/dns/domain", dns::setDomain, ADMIN)
                        .named(ApiTag.DNS, "setDnsDomain")
                        .describedAs("Sets the cluster's DNS domain.")
                        .accepts(ApiRequests.SetDomainRequest.class)
                        .returns(DnsResponse.class),
                route(PUT, "/v1/dns/upstreams", dns::setUpstream, ADMIN)
                        .named(ApiTag.DNS, "setDnsUpstream")
                        .describedAs("Sets the DNS servers that resolve a private domain."
                                + " An empty server list stops forwarding queries to them.")
                        .accepts(DnsUpstream.class)
                        .returns(DnsResponse.class),
                route(POST, "/v1/tokens", tokens::create, OPERATOR, MANAGER)
                        .named(ApiTag.TOKENS, "createToken")
                        .describedAs("Creates a join token. The token itself is returned only once.")
                        .accepts(CreateTokenRequest.class)
                        .returns(201, CreateTokenResponse.class),
                route(GET, "/v1/tokens", tokens::list, VIEWER, MANAGER)
                        .named(ApiTag.TOKENS, "listTokens")
                        .describedAs("Lists join tokens, ordered by ID, without their secrets.")
                        .returnsPage(TokenInfo.class),
                route(GET, "/v1/tokens/{id}", tokens::show, VIEWER, MANAGER)
                        .named(ApiTag.TOKENS, "getToken")
                        .describedAs("Returns a join token without its secret, and the nodes that joined with it.")
                        .parameter(TOKEN_ID)
                        .returns(TokenDetails.class),
                route(DELETE, "/v1/tokens/{id}", tokens::revoke, OPERATOR, MANAGER)
                        .named(ApiTag.TOKENS, "revokeToken")
                        .describedAs("Revokes a join token, so that no more nodes can join with it.")
                        .parameter(TOKEN_ID)
                        .query("cascade", boolean.class, "Also quarantine the nodes that joined with the token.")
                        .returns(TokenInfo.class),
                route(POST, "/v1/sealing-key/rotate", status::rotateSealingKey, ADMIN)
                        .named(ApiTag.KEYS, "rotateSealingKey")
                        .describedAs("Generates a new sealing key (the key that encrypts the cluster"
                                + " secrets) and re-encrypts the secrets with it.")
                        .returns(ApiResponses.SealingKeyRotationResponse.class),
                route(POST, "/v1/time", status::setTime, ADMIN)
                        .named(ApiTag.CLUSTER, "resetClusterTime")
                        .describedAs("Corrects the cluster's recorded time. Use this after fixing a manager's clock.")
                        .returns(ApiResponses.SetTimeResponse.class),
                route(POST, "/v1/operators", operators::create, ADMIN, MANAGER)
                        .named(ApiTag.OPERATORS, "createOperator")
                        .describedAs("Creates an API credential for a person or program."
                                + " The caller generates the secret and sends only its hash.")
                        .accepts(ApiRequests.CreateOperatorRequest.class)
                        .returns(201, CreateOperatorResponse.class),
                route(GET, "/v1/operators", operators::list, VIEWER, MANAGER)
                        .named(ApiTag.OPERATORS, "listOperators")
                        .describedAs("Lists operator credentials, ordered by ID.")
                        .returnsPage(OperatorInfo.class),
                route(GET, "/v1/operators/{operator}/created", operators::listCreated, VIEWER, MANAGER)
                        .named(ApiTag.OPERATORS, "listCreatedByOperator")
                        .describedAs("Lists what a credential has created that still grants access.")
                        .parameter(path(
                                "operator", String.class, "Name of the operator, or its ID, even after a revocation."))
                        .returns(UserMessages.AccessItemList.class),
                route(DELETE, "/v1/operators/{operator}", operators::revoke, ADMIN)
                        .named(ApiTag.OPERATORS, "revokeOperator")
                        .describedAs("Revokes an operator credential by ID or name.")
                        .parameter(path("operator", String.class, "ID or name of the operator.")),
                route(GET, "/v1/identity-provider", provider::show, VIEWER, MANAGER)
                        .named(ApiTag.OPERATORS, "getIdentityProvider")
                        .describedAs("Returns the identity provider settings and the mapping from groups to roles.")
                        .returns(ApiResponses.IdentityProviderResponse.class),
                route(PUT, "/v1/identity-provider", provider::set, ADMIN)
                        .named(ApiTag.OPERATORS, "setIdentityProvider")
                        .describedAs("Sets the identity provider. Role changes apply"
                                + " immediately, including to open sessions.")
                        .query("dry-run", boolean.class, "Only report whether the request would change anything.")
                        .accepts(ApiRequests.IdentityProviderSettings.class)
                        .returns(ApiResponses.IdentityProviderResponse.class),
                route(DELETE, "/v1/identity-provider", provider::remove, ADMIN)
                        .named(ApiTag.OPERATORS, "removeIdentityProvider")
                        .describedAs("Removes the identity provider, revoking access for all its users.")
                        .returns(ApiResponses.IdentityProviderResponse.class),
                route(GET, "/v1/identity-provider/health", provider::check, VIEWER, MANAGER)
                        .named(ApiTag.OPERATORS, "checkIdentityProvider")
                        .describedAs("Tests the identity provider from this manager.")
                        .returns(SignInMessages.IdentityProviderHealth.class),
                route(GET, "/v1/ca", signing::caBundle, VIEWER, MANAGER)
                        .named(ApiTag.KEYS, "getCaBundle")
                        .describedAs("Returns the cluster's CA certificates.")
                        .returns(CaBundle.class),
                route(GET, "/v1/signing-keys", signing::list, VIEWER, MANAGER)
                        .named(ApiTag.KEYS, "listSigningKeys")
                        .describedAs("Lists the keys that sign join tokens, netmaps and certificates.")
                        .returnsPage(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/rotate", signing::rotate, ADMIN)
                        .named(ApiTag.KEYS, "rotateSigningKey")
                        .describedAs("Starts a signing key rotation, which then completes automatically.")
                        .parameter(KEY_TYPE)
                        .returns(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/retire", signing::retire, ADMIN)
                        .named(ApiTag.KEYS, "retireSigningKey")
                        .describedAs("Retires the old signing key immediately, invalidating everything it signed.")
                        .parameter(KEY_TYPE)
                        .accepts(ApiRequests.RetireKeyRequest.class)
                        .returns(SigningKeyInfo.class),
                route(GET, "/v1/ipam/pools", addresses::listPools, VIEWER, MANAGER)
                        .named(ApiTag.IPAM, "listPools")
                        .describedAs("Lists the address pools with their usage.")
                        .returnsPage(PoolUsage.class),
                route(POST, "/v1/ipam/pools", addresses::addPool, ADMIN)
                        .named(ApiTag.IPAM, "addPool")
                        .describedAs("Adds a pool from which nodes get their overlay addresses.")
                        .accepts(ApiRequests.AddPoolRequest.class)
                        .returns(201, PoolUsage.class),
                route(DELETE, "/v1/ipam/pools/{network}/{length}", addresses::removePool, ADMIN, MANAGER)
                        .named(ApiTag.IPAM, "removePool")
                        .describedAs("Removes a pool in which no address is leased or reserved.")
                        .parameter(path("network", Address.class, "Network address of the pool."))
                        .parameter(path("length", int.class, "Prefix length of the pool.")),
                route(GET, "/v1/ipam/addresses", addresses::listAddresses, VIEWER, MANAGER)
                        .named(ApiTag.IPAM, "listAddresses")
                        .describedAs("Lists the addresses that are leased, reserved or in cooldown (recently"
                                + " released and not yet reusable), in ascending order.")
                        .returnsPage(AddressAllocationInfo.class),
                route(POST, "/v1/ipam/reservations", addresses::reserve, OPERATOR, MANAGER)
                        .named(ApiTag.IPAM, "reserveAddress")
                        .describedAs("Reserves an address for a node name.")
                        .accepts(ApiRequests.ReserveAddressRequest.class)
                        .returns(201, AddressAllocationInfo.class),
                route(DELETE, "/v1/ipam/addresses/{address}", addresses::release, OPERATOR, MANAGER)
                        .named(ApiTag.IPAM, "releaseAddress")
                        .describedAs("Frees an IP address that is reserved or still waiting to be reused.")
                        .parameter(path("address", Address.class, "Overlay address to release."))
                        .returns(AddressAllocationInfo.class),
                route(GET, "/v1/sign-in", sessions::signInOptions, ANYONE)
                        .named(ApiTag.SESSIONS, "getSignInOptions")
                        .describedAs("Returns the caller's sign-in status and the single sign-on settings.")
                        .query("begin", String.class, "Use begin=browser to start single sign-on in a web browser.")
                        .returns(ApiResponses.SignInOptions.class)
                        .failsWith(424),
                route(POST, "/v1/sign-in", sessions::redeem, ANYONE)
                        .named(ApiTag.SESSIONS, "signIn")
                        .describedAs(
                                "Signs in to the web UI with the code from a sign-in link or the identity provider.")
                        .accepts(ApiRequests.SignInRequest.class)
                        .returns(201, ApiResponses.SessionInfo.class)
                        .withoutIdempotencyKey()
                        .failsWith(401, 424),
                route(POST, "/v1/sign-in/device", provider::startDeviceSignIn, ANYONE)
                        .named(ApiTag.SESSIONS, "startDeviceSignIn")
                        .describedAs("Starts a sign-in that the user confirms in a browser.")
                        .returns(SignInMessages.DeviceSignIn.class)
                        .withoutIdempotencyKey()
                        .failsWith(401, 424),
                route(POST, "/v1/sign-in/token", provider::issueToken, ANYONE)
                        .named(ApiTag.SESSIONS, "issueUserToken")
                        .describedAs("Exchanges a device code for a user credential that lasts 12 hours.")
                        .accepts(SignInMessages.UserTokenRequest.class)
                        .returns(SignInMessages.UserTokenResponse.class)
                        .withoutIdempotencyKey()
                        .failsWith(401, 403, 424),
                route(POST, "/v1/sign-in/links", sessions::createLink, VIEWER)
                        .named(ApiTag.SESSIONS, "createSignInLink")
                        .describedAs("Creates a single-use link that signs the caller in to this manager's web UI.")
                        .returns(201, ApiResponses.SignInLink.class)
                        .withoutIdempotencyKey(),
                route(POST, "/v1/session", sessions::open, VIEWER)
                        .named(ApiTag.SESSIONS, "createSession")
                        .describedAs("Signs the caller in to the web UI by setting a session cookie.")
                        .returns(201, ApiResponses.SessionInfo.class)
                        // Each request opens a new session.
                        .withoutIdempotencyKey(),
                route(GET, "/v1/session", sessions::show, VIEWER)
                        .named(ApiTag.SESSIONS, "getSession")
                        .describedAs("Returns the current session.")
                        .returns(ApiResponses.SessionInfo.class),
                route(DELETE, "/v1/session", sessions::close, VIEWER)
                        .named(ApiTag.SESSIONS, "signOut")
                        .describedAs("Signs out of the current session.")
                        .withoutIdempotencyKey(),
                route(GET, "/v1/status", status::status, VIEWER, NODE)
                        .named(ApiTag.CLUSTER, "getStatus")
                        .describedAs("Returns a summary of the cluster status.")
                        .query(
                                "digest",
                                boolean.class,
                                "Compute a hash of the replicated state at the current"
                                        + " revision, for comparing managers. Admins only.")
                        .returns(StatusResponse.class),
                route(GET, "/v1/rollout", rollout::show, VIEWER, MANAGER)
                        .named(ApiTag.CLUSTER, "getRollout")
                        .describedAs("Lists the online nodes that have not applied a change yet.")
                        .query("revision", long.class, "State revision of the change. Default: the latest.")
                        .returns(ApiResponses.RolloutResponse.class),
                // Managers already hold the full state and the sealing key.
                route(GET, "/v1/backup", backups::backup, BACKUP, ADMIN, MANAGER)
                        .named(ApiTag.CLUSTER, "downloadBackup")
                        .describedAs("Returns an encrypted backup of the latest cluster state.")
                        .produces("application/octet-stream"),
                route(GET, "/v1/metrics/history", metrics::serveHistory, VIEWER, MANAGER)
                        .named(ApiTag.MONITORING, "getMetricsHistory")
                        .describedAs("Returns this manager's recent activity. The history is lost when it restarts.")
                        .query("minutes", int.class, "Period, up to 1440; rounded up to a multiple of 15. Default: 60.")
                        .returns(MetricsHistory.MetricsHistoryResponse.class),
                route(GET, "/healthz", status::liveness, ANYONE)
                        .named(ApiTag.MONITORING, "checkLiveness")
                        .describedAs("Liveness check: succeeds unless a fatal error has stopped this manager's"
                                + " Raft replica.")
                        .returns(ApiResponses.HealthResponse.class),
                route(GET, "/readyz", status::readiness, ANYONE)
                        .named(ApiTag.MONITORING, "checkReadiness")
                        .describedAs("Readiness check: succeeds if this manager can serve requests.")
                        .returns(ApiResponses.HealthResponse.class),
                route(GET, OpenApiDocument.PATH, new OpenApiDocument()::serve, ANYONE)
                        .named(ApiTag.CLUSTER, "getApiSpecification")
                        .describedAs("Returns this OpenAPI document.")
                        .returns(JsonNode.class),
                route(GET, "/metrics", this::serveMetrics, VIEWER, MANAGER)
                        .named(ApiTag.MONITORING, "getMetrics")
                        .describedAs("Returns this manager's Prometheus metrics.")
                        .produces("text/plain"));
    }

    List<ApiRoute> all() {
        return Stream.concat(apiRoutes().stream(), WebUiAssets.routes().stream())
                .toList();
    }

    String managerApis() {
        return status.managerApis();
    }

    private void serveMetrics(RestExchange exchange) {
        exchange.sendBytes(
                "text/plain; version=0.0.4; charset=utf-8", metrics.scrape().getBytes(StandardCharsets.UTF_8));
    }
}

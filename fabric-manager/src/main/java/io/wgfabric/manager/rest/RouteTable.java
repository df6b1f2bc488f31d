package io.wgfabric.manager.rest;

import static io.wgfabric.manager.rest.AccessRequirement.ADMIN;
import static io.wgfabric.manager.rest.AccessRequirement.ANYONE;
import static io.wgfabric.manager.rest.AccessRequirement.ITSELF;
import static io.wgfabric.manager.rest.AccessRequirement.LEAVING;
import static io.wgfabric.manager.rest.AccessRequirement.LOOPBACK;
import static io.wgfabric.manager.rest.AccessRequirement.MANAGER;
import static io.wgfabric.manager.rest.AccessRequirement.NODE;
import static io.wgfabric.manager.rest.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.rest.AccessRequirement.PENDING;
import static io.wgfabric.manager.rest.AccessRequirement.RENEWING;
import static io.wgfabric.manager.rest.AccessRequirement.VIEWER;
import static io.wgfabric.manager.rest.ApiRoute.DELETE;
import static io.wgfabric.manager.rest.ApiRoute.GET;
import static io.wgfabric.manager.rest.ApiRoute.POST;
import static io.wgfabric.manager.rest.ApiRoute.PUT;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.PoolUsage;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.wire.AddressInfo;
import io.wgfabric.core.wire.ApiRequests;
import io.wgfabric.core.wire.ApiResponses;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.core.wire.CertificateRequest;
import io.wgfabric.core.wire.CertificateResponse;
import io.wgfabric.core.wire.CreateOperatorResponse;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.core.wire.DeviceMessages;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatResponse;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
import io.wgfabric.core.wire.NodeInfo;
import io.wgfabric.core.wire.OperatorInfo;
import io.wgfabric.core.wire.PresharedKeyRequest;
import io.wgfabric.core.wire.PresharedKeyResponse;
import io.wgfabric.core.wire.SigningKeyInfo;
import io.wgfabric.core.wire.StatusResponse;
import io.wgfabric.core.wire.TokenInfo;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Declares all REST routes with their handlers, request and response types, and allowed callers. */
final class RouteTable {
    private final WatchResource watches;
    private final NodeResource nodes;
    private final TokenResource tokens;
    private final StatusResource status;
    private final AddressResource addresses;
    private final BackupResource backups;
    private final JoinResource joins;
    private final OperatorResource operators;
    private final SigningKeyResource signing;
    private final MeshResource mesh;
    private final NodePairResource pairs;
    private final AccessPolicyResource policies;
    private final DnsResource dns;
    private final DeviceResource devices;
    private final CertificateResource certificates;
    private final SessionResource sessions;
    private final ManagerMetrics metrics;
    private final List<ApiRoute> table;
    private final byte[] openApiDocument;

    RouteTable(
            ManagerContext context,
            AuthFilter auth,
            SessionStore sessionStore,
            OidcAuthenticator oidc,
            ManagerMetrics metrics,
            NetmapBroadcaster broadcaster) {
        RouteSupport support = new RouteSupport(context.fabric());
        watches = new WatchResource(broadcaster, metrics);
        this.metrics = metrics;
        nodes = new NodeResource(context, support, broadcaster);
        tokens = new TokenResource(context, support);
        status = new StatusResource(context, support);
        addresses = new AddressResource(context, support);
        backups = new BackupResource(context, support);
        joins = new JoinResource(context, support, auth, metrics);
        operators = new OperatorResource(context, support);
        signing = new SigningKeyResource(context, support);
        mesh = new MeshResource(context, support);
        pairs = new NodePairResource(context, support);
        policies = new AccessPolicyResource(context, support);
        dns = new DnsResource(context, support);
        devices = new DeviceResource(context, support);
        certificates = new CertificateResource(context);
        sessions = new SessionResource(context, support, auth, sessionStore, oidc);
        table = Stream.concat(apiRoutes().stream(), WebUiAssets.routes().stream())
                .toList();
        openApiDocument = Json.mapper().writeValueAsBytes(OpenApiGenerator.document(table, BuildVersion.text()));
    }

    private List<ApiRoute> apiRoutes() {
        return List.of(
                route(POST, "/v1/join", joins::join, ANYONE)
                        .withSummary(
                                "Joins a node with a token: one request, one decision, its certificate and configuration.")
                        .accepts(JoinRequest.class)
                        .returns(JoinResponse.class)
                        // The request ID in the body makes this idempotent.
                        .withoutIdempotencyKey()
                        .failsWith(403, 404, 409),
                route(GET, "/v1/netmap", nodes::netmap, NODE)
                        .withSummary("The signed configuration of the mesh: a JWS in compact form.")
                        .produces("application/jose"),
                route(GET, "/v1/watch", watches::watch, NODE, PENDING)
                        .withSummary("A stream of JSON lines that says what changes.")
                        .query("epoch", long.class, "Of the newest configuration that the node has seen.")
                        .query("revision", long.class, "Of the same; the stream goes on from there.")
                        .query("signer", String.class, "Who signed it, by thumbprint; left out to get a full one.")
                        .produces("application/x-ndjson"),
                route(POST, "/v1/heartbeat", nodes::heartbeat, NODE, PENDING)
                        .withSummary("Says that the node is there, and asks where it is seen.")
                        .query("rest", boolean.class, "Asks to leave out heartbeats while its watch stream answers.")
                        .accepts(Heartbeat.class)
                        .returns(HeartbeatResponse.class)
                        .withoutIdempotencyKey(),
                route(GET, "/v1/nodes", nodes::list, VIEWER, MANAGER)
                        .withSummary("The nodes, by id.")
                        .query("all", boolean.class, "Also those that were removed.")
                        .returnsPage(NodeInfo.class),
                route(GET, "/v1/nodes/{id}", nodes::show, VIEWER, MANAGER, ITSELF, PENDING)
                        .withSummary("One node, by id or name.")
                        .query("all", boolean.class, "Also if it was removed.")
                        .returns(NodeInfo.class),
                route(GET, "/v1/nodes/{id}/pairs", pairs::listForNode, VIEWER, MANAGER, ITSELF)
                        .withSummary("How a node reaches the others, as it says: by the other ends' ids.")
                        .returnsPage(ApiResponses.PairInfo.class),
                route(DELETE, "/v1/nodes/{id}", nodes::remove, OPERATOR, MANAGER, LEAVING)
                        .withSummary(
                                "Removes a node for good, with the join token that it came with, or lets it leave.")
                        .query("reason", String.class, "Why, for the others.")
                        .query("keep-token", boolean.class, "The token goes on admitting others."),
                route(POST, "/v1/nodes/{id}/keys", nodes::publishKey, ITSELF)
                        .withSummary("The new key of a plane that is being rotated.")
                        .accepts(ApiRequests.PublishKeyRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/preshared-keys", nodes::presharedKeys, ITSELF)
                        .withSummary(
                                "The pre-shared keys of pairs with the node that asks; those that are not known are left out.")
                        .accepts(PresharedKeyRequest.class)
                        .returns(PresharedKeyResponse.class)
                        // Read-only.
                        .withoutIdempotencyKey(),
                route(POST, "/v1/nodes/{id}/certificate", certificates::renew, RENEWING)
                        .withSummary("The certificate that follows, for the same key.")
                        .accepts(CertificateRequest.class)
                        .returns(CertificateResponse.class)
                        // A retry issues another certificate with its own serial number, and either one works.
                        .withoutIdempotencyKey(),
                route(PUT, "/v1/nodes/{id}/reach", nodes::updateEndpoints, ITSELF)
                        .withSummary("Where a node is reached now.")
                        .accepts(ApiRequests.UpdateEndpointsRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/rotate", nodes::rotate, OPERATOR, MANAGER, ITSELF)
                        .withSummary("Begins to rotate a node's keys.")
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/quarantine", nodes::quarantine, OPERATOR, MANAGER)
                        .withSummary("Takes a node off every other node's interface.")
                        .accepts(ApiRequests.QuarantineRequest.class)
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/release", nodes::release, OPERATOR, MANAGER)
                        .withSummary("Ends a quarantine.")
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/approve", nodes::approve, OPERATOR, MANAGER)
                        .withSummary("Lets a pending node into the mesh.")
                        .returns(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/renew", nodes::renew, OPERATOR, MANAGER)
                        .withSummary("Lets a node back in whose certificate expired too long ago to be renewed.")
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/name", nodes::rename, OPERATOR, MANAGER)
                        .withSummary("Gives a node another name.")
                        .accepts(ApiRequests.RenameNodeRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/tags", nodes::setTags, OPERATOR, MANAGER)
                        .withSummary("The tags of a node; all of them, each time.")
                        .accepts(ApiRequests.SetTagsRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/hub", nodes::setHub, OPERATOR, MANAGER)
                        .withSummary("Says whether a node forwards between nodes that have no tunnel with each other.")
                        .accepts(ApiRequests.SetHubRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/offered-routes", nodes::advertiseRoutes, ITSELF)
                        .withSummary("The networks behind a node that it would forward to.")
                        .accepts(ApiRequests.SetRoutesRequest.class)
                        .returns(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/routes", nodes::approveRoutes, OPERATOR, MANAGER)
                        .withSummary(
                                "Those of the offered networks that the others send to the node; all of them, each time.")
                        .query("same-site", boolean.class, "Other nodes lead to the same machines; this one stands by.")
                        .accepts(ApiRequests.SetRoutesRequest.class)
                        .returns(NodeInfo.class),
                route(GET, "/v1/nodes/{id}/gateway-keys", devices::gatewayKeys, ITSELF)
                        .withSummary("The keys of the interface for devices, for a gateway.")
                        .returns(DeviceMessages.GatewayKeys.class),
                route(POST, "/v1/devices", devices::add, OPERATOR, MANAGER)
                        .withSummary("Adds a node without an agent. Its file stands in this answer alone.")
                        .accepts(DeviceMessages.AddDeviceRequest.class)
                        .returns(201, DeviceMessages.AddDeviceResponse.class),
                route(POST, "/v1/devices/join", devices::join, ANYONE)
                        .withSummary("Adds a device with a join token.")
                        .accepts(DeviceMessages.DeviceJoinRequest.class)
                        .returns(201, DeviceMessages.AddDeviceResponse.class)
                        .withoutIdempotencyKey()
                        .failsWith(403, 409),
                route(POST, "/v1/devices/import", devices::importServer, ADMIN, MANAGER)
                        .withSummary(
                                "Lets the gateways take the place of a WireGuard server; its peers become devices.")
                        .accepts(DeviceMessages.DeviceImportRequest.class)
                        .withoutIdempotencyKey()
                        .returns(DeviceMessages.GatewayList.class),
                route(GET, "/v1/gateways", devices::listGateways, VIEWER, MANAGER)
                        .withSummary("The nodes that devices connect to, and their endpoint.")
                        .returns(DeviceMessages.GatewayList.class),
                route(PUT, "/v1/gateways", devices::setGateways, ADMIN, MANAGER)
                        .withSummary("Changes the gateways, their endpoint or their key.")
                        .accepts(DeviceMessages.SetGatewaysRequest.class)
                        .withoutIdempotencyKey()
                        .returns(DeviceMessages.GatewayList.class),
                route(GET, "/v1/mesh", mesh::show, VIEWER, MANAGER)
                        .withSummary("The topology, its hubs, how often keys are rotated unasked, and pre-shared keys.")
                        .returns(ApiResponses.MeshResponse.class),
                route(GET, "/v1/mesh/pairs", pairs::listForMesh, VIEWER, MANAGER)
                        .withSummary(
                                "How nodes reach each other, by their ids: each pair as 'NODE SECONDS', the age of its"
                                        + " newest handshake, 'NODE -' for none yet, or 'NODE via NODE'.")
                        .returnsPage(ApiResponses.NodePairReports.class, NodePairResource.MAX_NODES),
                route(PUT, "/v1/mesh", mesh::update, ADMIN)
                        .withSummary("Changes the topology, and how often keys are rotated unasked.")
                        .accepts(ApiRequests.MeshSettingsRequest.class)
                        .returns(ApiResponses.MeshResponse.class),
                route(PUT, "/v1/mesh/preshared-keys", mesh::setPresharedKeys, ADMIN)
                        .withSummary("Switches the pre-shared keys of pairs on or off; each node gets new keys for it.")
                        .accepts(ApiRequests.SetPresharedKeysRequest.class)
                        .returns(ApiResponses.MeshResponse.class),
                route(GET, "/v1/policy", policies::show, VIEWER, MANAGER)
                        .withSummary("Who may reach what, and which nodes do not keep to it.")
                        .returns(ApiResponses.PolicyResponse.class),
                route(PUT, "/v1/policy", policies::set, ADMIN)
                        .withSummary("Sets the access policy, if it passes its own tests.")
                        .accepts(AccessPolicy.class)
                        .returns(ApiResponses.PolicyImpact.class),
                route(DELETE, "/v1/policy", policies::remove, ADMIN)
                        .withSummary("Takes the access policy out of force: every node reaches every other.")
                        .returns(ApiResponses.PolicyImpact.class),
                route(POST, "/v1/policy/test", policies::test, VIEWER, MANAGER)
                        .withSummary("What an access policy would do; nothing changes.")
                        .accepts(AccessPolicy.class)
                        .returns(ApiResponses.PolicyImpact.class)
                        .withoutIdempotencyKey(),
                route(GET, "/v1/policy/explain", policies::explain, VIEWER, MANAGER)
                        .withSummary("Whether one reaches a port of another, and by which rule.")
                        .query("from", String.class, "A node's name, id or address.")
                        .query("to", String.class, "The same; or an address or a network behind nodes, or 'internet'.")
                        .query("port", String.class, "Such as tcp/5432, udp/53 or icmp.")
                        .returns(ApiResponses.PolicyExplanation.class),
                route(GET, "/v1/policy/versions", policies::listVersions, VIEWER, MANAGER)
                        .withSummary("The newest access policies, the one in force last.")
                        .returns(ApiResponses.PolicyVersionsResponse.class),
                route(GET, "/v1/dns", dns::list, VIEWER, MANAGER)
                        .withSummary("The names by which nodes find each other, and the domain behind them.")
                        .returns(ApiResponses.DnsResponse.class),
                route(POST, "/v1/dns/records", dns::add, OPERATOR, MANAGER)
                        .withSummary("Adds a name that no node has by itself.")
                        .accepts(ApiRequests.AddDnsRecordRequest.class)
                        .returns(ApiResponses.DnsResponse.class),
                route(DELETE, "/v1/dns/records/{name}", dns::remove, OPERATOR, MANAGER)
                        .withSummary("Drops a name that was added, with all its addresses.")
                        .returns(ApiResponses.DnsResponse.class),
                route(PUT, "/v1/dns/domain", dns::setDomain, ADMIN)
                        .withSummary("Sets the domain behind each name.")
                        .accepts(ApiRequests.SetDomainRequest.class)
                        .returns(ApiResponses.DnsResponse.class),
                route(PUT, "/v1/dns/upstreams", dns::setUpstream, ADMIN)
                        .withSummary("Sets the name servers of a private domain; without any its rule goes.")
                        .accepts(DnsSettings.Upstream.class)
                        .returns(ApiResponses.DnsResponse.class),
                route(POST, "/v1/tokens", tokens::create, OPERATOR, MANAGER)
                        .withSummary("Makes a join token. Its text stands in this answer alone.")
                        .accepts(CreateTokenRequest.class)
                        .returns(201, TokenInfo.CreateTokenResponse.class),
                route(GET, "/v1/tokens", tokens::list, VIEWER, MANAGER)
                        .withSummary("The join tokens, by id; nothing in them admits anybody.")
                        .returnsPage(TokenInfo.class),
                route(GET, "/v1/tokens/{id}", tokens::show, VIEWER, MANAGER)
                        .withSummary("One join token.")
                        .returns(TokenInfo.TokenDetails.class),
                route(DELETE, "/v1/tokens/{id}", tokens::revoke, OPERATOR, MANAGER)
                        .withSummary("Revokes a join token.")
                        .query("cascade", boolean.class, "Also quarantines the nodes that joined with it.")
                        .returns(TokenInfo.class),
                route(POST, "/v1/sealing-key/rotate", status::rotateSealingKey, ADMIN)
                        .withSummary("Seals the cluster's secrets under a new key.")
                        .returns(ApiResponses.SealingKeyRotationResponse.class),
                route(POST, "/v1/time", status::setTime, ADMIN)
                        .withSummary("Sets the cluster's time to what its managers' clocks agree on.")
                        .returns(ApiResponses.SetTimeResponse.class),
                route(POST, "/v1/operators", operators::create, ADMIN, MANAGER)
                        .withSummary("Lets an operator in, by the hash of a secret that the caller made.")
                        .accepts(ApiRequests.CreateOperatorRequest.class)
                        .returns(201, CreateOperatorResponse.class),
                route(GET, "/v1/operators", operators::list, VIEWER, MANAGER)
                        .withSummary("The operators, by id.")
                        .returnsPage(OperatorInfo.class),
                route(DELETE, "/v1/operators/{operator}", operators::revoke, ADMIN)
                        .withSummary("Revokes an operator, by id or name."),
                route(GET, "/v1/identity-provider", operators::showProvider, VIEWER, MANAGER)
                        .withSummary("The identity provider at which people sign in, and the roles of its groups.")
                        .returns(ApiResponses.IdentityProviderResponse.class),
                route(PUT, "/v1/identity-provider", operators::setProvider, ADMIN)
                        .withSummary("Sets the identity provider; roles change at once, also in open sessions.")
                        .accepts(ApiRequests.IdentityProviderSettings.class)
                        .returns(ApiResponses.IdentityProviderResponse.class),
                route(DELETE, "/v1/identity-provider", operators::removeProvider, ADMIN)
                        .withSummary("Ends the access of all people of the identity provider.")
                        .returns(ApiResponses.IdentityProviderResponse.class),
                route(GET, "/v1/signing-keys", signing::list, VIEWER, MANAGER)
                        .withSummary("The keys that sign tokens and configurations, and the authority's.")
                        .returnsPage(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/rotate", signing::rotate, ADMIN)
                        .withSummary("Begins to rotate a signing key; the fabric does the rest by itself.")
                        .returns(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/retire", signing::retire, ADMIN)
                        .withSummary("Retires the old signing key now: what it signed is worth nothing from then on.")
                        .accepts(ApiRequests.RetireKeyRequest.class)
                        .returns(SigningKeyInfo.class),
                route(GET, "/v1/ipam/pools", addresses::listPools, VIEWER, MANAGER)
                        .withSummary("The address pools, all of them.")
                        .returnsPage(PoolUsage.class),
                route(POST, "/v1/ipam/pools", addresses::addPool, ADMIN)
                        .withSummary("Adds an address pool.")
                        .accepts(ApiRequests.AddPoolRequest.class)
                        .returns(201, PoolUsage.class),
                route(GET, "/v1/ipam/addresses", addresses::listAddresses, VIEWER, MANAGER)
                        .withSummary("The addresses that are in use, reserved or at rest, in their order.")
                        .returnsPage(AddressInfo.class),
                route(POST, "/v1/ipam/reservations", addresses::reserve, OPERATOR, MANAGER)
                        .withSummary("Keeps an address for the node of a name.")
                        .accepts(ApiRequests.ReserveAddressRequest.class)
                        .returns(201, AddressInfo.class),
                route(DELETE, "/v1/ipam/addresses/{address}", addresses::release, OPERATOR, MANAGER)
                        .withSummary("Drops an address's reservation; if it has none, ends its rest.")
                        .returns(AddressInfo.class),
                route(GET, "/v1/sign-in", sessions::signInOptions, ANYONE)
                        .withSummary("Whether the caller is signed in, and at which identity provider he could.")
                        .query("begin", String.class, "'browser' begins a sign-in there, and sets its cookie.")
                        .returns(ApiResponses.SignInOptions.class)
                        .failsWith(424),
                route(POST, "/v1/sign-in", sessions::redeem, ANYONE)
                        .withSummary("Signs in at the web page with the code of a link, or of the identity provider.")
                        .accepts(ApiRequests.SignInRequest.class)
                        .returns(201, ApiResponses.SessionInfo.class)
                        .withoutIdempotencyKey()
                        .failsWith(401, 424),
                route(POST, "/v1/sign-in/links", sessions::createLink, VIEWER)
                        .withSummary("Makes a link that signs its first user in as this operator, at this manager.")
                        .returns(201, ApiResponses.SignInLink.class)
                        .withoutIdempotencyKey(),
                route(POST, "/v1/session", sessions::open, VIEWER)
                        .withSummary(
                                "Signs in at the web page: a cookie of this manager's takes the credential's place.")
                        .returns(201, ApiResponses.SessionInfo.class)
                        // Each request opens a new session.
                        .withoutIdempotencyKey(),
                route(GET, "/v1/session", sessions::show, VIEWER)
                        .withSummary("Who is signed in.")
                        .returns(ApiResponses.SessionInfo.class),
                route(DELETE, "/v1/session", sessions::close, VIEWER)
                        .withSummary("Signs out.")
                        .withoutIdempotencyKey(),
                route(GET, "/v1/status", status::status, VIEWER, NODE)
                        .withSummary("The cluster at a glance.")
                        .query("exact", boolean.class, "For an admin: with the digest of this very revision.")
                        .returns(StatusResponse.class),
                // Managers already hold the full state and the sealing key.
                route(GET, "/v1/backup", backups::backup, ADMIN, MANAGER)
                        .withSummary("The newest state, sealed as a whole.")
                        .produces("application/octet-stream"),
                route(GET, "/v1/audit", status::audit, VIEWER, MANAGER)
                        .withSummary("A part of the audit chain: what follows an entry, or else its end.")
                        .query("nodes", boolean.class, "The chain of what nodes did by themselves instead.")
                        .query("limit", int.class, "At most so many entries, 1 to 1000; 100 if left out.")
                        .query("after", long.class, "Begin after the entry with this number.")
                        .returns(ApiResponses.AuditPage.class),
                route(GET, "/healthz", status::liveness, ANYONE)
                        .withSummary("Whether the process is up and its replica goes on.")
                        .returns(ApiResponses.HealthResponse.class),
                route(GET, "/readyz", status::readiness, ANYONE)
                        .withSummary("Whether this manager can do its work.")
                        .returns(ApiResponses.HealthResponse.class),
                route(GET, OpenApiGenerator.PATH, this::serveOpenApi, ANYONE)
                        .withSummary("This document.")
                        .returns(JsonNode.class),
                route(GET, "/metrics", this::serveMetrics, VIEWER, MANAGER, LOOPBACK)
                        .withSummary("What Prometheus sees of this manager.")
                        .produces("text/plain"));
    }

    private static ApiRoute route(
            String method,
            String path,
            Consumer<RestExchange> handler,
            AccessRequirement first,
            AccessRequirement... more) {
        return ApiRoute.of(method, path, EnumSet.of(first, more), handler);
    }

    List<ApiRoute> all() {
        return table;
    }

    /** See {@link StatusResource#managerApis}. */
    String managerApis() {
        return status.managerApis();
    }

    private void serveMetrics(RestExchange exchange) {
        RouteSupport.sendBytes(
                exchange,
                "text/plain; version=0.0.4; charset=utf-8",
                metrics.scrape().getBytes(StandardCharsets.UTF_8));
    }

    private void serveOpenApi(RestExchange exchange) {
        RouteSupport.sendBytes(exchange, ApiRoute.JSON, openApiDocument);
    }
}

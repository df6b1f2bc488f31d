package io.wgfabric.manager.rest;

import static io.wgfabric.manager.rest.Route.DELETE;
import static io.wgfabric.manager.rest.Route.GET;
import static io.wgfabric.manager.rest.Route.POST;
import static io.wgfabric.manager.rest.Route.PUT;
import static io.wgfabric.manager.rest.Who.ADMIN;
import static io.wgfabric.manager.rest.Who.ANYONE;
import static io.wgfabric.manager.rest.Who.ITSELF;
import static io.wgfabric.manager.rest.Who.LEAVING;
import static io.wgfabric.manager.rest.Who.LOOPBACK;
import static io.wgfabric.manager.rest.Who.MANAGER;
import static io.wgfabric.manager.rest.Who.NODE;
import static io.wgfabric.manager.rest.Who.OPERATOR;
import static io.wgfabric.manager.rest.Who.PENDING;
import static io.wgfabric.manager.rest.Who.RENEWING;
import static io.wgfabric.manager.rest.Who.VIEWER;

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

/** The table of routes: what there is, what it takes and gives, and who may use it. */
final class Routes {
    private final WatchRoute watches;
    private final NodeRoutes nodes;
    private final TokenRoutes tokens;
    private final StatusRoutes status;
    private final AddressRoutes addresses;
    private final BackupRoute backups;
    private final JoinRoute joins;
    private final OperatorRoutes operators;
    private final SigningKeyRoutes signing;
    private final MeshRoutes mesh;
    private final PairRoutes pairs;
    private final PolicyRoutes policies;
    private final DnsRoutes dns;
    private final DeviceRoutes devices;
    private final CertificateRoute certificates;
    private final SessionRoutes sessions;
    private final FabricMetrics metrics;
    private final List<Route> table;
    private final byte[] document;

    Routes(Core core, Doorkeeper door, Sessions open, People people, FabricMetrics metrics, WatchHub hub) {
        Answers answers = new Answers(core.fabric());
        watches = new WatchRoute(hub, metrics);
        this.metrics = metrics;
        nodes = new NodeRoutes(core, answers, hub);
        tokens = new TokenRoutes(core, answers);
        status = new StatusRoutes(core, answers);
        addresses = new AddressRoutes(core, answers);
        backups = new BackupRoute(core, answers);
        joins = new JoinRoute(core, answers, door, metrics);
        operators = new OperatorRoutes(core, answers);
        signing = new SigningKeyRoutes(core, answers);
        mesh = new MeshRoutes(core, answers);
        pairs = new PairRoutes(core, answers);
        policies = new PolicyRoutes(core, answers);
        dns = new DnsRoutes(core, answers);
        devices = new DeviceRoutes(core, answers);
        certificates = new CertificateRoute(core);
        sessions = new SessionRoutes(core, answers, door, open, people);
        table = Stream.concat(table().stream(), UiFiles.routes().stream()).toList();
        document = Json.mapper().writeValueAsBytes(OpenApi.document(table, BuildVersion.text()));
    }

    private List<Route> table() {
        return List.of(
                route(POST, "/v1/join", joins::join, ANYONE)
                        .does(
                                "Joins a node with a token: one request, one decision, its certificate and configuration.")
                        .takes(JoinRequest.class)
                        .gives(JoinResponse.class)
                        // The request id in the body makes it repeatable.
                        .unkeyed()
                        .refuses(403, 404, 409),
                route(GET, "/v1/netmap", nodes::netmap, NODE)
                        .does("The signed configuration of the mesh: a JWS in compact form.")
                        .givesOther("application/jose"),
                route(GET, "/v1/watch", watches::watch, NODE, PENDING)
                        .does("A stream of JSON lines that says what changes.")
                        .query("epoch", long.class, "Of the newest configuration that the node has seen.")
                        .query("revision", long.class, "Of the same; the stream goes on from there.")
                        .query("signer", String.class, "Who signed it, by thumbprint; left out to get a full one.")
                        .givesOther("application/x-ndjson"),
                route(POST, "/v1/heartbeat", nodes::heartbeat, NODE, PENDING)
                        .does("Says that the node is there, and asks where it is seen.")
                        .query("rest", boolean.class, "Asks to leave out heartbeats while its watch stream answers.")
                        .takes(Heartbeat.class)
                        .gives(HeartbeatResponse.class)
                        .unkeyed(),
                route(GET, "/v1/nodes", nodes::list, VIEWER, MANAGER)
                        .does("The nodes, by id.")
                        .query("all", boolean.class, "Also those that were removed.")
                        .lists(NodeInfo.class),
                route(GET, "/v1/nodes/{id}", nodes::show, VIEWER, MANAGER, ITSELF, PENDING)
                        .does("One node, by id or name.")
                        .query("all", boolean.class, "Also if it was removed.")
                        .gives(NodeInfo.class),
                route(GET, "/v1/nodes/{id}/pairs", pairs::ofNode, VIEWER, MANAGER, ITSELF)
                        .does("How a node reaches the others, as it says: by the other ends' ids.")
                        .lists(ApiResponses.PairInfo.class),
                route(DELETE, "/v1/nodes/{id}", nodes::remove, OPERATOR, MANAGER, LEAVING)
                        .does("Removes a node for good, with the join token that it came with, or lets it leave.")
                        .query("reason", String.class, "Why, for the others.")
                        .query("keep-token", boolean.class, "The token goes on admitting others."),
                route(POST, "/v1/nodes/{id}/keys", nodes::publishKey, ITSELF)
                        .does("The new key of a plane that is being rotated.")
                        .takes(ApiRequests.PublishKeyRequest.class)
                        .gives(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/preshared-keys", nodes::presharedKeys, ITSELF)
                        .does(
                                "The pre-shared keys of pairs with the node that asks; those that are not known are left out.")
                        .takes(PresharedKeyRequest.class)
                        .gives(PresharedKeyResponse.class)
                        // Nothing is written.
                        .unkeyed(),
                route(POST, "/v1/nodes/{id}/certificate", certificates::renew, RENEWING)
                        .does("The certificate that follows, for the same key.")
                        .takes(CertificateRequest.class)
                        .gives(CertificateResponse.class)
                        // Each certificate has a serial number of its own, and any of them will do.
                        .unkeyed(),
                route(PUT, "/v1/nodes/{id}/reach", nodes::updateReach, ITSELF)
                        .does("Where a node is reached now.")
                        .takes(ApiRequests.UpdateEndpointsRequest.class)
                        .gives(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/rotate", nodes::rotate, OPERATOR, MANAGER, ITSELF)
                        .does("Begins to rotate a node's keys.")
                        .gives(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/quarantine", nodes::quarantine, OPERATOR, MANAGER)
                        .does("Takes a node off every other node's interface.")
                        .takes(ApiRequests.QuarantineRequest.class)
                        .gives(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/release", nodes::release, OPERATOR, MANAGER)
                        .does("Ends a quarantine.")
                        .gives(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/approve", nodes::approve, OPERATOR, MANAGER)
                        .does("Lets a pending node into the mesh.")
                        .gives(NodeInfo.class),
                route(POST, "/v1/nodes/{id}/renew", nodes::renew, OPERATOR, MANAGER)
                        .does("Lets a node back in whose certificate expired too long ago to be renewed.")
                        .gives(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/name", nodes::rename, OPERATOR, MANAGER)
                        .does("Gives a node another name.")
                        .takes(ApiRequests.RenameNodeRequest.class)
                        .gives(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/tags", nodes::setTags, OPERATOR, MANAGER)
                        .does("The tags of a node; all of them, each time.")
                        .takes(ApiRequests.SetTagsRequest.class)
                        .gives(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/hub", nodes::setHub, OPERATOR, MANAGER)
                        .does("Says whether a node forwards between nodes that have no tunnel with each other.")
                        .takes(ApiRequests.SetHubRequest.class)
                        .gives(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/offered-routes", nodes::offerRoutes, ITSELF)
                        .does("The networks behind a node that it would forward to.")
                        .takes(ApiRequests.SetRoutesRequest.class)
                        .gives(NodeInfo.class),
                route(PUT, "/v1/nodes/{id}/routes", nodes::approveRoutes, OPERATOR, MANAGER)
                        .does("Those of the offered networks that the others send to the node; all of them, each time.")
                        .query("same-site", boolean.class, "Other nodes lead to the same machines; this one stands by.")
                        .takes(ApiRequests.SetRoutesRequest.class)
                        .gives(NodeInfo.class),
                route(GET, "/v1/nodes/{id}/gateway-keys", devices::keys, ITSELF)
                        .does("The keys of the interface for devices, for a gateway.")
                        .gives(DeviceMessages.GatewayKeys.class),
                route(POST, "/v1/devices", devices::add, OPERATOR, MANAGER)
                        .does("Adds a node without an agent. Its file stands in this answer alone.")
                        .takes(DeviceMessages.AddDeviceRequest.class)
                        .gives(201, DeviceMessages.AddDeviceResponse.class),
                route(POST, "/v1/devices/join", devices::join, ANYONE)
                        .does("Adds a device with a join token.")
                        .takes(DeviceMessages.DeviceJoinRequest.class)
                        .gives(201, DeviceMessages.AddDeviceResponse.class)
                        .unkeyed()
                        .refuses(403, 409),
                route(POST, "/v1/devices/import", devices::importServer, ADMIN, MANAGER)
                        .does("Lets the gateways take the place of a WireGuard server; its peers become devices.")
                        .takes(DeviceMessages.DeviceImportRequest.class)
                        .unkeyed()
                        .gives(DeviceMessages.GatewayList.class),
                route(GET, "/v1/gateways", devices::gateways, VIEWER, MANAGER)
                        .does("The nodes that devices connect to, and their endpoint.")
                        .gives(DeviceMessages.GatewayList.class),
                route(PUT, "/v1/gateways", devices::setGateways, ADMIN, MANAGER)
                        .does("Changes the gateways, their endpoint or their key.")
                        .takes(DeviceMessages.SetGatewaysRequest.class)
                        .unkeyed()
                        .gives(DeviceMessages.GatewayList.class),
                route(GET, "/v1/mesh", mesh::show, VIEWER, MANAGER)
                        .does("The topology, its hubs, how often keys are rotated unasked, and pre-shared keys.")
                        .gives(ApiResponses.MeshResponse.class),
                route(GET, "/v1/mesh/pairs", pairs::ofMesh, VIEWER, MANAGER)
                        .does("How nodes reach each other, by their ids: each pair as 'NODE SECONDS', the age of its"
                                + " newest handshake, 'NODE -' for none yet, or 'NODE via NODE'.")
                        .lists(ApiResponses.NodePairReports.class, PairRoutes.MAX_NODES),
                route(PUT, "/v1/mesh", mesh::change, ADMIN)
                        .does("Changes the topology, and how often keys are rotated unasked.")
                        .takes(ApiRequests.MeshSettingsRequest.class)
                        .gives(ApiResponses.MeshResponse.class),
                route(PUT, "/v1/mesh/preshared-keys", mesh::setPresharedKeys, ADMIN)
                        .does("Switches the pre-shared keys of pairs on or off; each node gets new keys for it.")
                        .takes(ApiRequests.SetPresharedKeysRequest.class)
                        .gives(ApiResponses.MeshResponse.class),
                route(GET, "/v1/policy", policies::show, VIEWER, MANAGER)
                        .does("Who may reach what, and which nodes do not keep to it.")
                        .gives(ApiResponses.PolicyResponse.class),
                route(PUT, "/v1/policy", policies::set, ADMIN)
                        .does("Sets the access policy, if it passes its own tests.")
                        .takes(AccessPolicy.class)
                        .gives(ApiResponses.PolicyImpact.class),
                route(DELETE, "/v1/policy", policies::remove, ADMIN)
                        .does("Takes the access policy out of force: every node reaches every other.")
                        .gives(ApiResponses.PolicyImpact.class),
                route(POST, "/v1/policy/test", policies::test, VIEWER, MANAGER)
                        .does("What an access policy would do; nothing changes.")
                        .takes(AccessPolicy.class)
                        .gives(ApiResponses.PolicyImpact.class)
                        .unkeyed(),
                route(GET, "/v1/policy/explain", policies::explain, VIEWER, MANAGER)
                        .does("Whether one reaches a port of another, and by which rule.")
                        .query("from", String.class, "A node's name, id or address.")
                        .query("to", String.class, "The same; or an address or a network behind nodes, or 'internet'.")
                        .query("port", String.class, "Such as tcp/5432, udp/53 or icmp.")
                        .gives(ApiResponses.PolicyExplanation.class),
                route(GET, "/v1/policy/versions", policies::listVersions, VIEWER, MANAGER)
                        .does("The newest access policies, the one in force last.")
                        .gives(ApiResponses.PolicyVersionsResponse.class),
                route(GET, "/v1/dns", dns::list, VIEWER, MANAGER)
                        .does("The names by which nodes find each other, and the domain behind them.")
                        .gives(ApiResponses.DnsResponse.class),
                route(POST, "/v1/dns/records", dns::add, OPERATOR, MANAGER)
                        .does("Adds a name that no node has by itself.")
                        .takes(ApiRequests.AddDnsRecordRequest.class)
                        .gives(ApiResponses.DnsResponse.class),
                route(DELETE, "/v1/dns/records/{name}", dns::remove, OPERATOR, MANAGER)
                        .does("Drops a name that was added, with all its addresses.")
                        .gives(ApiResponses.DnsResponse.class),
                route(PUT, "/v1/dns/domain", dns::setDomain, ADMIN)
                        .does("Sets the domain behind each name.")
                        .takes(ApiRequests.SetDomainRequest.class)
                        .gives(ApiResponses.DnsResponse.class),
                route(PUT, "/v1/dns/upstreams", dns::setUpstream, ADMIN)
                        .does("Sets the name servers of a private domain; without any its rule goes.")
                        .takes(DnsSettings.Upstream.class)
                        .gives(ApiResponses.DnsResponse.class),
                route(POST, "/v1/tokens", tokens::create, OPERATOR, MANAGER)
                        .does("Makes a join token. Its text stands in this answer alone.")
                        .takes(CreateTokenRequest.class)
                        .gives(201, TokenInfo.CreateTokenResponse.class),
                route(GET, "/v1/tokens", tokens::list, VIEWER, MANAGER)
                        .does("The join tokens, by id; nothing in them admits anybody.")
                        .lists(TokenInfo.class),
                route(GET, "/v1/tokens/{id}", tokens::show, VIEWER, MANAGER)
                        .does("One join token.")
                        .gives(TokenInfo.TokenDetails.class),
                route(DELETE, "/v1/tokens/{id}", tokens::revoke, OPERATOR, MANAGER)
                        .does("Revokes a join token.")
                        .query("cascade", boolean.class, "Also quarantines the nodes that joined with it.")
                        .gives(TokenInfo.class),
                route(POST, "/v1/sealing-key/rotate", status::rotateSealingKey, ADMIN)
                        .does("Seals the cluster's secrets under a new key.")
                        .gives(ApiResponses.SealingKeyRotationResponse.class),
                route(POST, "/v1/time", status::setTime, ADMIN)
                        .does("Sets the cluster's time to what its managers' clocks agree on.")
                        .gives(ApiResponses.SetTimeResponse.class),
                route(POST, "/v1/operators", operators::create, ADMIN, MANAGER)
                        .does("Lets an operator in, by the hash of a secret that the caller made.")
                        .takes(ApiRequests.CreateOperatorRequest.class)
                        .gives(201, CreateOperatorResponse.class),
                route(GET, "/v1/operators", operators::list, VIEWER, MANAGER)
                        .does("The operators, by id.")
                        .lists(OperatorInfo.class),
                route(DELETE, "/v1/operators/{operator}", operators::revoke, ADMIN)
                        .does("Revokes an operator, by id or name."),
                route(GET, "/v1/identity-provider", operators::showProvider, VIEWER, MANAGER)
                        .does("The identity provider at which people sign in, and the roles of its groups.")
                        .gives(ApiResponses.IdentityProviderResponse.class),
                route(PUT, "/v1/identity-provider", operators::setProvider, ADMIN)
                        .does("Sets the identity provider; roles change at once, also in open sessions.")
                        .takes(ApiRequests.IdentityProviderSettings.class)
                        .gives(ApiResponses.IdentityProviderResponse.class),
                route(DELETE, "/v1/identity-provider", operators::removeProvider, ADMIN)
                        .does("Ends the access of all people of the identity provider.")
                        .gives(ApiResponses.IdentityProviderResponse.class),
                route(GET, "/v1/signing-keys", signing::list, VIEWER, MANAGER)
                        .does("The keys that sign tokens and configurations, and the authority's.")
                        .lists(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/rotate", signing::rotate, ADMIN)
                        .does("Begins to rotate a signing key; the fabric does the rest by itself.")
                        .gives(SigningKeyInfo.class),
                route(POST, "/v1/signing-keys/{key}/retire", signing::retire, ADMIN)
                        .does("Retires the old signing key now: what it signed is worth nothing from then on.")
                        .takes(ApiRequests.RetireKeyRequest.class)
                        .gives(SigningKeyInfo.class),
                route(GET, "/v1/ipam/pools", addresses::pools, VIEWER, MANAGER)
                        .does("The address pools, all of them.")
                        .lists(PoolUsage.class),
                route(POST, "/v1/ipam/pools", addresses::addPool, ADMIN)
                        .does("Adds an address pool.")
                        .takes(ApiRequests.AddPoolRequest.class)
                        .gives(201, PoolUsage.class),
                route(GET, "/v1/ipam/addresses", addresses::addresses, VIEWER, MANAGER)
                        .does("The addresses that are in use, reserved or at rest, in their order.")
                        .lists(AddressInfo.class),
                route(POST, "/v1/ipam/reservations", addresses::reserve, OPERATOR, MANAGER)
                        .does("Keeps an address for the node of a name.")
                        .takes(ApiRequests.ReserveAddressRequest.class)
                        .gives(201, AddressInfo.class),
                route(DELETE, "/v1/ipam/addresses/{address}", addresses::release, OPERATOR, MANAGER)
                        .does("Drops an address's reservation; if it has none, ends its rest.")
                        .gives(AddressInfo.class),
                route(GET, "/v1/sign-in", sessions::offer, ANYONE)
                        .does("Whether the caller is signed in, and at which identity provider he could.")
                        .query("begin", String.class, "'browser' begins a sign-in there, and sets its cookie.")
                        .gives(ApiResponses.SignInOptions.class)
                        .refuses(424),
                route(POST, "/v1/sign-in", sessions::redeem, ANYONE)
                        .does("Signs in at the web page with the code of a link, or of the identity provider.")
                        .takes(ApiRequests.SignInRequest.class)
                        .gives(201, ApiResponses.SessionInfo.class)
                        .unkeyed()
                        .refuses(401, 424),
                route(POST, "/v1/sign-in/links", sessions::link, VIEWER)
                        .does("Makes a link that signs its first user in as this operator, at this manager.")
                        .gives(201, ApiResponses.SignInLink.class)
                        .unkeyed(),
                route(POST, "/v1/session", sessions::open, VIEWER)
                        .does("Signs in at the web page: a cookie of this manager's takes the credential's place.")
                        .gives(201, ApiResponses.SessionInfo.class)
                        // Each request opens another session.
                        .unkeyed(),
                route(GET, "/v1/session", sessions::show, VIEWER)
                        .does("Who is signed in.")
                        .gives(ApiResponses.SessionInfo.class),
                route(DELETE, "/v1/session", sessions::close, VIEWER)
                        .does("Signs out.")
                        .unkeyed(),
                route(GET, "/v1/status", status::status, VIEWER, NODE)
                        .does("The cluster at a glance.")
                        .query("exact", boolean.class, "For an admin: with the digest of this very revision.")
                        .gives(StatusResponse.class),
                // A manager has all of the state and the sealing key in any case.
                route(GET, "/v1/backup", backups::backup, ADMIN, MANAGER)
                        .does("The newest state, sealed as a whole.")
                        .givesOther("application/octet-stream"),
                route(GET, "/v1/audit", status::audit, VIEWER, MANAGER)
                        .does("A part of the audit chain: what follows an entry, or else its end.")
                        .query("nodes", boolean.class, "The chain of what nodes did by themselves instead.")
                        .query("limit", int.class, "At most so many entries, 1 to 1000; 100 if left out.")
                        .query("after", long.class, "Begin after the entry with this number.")
                        .gives(ApiResponses.AuditPage.class),
                route(GET, "/healthz", status::healthy, ANYONE)
                        .does("Whether the process is up and its replica goes on.")
                        .gives(ApiResponses.HealthResponse.class),
                route(GET, "/readyz", status::ready, ANYONE)
                        .does("Whether this manager can do its work.")
                        .gives(ApiResponses.HealthResponse.class),
                route(GET, OpenApi.PATH, this::describe, ANYONE)
                        .does("This document.")
                        .gives(JsonNode.class),
                route(GET, "/metrics", this::scrape, VIEWER, MANAGER, LOOPBACK)
                        .does("What Prometheus sees of this manager.")
                        .givesOther("text/plain"));
    }

    private static Route route(String method, String path, Consumer<Exchange> handler, Who first, Who... more) {
        return Route.of(method, path, EnumSet.of(first, more), handler);
    }

    List<Route> all() {
        return table;
    }

    /** Returns {@link StatusRoutes#managerApis}. */
    String managerApis() {
        return status.managerApis();
    }

    private void scrape(Exchange exchange) {
        Answers.whole(
                exchange,
                "text/plain; version=0.0.4; charset=utf-8",
                metrics.scrape().getBytes(StandardCharsets.UTF_8));
    }

    private void describe(Exchange exchange) {
        Answers.whole(exchange, Route.JSON, document);
    }
}

package io.wgfabric.manager.client;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.security.Operator.AccessLevel;
import io.wgfabric.api.security.SigningKeyType;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.wire.AddressAllocationInfo;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceMessages.AddDeviceRequest;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceMessages.AddDeviceResponse;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceMessages.DeviceImportPreview;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceMessages.DeviceImportRequest;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceMessages.GatewayList;
import io.wgfabric.protocol.internal.wire.AgentlessDeviceMessages.SetGatewaysRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.AddDnsRecordRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.AddPoolRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.CreateOperatorRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.IdentityProviderSettings;
import io.wgfabric.protocol.internal.wire.ApiRequests.MeshSettingsRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.QuarantineRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.RenameNodeRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.RenewDeviceRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.ReserveAddressRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.RetireKeyRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.SetDomainRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.SetHubRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.SetPresharedKeysRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.SetRoutesRequest;
import io.wgfabric.protocol.internal.wire.ApiRequests.SetTagsRequest;
import io.wgfabric.protocol.internal.wire.ApiResponses.AuditPage;
import io.wgfabric.protocol.internal.wire.ApiResponses.DnsResponse;
import io.wgfabric.protocol.internal.wire.ApiResponses.IdentityProviderResponse;
import io.wgfabric.protocol.internal.wire.ApiResponses.MeshResponse;
import io.wgfabric.protocol.internal.wire.ApiResponses.PairInfo;
import io.wgfabric.protocol.internal.wire.ApiResponses.PolicyExplanation;
import io.wgfabric.protocol.internal.wire.ApiResponses.PolicyImpact;
import io.wgfabric.protocol.internal.wire.ApiResponses.PolicyResponse;
import io.wgfabric.protocol.internal.wire.ApiResponses.PolicyVersionInfo;
import io.wgfabric.protocol.internal.wire.ApiResponses.SealingKeyRotationResponse;
import io.wgfabric.protocol.internal.wire.ApiResponses.SetTimeResponse;
import io.wgfabric.protocol.internal.wire.ApiResponses.SignInLink;
import io.wgfabric.protocol.internal.wire.ApiResponses.SignInOptions;
import io.wgfabric.protocol.internal.wire.CaBundle;
import io.wgfabric.protocol.internal.wire.CreateOperatorResponse;
import io.wgfabric.protocol.internal.wire.NodeInfo;
import io.wgfabric.protocol.internal.wire.OperatorInfo;
import io.wgfabric.protocol.internal.wire.ProbeMessages;
import io.wgfabric.protocol.internal.wire.SignInMessages.IdentityProviderHealth;
import io.wgfabric.protocol.internal.wire.SigningKeyInfo;
import io.wgfabric.protocol.internal.wire.StatusResponse;
import io.wgfabric.protocol.internal.wire.TokenInfo;
import io.wgfabric.protocol.internal.wire.TokenInfo.CreateTokenResponse;
import io.wgfabric.protocol.internal.wire.TokenInfo.TokenDetails;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Client for the REST API of a cluster, with one method per operation.
 *
 * <pre>{@code
 * FabricClient client = FabricClient.open(Path.of("operator.json"));
 * List<NodeInfo> nodes = client.listNodes().value();
 * }</pre>
 *
 * <p>A {@code node} parameter is a node name or ID. The {@code list} methods fetch all pages, which may be read at
 * different revisions. Reads require the viewer role and changes the operator role, unless a method says otherwise.
 *
 * <p><b>Errors.</b> A call fails over between managers and retries for about 6 seconds under one request ID, so it
 * takes effect at most once. Every operation throws {@link FabricClientException} if it fails; unless that
 * {@linkplain FabricClientException#isRejection is a rejection}, a change may still have been applied. It throws
 * {@link java.io.UncheckedIOException} if the operator file can no longer be read or its sign-in cannot be renewed.
 * Without a quorum, a read may succeed with a {@linkplain ManagerResponse#isStale stale} response.
 *
 * <p><b>Thread safety.</b> A client is thread-safe and reuses its connections, so share one. Calls block. It does not
 * need to be closed.
 */
public final class FabricClient {
    /**
     * A lenient JSON reader for manager responses. It ignores fields that a newer manager adds, and uses defaults for
     * fields that an older one omits.
     */
    private static final ObjectReader READER = Json.mapper()
            .reader()
            .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);

    private final Supplier<ControlPlaneClient> transport;
    private final Consumer<List<String>> managersListener;
    private final Runnable staleListener;

    private FabricClient(
            Supplier<ControlPlaneClient> transport, Consumer<List<String>> managersListener, Runnable staleListener) {
        this.transport = transport;
        this.managersListener = managersListener;
        this.staleListener = staleListener;
    }

    /**
     * Creates a client from an API credential file. {@code fabric operator create} writes such files. This method does
     * not contact a manager. If the file is writable, the client saves new manager addresses, CAs and ID tokens in it.
     *
     * @throws IOException if the file is missing or malformed, or its sign-in cannot be renewed
     */
    public static FabricClient open(Path operatorFile) throws IOException {
        OperatorApiConnection connection = new OperatorApiConnection(operatorFile);
        return new FabricClient(connection::client, connection::saveManagers, () -> {});
    }

    /** Creates a client on an existing transport. For the CLI; this method is not part of the stable API. */
    public static FabricClient using(ControlPlaneClient transport) {
        return new FabricClient(() -> transport, managers -> {}, () -> {});
    }

    /**
     * Returns a client that calls the listener after each possibly stale read. A read may be stale unless a quorum
     * confirms it. The new client shares this client's connections.
     */
    public FabricClient withStaleListener(Runnable listener) {
        return new FabricClient(transport, managersListener, listener);
    }

    /** Returns a summary of the cluster, as seen by the manager that responds. */
    public ManagerResponse<StatusResponse> getStatus() {
        return get("/v1/status", StatusResponse.class);
    }

    /** Lists the nodes, including devices, ordered by ID. */
    public ManagerResponse<List<NodeInfo>> listNodes() {
        return list("/v1/nodes", NodeInfo.class);
    }

    /** Lists the nodes, including those that were removed recently. */
    public ManagerResponse<List<NodeInfo>> listNodesIncludingRemoved() {
        return list("/v1/nodes?all=true", NodeInfo.class);
    }

    public ManagerResponse<NodeInfo> getNode(String node) {
        return get(nodePath(node), NodeInfo.class);
    }

    /** Returns a node, even if it was removed recently. */
    public ManagerResponse<NodeInfo> getNodeIncludingRemoved(String node) {
        return get(nodePath(node) + "?all=true", NodeInfo.class);
    }

    /** Makes a node ping a peer through their tunnel, which wakes an idle pair. Takes up to 10 s. */
    public ManagerResponse<ProbeMessages.ProbeResponse> probe(String node, String peer) {
        return call(
                "POST",
                nodePath(node) + "/probe",
                new ProbeMessages.ProbeRequest(peer),
                ProbeMessages.ProbeResponse.class);
    }

    /** Lists a node's tunnels that are not idle, with the path of each. */
    public ManagerResponse<List<PairInfo>> listPairs(String node) {
        return list(nodePath(node) + "/pairs", PairInfo.class);
    }

    /** Approves a pending node, or the name that a node chose for itself. */
    public ManagerResponse<NodeInfo> approveNode(String node) {
        return call("POST", nodePath(node) + "/approve", null, NodeInfo.class);
    }

    /** Quarantines a node for the given duration. With a null duration, the node stays quarantined until released. */
    public ManagerResponse<NodeInfo> quarantineNode(String node, String reason, @Nullable Duration duration) {
        QuarantineRequest request = new QuarantineRequest(reason, duration == null ? null : duration.toSeconds());
        return call("POST", nodePath(node) + "/quarantine", request, NodeInfo.class);
    }

    /** Releases a node from quarantine. */
    public ManagerResponse<NodeInfo> releaseNode(String node) {
        return call("POST", nodePath(node) + "/release", null, NodeInfo.class);
    }

    /** Starts a rotation of a node's WireGuard keys. */
    public ManagerResponse<NodeInfo> rotateNodeKeys(String node) {
        return call("POST", nodePath(node) + "/rotate", null, NodeInfo.class);
    }

    /** Authorizes the renewal of a node's expired certificate. Needed once automatic renewal is refused. */
    public ManagerResponse<NodeInfo> renewNode(String node) {
        return call("POST", nodePath(node) + "/renew", null, NodeInfo.class);
    }

    public ManagerResponse<NodeInfo> renameNode(String node, NodeName name) {
        return call("PUT", nodePath(node) + "/name", new RenameNodeRequest(name), NodeInfo.class);
    }

    /** Replaces all tags of a node. */
    public ManagerResponse<NodeInfo> setTags(String node, Set<String> tags) {
        return call("PUT", nodePath(node) + "/tags", new SetTagsRequest(new TreeSet<>(tags)), NodeInfo.class);
    }

    /** Sets whether a node is a hub, which forwards traffic between nodes that have no tunnel to each other. */
    public ManagerResponse<NodeInfo> setHub(String node, boolean hub) {
        return call("PUT", nodePath(node) + "/hub", new SetHubRequest(hub), NodeInfo.class);
    }

    /** Replaces a node's approved routes. With {@code sameSite}, it is a standby for other routers of the subnets. */
    public ManagerResponse<NodeInfo> approveRoutes(String node, List<Prefix> routes, boolean sameSite) {
        String path = nodePath(node) + "/routes?same-site=" + sameSite;
        return call("PUT", path, new SetRoutesRequest(routes), NodeInfo.class);
    }

    /** Permanently removes a node. Also revokes the node's join token unless {@code keepToken} is set. */
    public ManagerResponse<?> removeNode(String node, @Nullable String reason, boolean keepToken) {
        String query = "?keep-token=" + keepToken + (reason == null ? "" : "&reason=" + encode(reason));
        return call("DELETE", nodePath(node) + query, null, JsonNode.class);
    }

    /** Makes a device expire after the given time from now, in whole seconds, or never if that is null. */
    public ManagerResponse<NodeInfo> renewDevice(String device, @Nullable Duration ttl) {
        if (ttl != null && ttl.toSeconds() < 1) {
            throw new IllegalArgumentException("the lifetime must be at least 1 second");
        }
        var request = new RenewDeviceRequest(ttl == null ? 0 : ttl.toSeconds());
        return call("POST", "/v1/devices/" + encode(device) + "/renew", request, NodeInfo.class);
    }

    /** Lists the devices (WireGuard clients without an agent), ordered by ID. */
    public ManagerResponse<List<NodeInfo>> listDevices() {
        return listNodes()
                .select(nodes -> nodes.asArray().removeIf(node -> !node.has("device")), listOf(NodeInfo.class));
    }

    /** Adds a device (a WireGuard client without an agent). Its configuration is returned only once. */
    public ManagerResponse<AddDeviceResponse> addDevice(AddDeviceRequest request) {
        return call("POST", "/v1/devices", request, AddDeviceResponse.class);
    }

    /** Imports the peers of a WireGuard server as devices. Admins only. */
    public ManagerResponse<GatewayList> importDevices(DeviceImportRequest request) {
        return call("POST", "/v1/devices/import", request, GatewayList.class);
    }

    /** Validates an import and returns the result that it would have. Changes nothing. Admins only. */
    public ManagerResponse<DeviceImportPreview> previewDeviceImport(DeviceImportRequest request) {
        return call("POST", "/v1/devices/import/preview", request, DeviceImportPreview.class);
    }

    /** Returns the gateway nodes through which WireGuard clients without an agent connect. */
    public ManagerResponse<GatewayList> getGateways() {
        return get("/v1/gateways", GatewayList.class);
    }

    /**
     * Configures the gateways for agentless WireGuard clients. The request can change the gateway nodes, their endpoint
     * or their key. Admins only.
     */
    public ManagerResponse<GatewayList> setGateways(SetGatewaysRequest request) {
        return call("PUT", "/v1/gateways", request, GatewayList.class);
    }

    /** Creates a join token. The token itself is returned only once. */
    public ManagerResponse<CreateTokenResponse> createToken(CreateTokenRequest request) {
        return call("POST", "/v1/tokens", request, CreateTokenResponse.class);
    }

    /** Lists the join tokens, ordered by ID, without their secrets. */
    public ManagerResponse<List<TokenInfo>> listTokens() {
        return list("/v1/tokens", TokenInfo.class);
    }

    /** Returns a join token and the nodes that joined with it. */
    public ManagerResponse<TokenDetails> getToken(String id) {
        return get("/v1/tokens/" + encode(id), TokenDetails.class);
    }

    /** Revokes a join token. With {@code cascade}, also quarantines the nodes that joined with it. */
    public ManagerResponse<TokenInfo> revokeToken(String id, boolean cascade) {
        return call("DELETE", "/v1/tokens/" + encode(id) + "?cascade=" + cascade, null, TokenInfo.class);
    }

    /** Returns the topology, hubs, key rotation interval and PSK setting. */
    public ManagerResponse<MeshResponse> getMesh() {
        return get("/v1/mesh", MeshResponse.class);
    }

    /** Sets the topology and the key rotation interval. A null interval disables scheduled rotation. Admins only. */
    public ManagerResponse<MeshResponse> setMesh(MeshSettingsRequest settings) {
        return call("PUT", "/v1/mesh", settings, MeshResponse.class);
    }

    /** Enables or disables WireGuard pre-shared keys. This rotates the keys of every node. Admins only. */
    public ManagerResponse<MeshResponse> setPresharedKeys(boolean enabled) {
        return call("PUT", "/v1/mesh/preshared-keys", new SetPresharedKeysRequest(enabled), MeshResponse.class);
    }

    /** Returns the access policy, if any. The response also lists the nodes that do not enforce it. */
    public ManagerResponse<PolicyResponse> getPolicy() {
        return get("/v1/policy", PolicyResponse.class);
    }

    /** Sets the access policy. The test cases that the policy contains must pass. Admins only. */
    public ManagerResponse<PolicyImpact> setPolicy(AccessPolicy policy) {
        return setPolicy(policy, false);
    }

    /** Sets the access policy. With {@code mergeTenants}, it may connect tenants. Admins only. */
    public ManagerResponse<PolicyImpact> setPolicy(AccessPolicy policy, boolean mergeTenants) {
        return call("PUT", policyPath(mergeTenants), policy, PolicyImpact.class);
    }

    /** Sets the access policy from JSON. Fields unknown to this client are preserved. Admins only. */
    public ManagerResponse<PolicyImpact> setPolicyJson(JsonNode policy, boolean mergeTenants) {
        return call("PUT", policyPath(mergeTenants), policy, PolicyImpact.class);
    }

    /** Removes the access policy. All traffic between nodes is then allowed. Admins only. */
    public ManagerResponse<PolicyImpact> removePolicy() {
        return removePolicy(false);
    }

    /** Removes the access policy. A cluster with tenants requires {@code mergeTenants}. Admins only. */
    public ManagerResponse<PolicyImpact> removePolicy(boolean mergeTenants) {
        return call("DELETE", policyPath(mergeTenants), null, PolicyImpact.class);
    }

    private static String policyPath(boolean mergeTenants) {
        return "/v1/policy" + (mergeTenants ? "?merge-tenants=true" : "");
    }

    /** Tests an access policy without applying it. Runs the policy's tests and returns its impact. */
    public ManagerResponse<PolicyImpact> testPolicy(AccessPolicy policy) {
        return call("POST", "/v1/policy/test", policy, PolicyImpact.class);
    }

    /** Explains whether a connection between nodes or addresses is allowed on a port such as {@code tcp/5432}. */
    public ManagerResponse<PolicyExplanation> explainPolicy(String from, String to, String port) {
        String query = "?from=" + encode(from) + "&to=" + encode(to) + "&port=" + encode(port);
        return get("/v1/policy/explain" + query, PolicyExplanation.class);
    }

    /** Lists the recent versions of the access policy, with the active one last. */
    public ManagerResponse<List<PolicyVersionInfo>> listPolicyVersions() {
        return get("/v1/policy/versions", JsonNode.class)
                .select(body -> body.path("versions"), listOf(PolicyVersionInfo.class));
    }

    /** Returns the DNS domain, names and upstreams. */
    public ManagerResponse<DnsResponse> getDns() {
        return get("/v1/dns", DnsResponse.class);
    }

    /** Adds a custom DNS record. */
    public ManagerResponse<DnsResponse> addDnsRecord(DnsRecord record) {
        return call(
                "POST",
                "/v1/dns/records",
                new AddDnsRecordRequest(record.name(), record.target(), null),
                DnsResponse.class);
    }

    /** Removes all DNS records with a name. */
    public ManagerResponse<DnsResponse> removeDnsRecords(String name) {
        return call("DELETE", "/v1/dns/records/" + encode(name), null, DnsResponse.class);
    }

    /** Sets the cluster's DNS domain. Admins only. */
    public ManagerResponse<DnsResponse> setDnsDomain(String domain) {
        return call("PUT", "/v1/dns/domain", new SetDomainRequest(domain), DnsResponse.class);
    }

    /** Sets the DNS servers of a private domain. An empty list removes the upstream. Admins only. */
    public ManagerResponse<DnsResponse> setDnsUpstream(DnsSettings.Upstream upstream) {
        return call("PUT", "/v1/dns/upstreams", upstream, DnsResponse.class);
    }

    /** Lists the address pools in allocation order. */
    public ManagerResponse<List<PoolUsage>> listPools() {
        return list("/v1/ipam/pools", PoolUsage.class);
    }

    /** Adds an address pool. Admins only. */
    public ManagerResponse<PoolUsage> addPool(Prefix pool) {
        return call("POST", "/v1/ipam/pools", new AddPoolRequest(pool), PoolUsage.class);
    }

    /** Removes an address pool in which no address is leased or reserved. Admins and managers only. */
    public ManagerResponse<JsonNode> removePool(Prefix pool) {
        return call("DELETE", "/v1/ipam/pools/" + pool, null, JsonNode.class);
    }

    /**
     * Lists the overlay IP addresses that are not free for allocation. These are leased, reserved, or released too
     * recently to be reused. They are in ascending order.
     */
    public ManagerResponse<List<AddressAllocationInfo>> listAddresses() {
        return list("/v1/ipam/addresses", AddressAllocationInfo.class);
    }

    /** Reserves an address for a node name. */
    public ManagerResponse<AddressAllocationInfo> reserveAddress(Address address, NodeName name) {
        return call(
                "POST", "/v1/ipam/reservations", new ReserveAddressRequest(address, name), AddressAllocationInfo.class);
    }

    /**
     * Makes an address available for allocation again. The address must be reserved, or recently released and not yet
     * reusable.
     */
    public ManagerResponse<AddressAllocationInfo> releaseAddress(Address address) {
        return call("DELETE", "/v1/ipam/addresses/" + encode(address.toString()), null, AddressAllocationInfo.class);
    }

    /**
     * Creates a credential for calling the REST API. The secret is generated locally, and the managers receive only its
     * hash. Admins only.
     */
    public ManagerResponse<CreatedOperatorCredential> createOperator(String name, AccessLevel access) {
        OperatorCredential credential = OperatorCredential.generate();
        CreateOperatorRequest request =
                new CreateOperatorRequest(credential.id(), name, access.text(), credential.hash());
        return call("POST", "/v1/operators", request, JsonNode.class)
                .select(
                        body -> body,
                        body -> CreatedOperatorCredential.of(decode(body, CreateOperatorResponse.class), credential));
    }

    /** Lists the operators, ordered by ID. */
    public ManagerResponse<List<OperatorInfo>> listOperators() {
        return list("/v1/operators", OperatorInfo.class);
    }

    /** Revokes an operator by name or ID. Admins only. */
    public ManagerResponse<?> revokeOperator(String operator) {
        return call("DELETE", "/v1/operators/" + encode(operator), null, JsonNode.class);
    }

    /** Returns the identity provider settings, if any. */
    public ManagerResponse<IdentityProviderResponse> getIdentityProvider() {
        return get("/v1/identity-provider", IdentityProviderResponse.class);
    }

    /** Sets the identity provider. Admins only. */
    public ManagerResponse<IdentityProviderResponse> setIdentityProvider(IdentityProviderSettings settings) {
        return call("PUT", "/v1/identity-provider", settings, IdentityProviderResponse.class);
    }

    /** Reports whether {@link #setIdentityProvider} would change anything, including the secret. Admins only. */
    public ManagerResponse<IdentityProviderResponse> compareIdentityProvider(IdentityProviderSettings settings) {
        return call("PUT", "/v1/identity-provider?dryRun=true", settings, IdentityProviderResponse.class);
    }

    /** Makes one manager test its connection to the identity provider and the client's credentials. */
    public ManagerResponse<IdentityProviderHealth> checkIdentityProvider() {
        return get("/v1/identity-provider/health", IdentityProviderHealth.class);
    }

    /** Removes the identity provider, which revokes access for all its users. Admins only. */
    public ManagerResponse<IdentityProviderResponse> removeIdentityProvider() {
        return call("DELETE", "/v1/identity-provider", null, IdentityProviderResponse.class);
    }

    /** Returns the cluster's single sign-on settings. The response also includes the caller's name and role. */
    public ManagerResponse<SignInOptions> getSignInOptions() {
        return get("/v1/sign-in", SignInOptions.class);
    }

    /** Creates a single-use link that signs in to the web UI as the calling operator. */
    public ManagerResponse<SignInLink> createSignInLink() {
        return call("POST", "/v1/sign-in/links", null, SignInLink.class);
    }

    /** Lists the cluster's signing keys. They sign join tokens, netmaps and certificates. */
    public ManagerResponse<List<SigningKeyInfo>> listSigningKeys() {
        return list("/v1/signing-keys", SigningKeyInfo.class);
    }

    /** Returns the CA certificates with which other TLS clients can verify the managers. */
    public ManagerResponse<CaBundle> getCaBundle() {
        return call("GET", "/v1/ca", null, CaBundle.class);
    }

    /** Starts a signing key rotation, which completes automatically. Admins only. */
    public ManagerResponse<SigningKeyInfo> rotateSigningKey(SigningKeyType key) {
        return call("POST", "/v1/signing-keys/" + key.text() + "/rotate", null, SigningKeyInfo.class);
    }

    /** Retires an old version of a signing key. Everything signed with that version becomes invalid. Admins only. */
    public ManagerResponse<SigningKeyInfo> retireSigningKey(SigningKeyType key, int generation) {
        String path = "/v1/signing-keys/" + key.text() + "/retire";
        return call("POST", path, new RetireKeyRequest(generation), SigningKeyInfo.class);
    }

    /** Replaces the key that encrypts the cluster's secrets, and re-encrypts them. Admins only. */
    public ManagerResponse<SealingKeyRotationResponse> rotateSealingKey() {
        return call("POST", "/v1/sealing-key/rotate", null, SealingKeyRotationResponse.class);
    }

    /** Resets the cluster's stored time to match the managers' clocks. Admins only. */
    public ManagerResponse<SetTimeResponse> resetTime() {
        return call("POST", "/v1/time", null, SetTimeResponse.class);
    }

    /**
     * Returns one page of the audit log.
     *
     * @param nodeLog whether to read the separate log of changes that nodes made themselves
     * @param after the entry number after which to start; null for the latest entries
     * @param limit the maximum number of entries, from 1 to 1000
     */
    public ManagerResponse<AuditPage> readAuditLog(boolean nodeLog, @Nullable Long after, int limit) {
        String query = "?nodes=" + nodeLog + "&limit=" + limit + (after == null ? "" : "&after=" + after);
        return get("/v1/audit" + query, AuditPage.class);
    }

    /** Downloads an encrypted backup of the latest cluster state. The caller must close the stream. Admins only. */
    public InputStream openBackup() {
        try {
            return transport.get().openStream("/v1/backup");
        } catch (ControlPlaneException e) {
            throw new FabricClientException(String.valueOf(e.getMessage()), e);
        }
    }

    private <T> ManagerResponse<T> get(String path, Class<T> type) {
        return call("GET", path, null, type);
    }

    private <T> ManagerResponse<T> call(String method, String path, @Nullable Object body, Class<T> type) {
        JsonNode response = send(transport.get(), method, path, body);
        return new ManagerResponse<>(response, isStale(response), json -> decode(json, type));
    }

    private <T> ManagerResponse<List<T>> list(String path, Class<T> itemType) {
        ControlPlaneClient client = transport.get();
        ArrayNode items = JsonNodeFactory.instance.arrayNode();
        boolean stale = false;
        String query = "";
        while (true) {
            JsonNode page = send(client, "GET", path + query, null);
            page.path("items").forEach(items::add);
            stale |= isStale(page);
            if (!page.path("next").isString()) {
                return new ManagerResponse<>(items, stale, listOf(itemType));
            }
            query = (path.contains("?") ? "&after=" : "?after=")
                    + encode(page.path("next").asString());
        }
    }

    private JsonNode send(ControlPlaneClient client, String method, String path, @Nullable Object body) {
        JsonNode response;
        try {
            String text = client.call(method, path, body, String.class);
            response = text.isEmpty()
                    ? JsonNodeFactory.instance.objectNode()
                    : Json.mapper().readTree(text);
        } catch (ControlPlaneException e) {
            String message = e.status() == ControlPlaneException.UNREACHABLE
                            && e.slug().equals("unreachable")
                            && !e.isProxyFailure()
                    ? "cannot reach any manager at " + String.join(", ", client.managers())
                            + "; check that they are running and reachable from this host"
                    : String.valueOf(e.getMessage());
            throw new FabricClientException(message, e);
        } catch (JacksonException e) {
            throw FabricClientException.unreadable(e);
        }
        if (isStale(response)) {
            staleListener.run();
        }
        managersListener.accept(client.advertisedManagers());
        return response;
    }

    private static boolean isStale(JsonNode response) {
        return response.path("stale").asBoolean(false);
    }

    /** Decodes JSON with Jackson data binding. {@code JsonRecordCodec} does not support {@code @JsonUnwrapped}. */
    private static <T> T decode(JsonNode json, Class<T> type) {
        return READER.forType(type).readValue(json);
    }

    private static <T> Function<JsonNode, List<T>> listOf(Class<T> type) {
        return items -> items.valueStream().map(item -> decode(item, type)).toList();
    }

    private static String nodePath(String node) {
        return "/v1/nodes/" + encode(node);
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
    }
}

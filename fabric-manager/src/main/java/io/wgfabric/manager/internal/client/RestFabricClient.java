package io.wgfabric.manager.internal.client;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.TokenInfo;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.JoinRule;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsUpstream;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.ServiceInfo;
import io.wgfabric.api.node.AddDeviceRequest;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.FlowQuery;
import io.wgfabric.api.policy.FlowResult;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.core.AuditLog;
import io.wgfabric.core.internal.crypto.OperatorCredential;
import io.wgfabric.core.internal.devices.DeviceMessages.DeviceImportPreview;
import io.wgfabric.core.internal.devices.DeviceMessages.DeviceImportRequest;
import io.wgfabric.core.internal.devices.DeviceMessages.GatewayList;
import io.wgfabric.core.internal.devices.DeviceMessages.SetGatewaysRequest;
import io.wgfabric.manager.client.FabricClient;
import io.wgfabric.manager.client.FabricClientException;
import io.wgfabric.manager.client.ManagerResponse;
import io.wgfabric.manager.client.model.AddDeviceResponse;
import io.wgfabric.manager.client.model.AddressAllocationInfo;
import io.wgfabric.manager.client.model.AuditPage.AuditSearchResponse;
import io.wgfabric.manager.client.model.AuditPage;
import io.wgfabric.manager.client.model.CreateTokenResponse;
import io.wgfabric.manager.client.model.DnsResponse;
import io.wgfabric.manager.client.model.NodeInfo;
import io.wgfabric.manager.client.model.PolicyExplanation;
import io.wgfabric.manager.client.model.PolicyImpact;
import io.wgfabric.manager.client.model.PolicyResponse;
import io.wgfabric.manager.client.model.PolicyVersionInfo;
import io.wgfabric.manager.client.model.ProbeResponse;
import io.wgfabric.manager.client.model.StatusResponse;
import io.wgfabric.manager.client.model.TokenDetails;
import io.wgfabric.manager.client.model.TunnelInfo;
import io.wgfabric.manager.internal.nodes.Outage;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.AddDnsRecordRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.AddPoolRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.CreateOperatorRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.GrantTagRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.IdentityProviderSettings;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.MeshSettingsRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.QuarantineRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.RenameNodeRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.RenewDeviceRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.ReserveAddressRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.RetireKeyRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SetDomainRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SetHubRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SetPresharedKeysRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.SetTagsRequest;
import io.wgfabric.manager.internal.rest.messages.ApiRequests;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.IdentityProviderResponse;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.MeshResponse;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.NodeAccessResponse;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.RolloutResponse;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.SealingKeyRotationResponse;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.SetTimeResponse;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.SignInLink;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.SignInOptions;
import io.wgfabric.manager.internal.rest.messages.CaBundle;
import io.wgfabric.manager.internal.rest.messages.CreateOperatorResponse;
import io.wgfabric.manager.internal.rest.messages.OperatorInfo;
import io.wgfabric.manager.internal.rest.messages.SignInMessages.IdentityProviderHealth;
import io.wgfabric.manager.internal.rest.messages.SigningKeyInfo;
import io.wgfabric.manager.internal.rest.messages.UserMessages.JoinRulesResponse;
import io.wgfabric.manager.internal.rest.messages.UserMessages.RenameUserRequest;
import io.wgfabric.manager.internal.rest.messages.UserMessages.SetGroupsRequest;
import io.wgfabric.manager.internal.rest.messages.UserMessages.SetJoinRulesRequest;
import io.wgfabric.manager.internal.rest.messages.UserMessages.UserDetails;
import io.wgfabric.manager.internal.rest.messages.UserMessages;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.ProbeMessages;
import io.wgfabric.protocol.internal.wire.SetRoutesRequest;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** The client of the REST API. In addition to the public operations, it has those that only the CLI uses. */
public final class RestFabricClient implements FabricClient {
    /**
     * A lenient JSON reader for manager responses. It ignores fields that a newer manager adds, and uses defaults for
     * fields that an older one omits.
     */
    private static final ObjectReader READER = Json.mapper()
            .reader()
            .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .withHandler(new UnknownPolicyFieldHandler());

    private final Supplier<ControlPlaneClient> transport;
    private final Consumer<List<String>> managersListener;
    private final Runnable staleListener;

    private RestFabricClient(
            Supplier<ControlPlaneClient> transport, Consumer<List<String>> managersListener, Runnable staleListener) {
        this.transport = transport;
        this.managersListener = managersListener;
        this.staleListener = staleListener;
    }

    /** See {@link FabricClient#open}. */
    public static RestFabricClient open(Path operatorFile) throws IOException {
        OperatorApiConnection connection = new OperatorApiConnection(operatorFile);
        return new RestFabricClient(connection::client, connection::saveManagers, () -> {});
    }

    /** Creates a client on an existing transport.  */
    public static RestFabricClient using(ControlPlaneClient transport) {
        return new RestFabricClient(() -> transport, managers -> {}, () -> {});
    }

    /**
     * Returns a client that calls the listener after each possibly stale read. A read may be stale unless a quorum
     * confirms it. The new client shares this client's connections.
     */
    public RestFabricClient withStaleListener(Runnable listener) {
        return new RestFabricClient(transport, managersListener, listener);
    }

    @Override
    public ManagerResponse<StatusResponse> getStatus() {
        return get("/v1/status", StatusResponse.class);
    }

    @Override
    public ManagerResponse<List<NodeInfo>> listNodes() {
        return list("/v1/nodes", NodeInfo.class);
    }

    @Override
    public ManagerResponse<List<NodeInfo>> listNodesIncludingRemoved() {
        return list("/v1/nodes?all=true", NodeInfo.class);
    }

    /** Lists the nodes that match a filter. */
    public ManagerResponse<List<NodeInfo>> findNodes(boolean includeRemoved, Predicate<NodeInfo> filter) {
        return JsonResponse.filter(list("/v1/nodes?all=" + includeRemoved, NodeInfo.class), filter);
    }

    @Override
    public ManagerResponse<NodeInfo> getNode(String node) {
        return get(nodePath(node), NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> getNodeIncludingRemoved(String node) {
        return get(nodePath(node) + "?all=true", NodeInfo.class);
    }

    @Override
    public ManagerResponse<ProbeResponse> probe(String node, String peer) {
        return call("POST", nodePath(node) + "/probe", new ProbeMessages.ProbeRequest(peer), ProbeResponse.class);
    }

    @Override
    public ManagerResponse<List<TunnelInfo>> listTunnels(String node) {
        return list(nodePath(node) + "/tunnels", TunnelInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> approveNode(String node) {
        return call("POST", nodePath(node) + "/approve", null, NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> quarantineNode(String node, String reason, @Nullable Duration duration) {
        QuarantineRequest request = new QuarantineRequest(reason, duration == null ? null : duration.toSeconds());
        return call("POST", nodePath(node) + "/quarantine", request, NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> releaseNode(String node) {
        return call("POST", nodePath(node) + "/release", null, NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> rotateNodeKeys(String node) {
        return call("POST", nodePath(node) + "/rotate", null, NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> renewNode(String node) {
        return call("POST", nodePath(node) + "/renew", null, NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> renameNode(String node, NodeName name) {
        return call("PUT", nodePath(node) + "/name", new RenameNodeRequest(name), NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> setNodeOwner(String node, @Nullable String owner) {
        return owner == null
                ? call("DELETE", nodePath(node) + "/owner", null, NodeInfo.class)
                : call("PUT", nodePath(node) + "/owner", new UserMessages.SetOwnerRequest(owner), NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> setNodeExpiry(String node, Duration ttl) {
        return call(
                "PUT", nodePath(node) + "/expiry", new UserMessages.SetExpiryRequest(ttl.toSeconds()), NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> setTags(String node, Set<String> tags, @Nullable String ifMatch) {
        return conditional(ifMatch)
                .call("PUT", nodePath(node) + "/tags", new SetTagsRequest(new TreeSet<>(tags)), NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> grantTag(String node, String tag, Duration duration, String reason) {
        var request = new GrantTagRequest(tag, duration.toSeconds(), reason);
        return call("POST", nodePath(node) + "/tag-grants", request, NodeInfo.class);
    }

    /** Returns who can reach a node, and what it can reach. */
    public ManagerResponse<NodeAccessResponse> getNodeAccess(String node) {
        return get(nodePath(node) + "/access", NodeAccessResponse.class);
    }

    @Override
    public ManagerResponse<NodeInfo> setHub(String node, boolean hub) {
        return call("PUT", nodePath(node) + "/hub", new SetHubRequest(hub), NodeInfo.class);
    }

    @Override
    public ManagerResponse<NodeInfo> approveRoutes(
            String node, List<Prefix> routes, boolean sameSite, @Nullable String ifMatch) {
        String path = nodePath(node) + "/routes?same-site=" + sameSite;
        return conditional(ifMatch).call("PUT", path, new SetRoutesRequest(routes), NodeInfo.class);
    }

    @Override
    public ManagerResponse<?> removeNode(String node, @Nullable String reason, boolean keepToken) {
        String query = "?keep-token=" + keepToken + (reason == null ? "" : "&reason=" + encode(reason));
        return call("DELETE", nodePath(node) + query, null, JsonNode.class);
    }

    @Override
    public ManagerResponse<NodeInfo> renewDevice(String device, @Nullable Duration ttl) {
        if (ttl != null && ttl.toSeconds() < 1) {
            throw new IllegalArgumentException("the lifetime must be at least 1 second");
        }
        var request = new RenewDeviceRequest(ttl == null ? 0 : ttl.toSeconds());
        return call("POST", "/v1/devices/" + encode(device) + "/renew", request, NodeInfo.class);
    }

    @Override
    public ManagerResponse<List<NodeInfo>> listDevices() {
        return list("/v1/nodes", NodeInfo.class)
                .select(nodes -> nodes.asArray().removeIf(node -> !node.has("device")), listOf(NodeInfo.class));
    }

    @Override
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

    @Override
    public ManagerResponse<List<UserInfo>> listUsers() {
        return list("/v1/users", UserInfo.class);
    }

    @Override
    public ManagerResponse<UserInfo> removeUser(String user, boolean keepInfrastructure) {
        return call("DELETE", userPath(user) + "?keep-infrastructure=" + keepInfrastructure, null, UserInfo.class);
    }

    @Override
    public ManagerResponse<UserInfo> restoreUser(String user) {
        return call("POST", userPath(user) + "/restore", null, UserInfo.class);
    }

    @Override
    public ManagerResponse<UserInfo> suspendUser(String user, String reason) {
        return call("POST", userPath(user) + "/suspend", new UserMessages.SuspendUserRequest(reason), UserInfo.class);
    }

    @Override
    public ManagerResponse<UserInfo> resumeUser(String user) {
        return call("POST", userPath(user) + "/resume", null, UserInfo.class);
    }

    @Override
    public ManagerResponse<UserInfo> linkUser(String user, String issuer, String subject) {
        return call(
                "POST", userPath(user) + "/link", new UserMessages.LinkUserRequest(issuer, subject), UserInfo.class);
    }

    @Override
    public ManagerResponse<UserInfo> renameUser(String user, String name) {
        return call("PUT", userPath(user) + "/name", new RenameUserRequest(name), UserInfo.class);
    }

    @Override
    public ManagerResponse<UserInfo> setUserGroups(String user, Set<String> groups) {
        return call("PUT", userPath(user) + "/groups", new SetGroupsRequest(new TreeSet<>(groups)), UserInfo.class);
    }

    /** Returns all that a user owns or has created, and what {@link #removeUser} would do to it. */
    public ManagerResponse<UserDetails> getUser(String user, boolean keepInfrastructure) {
        return get(userPath(user) + "?keep-infrastructure=" + keepInfrastructure, UserDetails.class);
    }

    /** Returns the rules that admit workloads, and the cluster's pin. */
    public ManagerResponse<JoinRulesResponse> getJoinRules() {
        return get("/v1/join-rules", JoinRulesResponse.class);
    }

    /** Replaces all join rules. Admins only. */
    public ManagerResponse<JoinRulesResponse> setJoinRules(List<JoinRule> rules) {
        return call("PUT", "/v1/join-rules", new SetJoinRulesRequest(rules), JoinRulesResponse.class);
    }

    @Override
    public ManagerResponse<CreateTokenResponse> createToken(CreateTokenRequest request) {
        return call("POST", "/v1/tokens", request, CreateTokenResponse.class);
    }

    @Override
    public ManagerResponse<List<TokenInfo>> listTokens() {
        return list("/v1/tokens", TokenInfo.class);
    }

    @Override
    public ManagerResponse<TokenDetails> getToken(String id) {
        return get("/v1/tokens/" + encode(id), TokenDetails.class);
    }

    @Override
    public ManagerResponse<TokenInfo> revokeToken(String id, boolean cascade) {
        return call("DELETE", "/v1/tokens/" + encode(id) + "?cascade=" + cascade, null, TokenInfo.class);
    }

    /** Returns the online nodes that have not applied a revision yet. Null stands for the latest revision. */
    public ManagerResponse<RolloutResponse> getRollout(@Nullable Revision revision) {
        return get("/v1/rollout" + (revision == null ? "" : "?revision=" + revision), RolloutResponse.class);
    }

    /** Returns the topology, hubs, key rotation interval and PSK setting. */
    public ManagerResponse<MeshResponse> getMesh() {
        return get("/v1/mesh", MeshResponse.class);
    }

    /** Replaces the mesh settings, if they have the given entity tag or that is null. Admins only. */
    public ManagerResponse<MeshResponse> setMesh(MeshSettingsRequest settings, @Nullable String ifMatch) {
        return conditional(ifMatch).call("PUT", "/v1/mesh", settings, MeshResponse.class);
    }

    /** Enables or disables WireGuard pre-shared keys. This rotates the keys of every node. Admins only. */
    public ManagerResponse<MeshResponse> setPresharedKeys(boolean enabled) {
        return call("PUT", "/v1/mesh/preshared-keys", new SetPresharedKeysRequest(enabled), MeshResponse.class);
    }

    @Override
    public ManagerResponse<PolicyResponse> getPolicy() {
        return get("/v1/policy", PolicyResponse.class);
    }

    @Override
    public ManagerResponse<PolicyImpact> setPolicy(AccessPolicy policy) {
        return setPolicy(policy, false);
    }

    @Override
    public ManagerResponse<PolicyImpact> setPolicy(
            AccessPolicy policy, boolean mergeTenants, @Nullable String ifMatch) {
        return setRawPolicy(policy, mergeTenants, ifMatch);
    }

    /** Sets the access policy from a JSON tree or a {@link ControlPlaneClient.YamlBody}, unchanged. Admins only. */
    public ManagerResponse<PolicyImpact> setRawPolicy(Object policy, boolean mergeTenants, @Nullable String ifMatch) {
        return conditional(ifMatch).call("PUT", policyPath(mergeTenants), policy, PolicyImpact.class);
    }

    @Override
    public ManagerResponse<PolicyImpact> removePolicy() {
        return removePolicy(false);
    }

    @Override
    public ManagerResponse<PolicyImpact> removePolicy(boolean mergeTenants, @Nullable String ifMatch) {
        return conditional(ifMatch).call("DELETE", policyPath(mergeTenants), null, PolicyImpact.class);
    }

    private static String policyPath(boolean mergeTenants) {
        return "/v1/policy" + (mergeTenants ? "?merge-tenants=true" : "");
    }

    @Override
    public ManagerResponse<PolicyImpact> testPolicy(
            AccessPolicy policy, boolean mergeTenants, @Nullable String ifMatch) {
        return testRawPolicy(policy, mergeTenants, ifMatch);
    }

    /** A dry run of {@link #setRawPolicy}. */
    public ManagerResponse<PolicyImpact> testRawPolicy(Object policy, boolean mergeTenants, @Nullable String ifMatch) {
        return conditional(ifMatch)
                .call("POST", "/v1/policy/test?merge-tenants=" + mergeTenants, policy, PolicyImpact.class);
    }

    @Override
    public ManagerResponse<PolicyExplanation> explainPolicy(String from, String to, String port) {
        String query = "?from=" + encode(from) + "&to=" + encode(to) + "&port=" + encode(port);
        return get("/v1/policy/explain" + query, PolicyExplanation.class);
    }

    @Override
    public ManagerResponse<List<PolicyVersionInfo>> listPolicyVersions() {
        return get("/v1/policy/versions", JsonNode.class)
                .select(body -> body.path("versions"), listOf(PolicyVersionInfo.class));
    }

    @Override
    public ManagerResponse<DnsResponse> getDns() {
        return get("/v1/dns", DnsResponse.class);
    }

    @Override
    public ManagerResponse<DnsResponse> addDnsRecord(DnsRecord record) {
        return call(
                "POST",
                "/v1/dns/records",
                new AddDnsRecordRequest(record.name(), record.target(), null),
                DnsResponse.class);
    }

    @Override
    public ManagerResponse<DnsResponse> removeDnsRecords(String name) {
        return call("DELETE", "/v1/dns/records/" + encode(name), null, DnsResponse.class);
    }

    @Override
    public ManagerResponse<DnsResponse> setDnsDomain(String domain) {
        return call("PUT", "/v1/dns/domain", new SetDomainRequest(domain), DnsResponse.class);
    }

    @Override
    public ManagerResponse<DnsResponse> setDnsUpstream(DnsUpstream upstream) {
        return call("PUT", "/v1/dns/upstreams", upstream, DnsResponse.class);
    }

    @Override
    public ManagerResponse<List<ServiceInfo>> listServices() {
        return list("/v1/services", ServiceInfo.class);
    }

    @Override
    public ManagerResponse<ServiceInfo> setService(String name, String tag) {
        return call("PUT", "/v1/services/" + encode(name), new ApiRequests.SetServiceRequest(tag), ServiceInfo.class);
    }

    @Override
    public ManagerResponse<?> removeService(String name) {
        return call("DELETE", "/v1/services/" + encode(name), null, JsonNode.class);
    }

    @Override
    public ManagerResponse<List<PoolUsage>> listPools() {
        return list("/v1/ipam/pools", PoolUsage.class);
    }

    @Override
    public ManagerResponse<PoolUsage> addPool(Prefix pool) {
        return call("POST", "/v1/ipam/pools", new AddPoolRequest(pool), PoolUsage.class);
    }

    @Override
    public ManagerResponse<JsonNode> removePool(Prefix pool) {
        return call("DELETE", "/v1/ipam/pools/" + pool, null, JsonNode.class);
    }

    @Override
    public ManagerResponse<List<AddressAllocationInfo>> listAddresses() {
        return list("/v1/ipam/addresses", AddressAllocationInfo.class);
    }

    @Override
    public ManagerResponse<AddressAllocationInfo> reserveAddress(Address address, NodeName name) {
        return call(
                "POST", "/v1/ipam/reservations", new ReserveAddressRequest(address, name), AddressAllocationInfo.class);
    }

    @Override
    public ManagerResponse<AddressAllocationInfo> releaseAddress(Address address) {
        return call("DELETE", "/v1/ipam/addresses/" + encode(address.toString()), null, AddressAllocationInfo.class);
    }

    /**
     * Creates a credential for calling the REST API. The secret is generated locally, and the managers receive only its
     * hash. Admins only.
     */
    public ManagerResponse<CreatedOperatorCredential> createOperator(String name, OperatorRole role) {
        return createOperator(name, role, null, null, null, null);
    }

    /** Creates a credential with the optional settings of {@link CreateOperatorRequest}. Admins only. */
    public ManagerResponse<CreatedOperatorCredential> createOperator(
            String name,
            OperatorRole role,
            @Nullable SortedSet<String> tags,
            @Nullable String owner,
            @Nullable Long ttlSeconds,
            @Nullable String description) {
        OperatorCredential credential = OperatorCredential.generate();
        CreateOperatorRequest request = new CreateOperatorRequest(
                credential.id(), name, role.text(), credential.hash(), tags, owner, ttlSeconds, description);
        return request("POST", "/v1/operators", request, JsonNode.class)
                .select(
                        body -> body,
                        body -> CreatedOperatorCredential.of(decode(body, CreateOperatorResponse.class), credential));
    }

    /** Lists the operators, ordered by ID. */
    public ManagerResponse<List<OperatorInfo>> listOperators() {
        return list("/v1/operators", OperatorInfo.class);
    }

    /** Lists what an operator credential has created that still grants access. */
    public ManagerResponse<List<AccessItem>> listCreatedByOperator(String operator) {
        return list("/v1/operators/" + encode(operator) + "/created", AccessItem.class);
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
        return call("PUT", "/v1/identity-provider?dry-run=true", settings, IdentityProviderResponse.class);
    }

    /** Makes one manager test its connection to the identity provider and the client's credentials. */
    public ManagerResponse<IdentityProviderHealth> checkIdentityProvider() {
        return get("/v1/identity-provider/health", IdentityProviderHealth.class);
    }

    /** Returns what the removal of the given nodes would break or, if there are none, what is broken now. */
    public List<Outage> listOutages(List<String> without) {
        String query = without.isEmpty() ? "" : "?without=" + String.join(",", without);
        return get("/v1/outages" + query, Outage.OutageList.class).value().outages();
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

    @Override
    public ManagerResponse<AuditPage> readAuditLog(boolean nodeLog, @Nullable Long after, int limit) {
        String query = "?nodes=" + nodeLog + "&limit=" + limit + (after == null ? "" : "&after=" + after);
        return get("/v1/audit" + query, AuditPage.class);
    }

    @Override
    public ManagerResponse<AuditSearchResponse> searchAuditLog(AuditLog.Query query, @Nullable Long before, int limit) {
        String page = "?limit=" + limit + (before == null ? "" : "&before=" + before);
        return get("/v1/audit/search" + page + "&" + query, AuditSearchResponse.class);
    }

    @Override
    public ManagerResponse<FlowResult> queryFlows(FlowQuery query) {
        String parameters = Json.mapper()
                .valueToTree(query)
                .propertyStream()
                .map(field -> field.getKey() + "=" + encode(field.getValue().asString()))
                .collect(Collectors.joining("&"));
        return get("/v1/flows?" + parameters, FlowResult.class);
    }

    @Override
    public InputStream openBackup() {
        try {
            return transport.get().openStream("/v1/backup");
        } catch (ControlPlaneException e) {
            throw failure(String.valueOf(e.getMessage()), e);
        }
    }

    private RestFabricClient conditional(@Nullable String ifMatch) {
        return ifMatch == null
                ? this
                : new RestFabricClient(() -> transport.get().withIfMatch(ifMatch), managersListener, staleListener);
    }

    private <T> JsonResponse<T> get(String path, Class<T> type) {
        return request("GET", path, null, type);
    }

    @Override
    public <T> ManagerResponse<T> call(String method, String path, @Nullable Object body, Class<T> type) {
        if (!path.startsWith("/")) {
            throw new IllegalArgumentException("the path must start with '/', such as /v1/mesh");
        }
        return request(method, path, body, type);
    }

    private <T> JsonResponse<T> request(String method, String path, @Nullable Object body, Class<T> type) {
        JsonNode response = send(transport.get(), method, path, body);
        return new JsonResponse<>(response, isStale(response), json -> decode(json, type));
    }

    private <T> JsonResponse<List<T>> list(String path, Class<T> itemType) {
        ControlPlaneClient client = transport.get();
        ArrayNode items = JsonNodeFactory.instance.arrayNode();
        boolean stale = false;
        String query = "";
        while (true) {
            JsonNode page = send(client, "GET", path + query, null);
            page.path("items").forEach(items::add);
            stale |= isStale(page);
            if (!page.path("next").isString()) {
                return new JsonResponse<>(items, stale, listOf(itemType));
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
            String message = e.isUnexplained()
                    ? "cannot reach any manager at " + String.join(", ", client.managers())
                            + "; check that they are running and reachable from this host"
                    : String.valueOf(e.getMessage());
            throw failure(message, e);
        } catch (JacksonException e) {
            throw unreadable(e);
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

    private static <T> T decode(JsonNode json, Class<T> type) {
        return READER.forType(type).readValue(json);
    }

    private static <T> Function<JsonNode, List<T>> listOf(Class<T> type) {
        return items -> items.valueStream().map(item -> decode(item, type)).toList();
    }

    private static String nodePath(String node) {
        return "/v1/nodes/" + encode(node);
    }

    private static String userPath(String user) {
        return "/v1/users/" + encode(user);
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private static FabricClientException failure(String message, ControlPlaneException cause) {
        var failure = new FabricClientException(cause.status(), cause.slug(), message);
        failure.initCause(cause);
        return failure;
    }

    static FabricClientException unreadable(JacksonException cause) {
        String message = "cannot parse the manager's response; check whether it runs a newer version";
        return failure(message, new ControlPlaneException(200, "unreadable", message, cause));
    }

    /** An unknown field of a policy may restrict access. A caller that edits the policy must not drop it unnoticed. */
    private static final class UnknownPolicyFieldHandler extends DeserializationProblemHandler {
        @Override
        public boolean handleUnknownProperty(
                DeserializationContext context,
                JsonParser parser,
                ValueDeserializer<?> deserializer,
                Object target,
                String name) {
            if (deserializer.handledType() == AccessPolicy.class || deserializer.handledType() == AccessRule.class) {
                return context.reportInputMismatch(
                        deserializer, "the access policy has the unknown field '%s'; upgrade this client", name);
            }
            return false;
        }
    }
}

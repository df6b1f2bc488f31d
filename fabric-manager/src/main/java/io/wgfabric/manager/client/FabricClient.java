package io.wgfabric.manager.client;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.TokenInfo;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsUpstream;
import io.wgfabric.api.net.PoolUsage;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.ServiceInfo;
import io.wgfabric.api.node.AddDeviceRequest;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.FlowQuery;
import io.wgfabric.api.policy.FlowResult;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.core.AuditLog;
import io.wgfabric.manager.client.model.AddDeviceResponse;
import io.wgfabric.manager.client.model.AddressAllocationInfo;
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
import io.wgfabric.manager.internal.client.RestFabricClient;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Client for the REST API of a cluster, for applications outside the cluster. It has typed methods for nodes, devices,
 * users, tokens, addresses, the access policy, DNS and the audit log. {@link #call} reaches all other operations.
 *
 * <pre>{@code
 * FabricClient client = FabricClient.open(Path.of("operator.json"));
 * List<NodeInfo> nodes = client.listNodes().value();
 * }</pre>
 *
 * <p>A {@code node} or {@code user} parameter is a name or an ID. The {@code list} methods fetch all pages, which may
 * be read at different revisions. Reads require the viewer role and changes the operator role, unless a method says
 * otherwise.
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
public interface FabricClient {
    /**
     * Creates a client from an API credential file. {@code fabric operator create} writes such files. This method does
     * not contact a manager. If the file is writable, the client saves new manager addresses, CAs and ID tokens in it.
     *
     * @throws IOException if the file is missing or malformed, or its sign-in cannot be renewed
     */
    static FabricClient open(Path operatorFile) throws IOException {
        return RestFabricClient.open(operatorFile);
    }

    /** Returns a summary of the cluster, as seen by the manager that responds. */
    ManagerResponse<StatusResponse> getStatus();

    /** Lists the nodes, including devices, ordered by ID. */
    ManagerResponse<List<NodeInfo>> listNodes();

    /** Lists the nodes, including those that were removed recently. */
    ManagerResponse<List<NodeInfo>> listNodesIncludingRemoved();

    ManagerResponse<NodeInfo> getNode(String node);

    /** Returns a node, even if it was removed recently. */
    ManagerResponse<NodeInfo> getNodeIncludingRemoved(String node);

    /** Makes a node ping a peer through their tunnel, which wakes an idle pair. Takes up to 10 s. */
    ManagerResponse<ProbeResponse> probe(String node, String peer);

    /** Lists a node's tunnels that are not idle, with the path of each. */
    ManagerResponse<List<TunnelInfo>> listTunnels(String node);

    /** Approves a pending node, or the name that a node chose for itself. */
    ManagerResponse<NodeInfo> approveNode(String node);

    /** Quarantines a node for the given duration. With a null duration, the node stays quarantined until released. */
    ManagerResponse<NodeInfo> quarantineNode(String node, String reason, @Nullable Duration duration);

    /** Releases a node from quarantine. */
    ManagerResponse<NodeInfo> releaseNode(String node);

    /** Starts a rotation of a node's WireGuard keys. */
    ManagerResponse<NodeInfo> rotateNodeKeys(String node);

    /** Authorizes the renewal of a node's expired certificate. Needed once automatic renewal is refused. */
    ManagerResponse<NodeInfo> renewNode(String node);

    ManagerResponse<NodeInfo> renameNode(String node, NodeName name);

    /**
     * Gives a peer or device another owner, and restarts its sign-in. Admins only.
     *
     * @param owner the ID or approved name of a user; null for no owner
     */
    ManagerResponse<NodeInfo> setNodeOwner(String node, @Nullable String owner);

    /**
     * Extends or ends the sign-in of a user's node.
     *
     * @param ttl the lifetime from now on in whole seconds, from zero to {@code signIn.nodes.expiry}
     */
    ManagerResponse<NodeInfo> setNodeExpiry(String node, Duration ttl);

    /** Replaces all tags of a node. A temporary tag that stays keeps its expiry. */
    default ManagerResponse<NodeInfo> setTags(String node, Set<String> tags) {
        return setTags(node, tags, null);
    }

    /**
     * Replaces all tags of a node, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link NodeInfo#etag}; null for any. A mismatch is rejected with
     *     {@code precondition-failed}
     */
    ManagerResponse<NodeInfo> setTags(String node, Set<String> tags, @Nullable String ifMatch);

    /** Gives a node a tag for a limited time, in whole seconds, or replaces the expiry of such a tag. */
    ManagerResponse<NodeInfo> grantTag(String node, String tag, Duration duration, String reason);

    /** Sets whether a node is a hub, which forwards traffic between nodes that have no tunnel to each other. */
    ManagerResponse<NodeInfo> setHub(String node, boolean hub);

    /** Replaces a node's approved routes. With {@code sameSite}, it is a standby for other routers of the subnets. */
    default ManagerResponse<NodeInfo> approveRoutes(String node, List<Prefix> routes, boolean sameSite) {
        return approveRoutes(node, routes, sameSite, null);
    }

    /**
     * Sets the approved routes of a node, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link NodeInfo#etag}; null for any. A mismatch is rejected with
     *     {@code precondition-failed}
     */
    ManagerResponse<NodeInfo> approveRoutes(
            String node, List<Prefix> routes, boolean sameSite, @Nullable String ifMatch);

    /** Permanently removes a node. Also revokes its join token, unless it is a device or {@code keepToken} is set. */
    ManagerResponse<?> removeNode(String node, @Nullable String reason, boolean keepToken);

    /** Makes a device expire after the given time from now, in whole seconds, or never if that is null. */
    ManagerResponse<NodeInfo> renewDevice(String device, @Nullable Duration ttl);

    /** Lists the devices (WireGuard clients without an agent), ordered by ID. */
    ManagerResponse<List<NodeInfo>> listDevices();

    /** Adds a device (a WireGuard client without an agent). Its configuration is returned only once. */
    ManagerResponse<AddDeviceResponse> addDevice(AddDeviceRequest request);

    /** Lists the users, including removed ones, ordered by ID. */
    ManagerResponse<List<UserInfo>> listUsers();

    /**
     * Ends all access that a user owns or has created, and blocks further sign-ins. Admins only.
     *
     * @param keepInfrastructure whether to keep the user's join rules, and the nodes that the user has admitted but
     *     does not own. Otherwise those nodes are quarantined, unless they are managers
     */
    ManagerResponse<UserInfo> removeUser(String user, boolean keepInfrastructure);

    /** Lets a removed user sign in again. Nothing that was removed comes back. Admins only. */
    ManagerResponse<UserInfo> restoreUser(String user);

    /** Ends all access of a user until {@link #resumeUser}, and deletes nothing. Admins only. */
    ManagerResponse<UserInfo> suspendUser(String user, String reason);

    /** Ends the suspension of a user. Admins only. */
    ManagerResponse<UserInfo> resumeUser(String user);

    /**
     * Moves a user to another account at an identity provider; see {@link io.wgfabric.core.UserDirectory#link}. Admins
     * only.
     */
    ManagerResponse<UserInfo> linkUser(String user, String issuer, String subject);

    /** Changes and approves the name by which the access policy selects a user. Admins only. */
    ManagerResponse<UserInfo> renameUser(String user, String name);

    /** Replaces the groups of a user who does not come from the identity provider. */
    ManagerResponse<UserInfo> setUserGroups(String user, Set<String> groups);

    /** Creates a join token. The token itself is returned only once. */
    ManagerResponse<CreateTokenResponse> createToken(CreateTokenRequest request);

    /** Lists the join tokens, ordered by ID, without their secrets. */
    ManagerResponse<List<TokenInfo>> listTokens();

    /** Returns a join token and the nodes that joined with it. */
    ManagerResponse<TokenDetails> getToken(String id);

    /** Revokes a join token. With {@code cascade}, also quarantines the nodes that joined with it. */
    ManagerResponse<TokenInfo> revokeToken(String id, boolean cascade);

    /** Returns the access policy, if any. The response also lists the nodes that do not enforce it. */
    ManagerResponse<PolicyResponse> getPolicy();

    /** Sets the access policy. The test cases that the policy contains must pass. Admins only. */
    ManagerResponse<PolicyImpact> setPolicy(AccessPolicy policy);

    /** Sets the access policy. With {@code mergeTenants}, it may connect tenants. Admins only. */
    default ManagerResponse<PolicyImpact> setPolicy(AccessPolicy policy, boolean mergeTenants) {
        return setPolicy(policy, mergeTenants, null);
    }

    /**
     * Replaces the policy, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link PolicyResponse#etag}; null for any. A mismatch is rejected with
     *     {@code precondition-failed}
     */
    ManagerResponse<PolicyImpact> setPolicy(AccessPolicy policy, boolean mergeTenants, @Nullable String ifMatch);

    /** Removes the access policy. All traffic between nodes is then allowed. Admins only. */
    ManagerResponse<PolicyImpact> removePolicy();

    /** Removes the access policy. A cluster with tenants requires {@code mergeTenants}. Admins only. */
    default ManagerResponse<PolicyImpact> removePolicy(boolean mergeTenants) {
        return removePolicy(mergeTenants, null);
    }

    /**
     * Removes the policy, unless another caller has made a change in the meantime.
     *
     * @param ifMatch the expected {@link PolicyResponse#etag}; null for any. A mismatch is rejected with
     *     {@code precondition-failed}
     */
    ManagerResponse<PolicyImpact> removePolicy(boolean mergeTenants, @Nullable String ifMatch);

    /** A dry run of {@link #setPolicy(AccessPolicy)}. It returns failed tests, and throws any other rejection. */
    default ManagerResponse<PolicyImpact> testPolicy(AccessPolicy policy) {
        return testPolicy(policy, false, null);
    }

    /** A dry run of {@link #setPolicy(AccessPolicy, boolean, String)}, with the same parameters. */
    ManagerResponse<PolicyImpact> testPolicy(AccessPolicy policy, boolean mergeTenants, @Nullable String ifMatch);

    /** Explains whether a connection between nodes or addresses is allowed on a port such as {@code tcp/5432}. */
    ManagerResponse<PolicyExplanation> explainPolicy(String from, String to, String port);

    /** Lists the recent versions of the access policy, with the active one last. */
    ManagerResponse<List<PolicyVersionInfo>> listPolicyVersions();

    /** Returns the DNS domain, names and upstreams. */
    ManagerResponse<DnsResponse> getDns();

    /** Adds a custom DNS record. */
    ManagerResponse<DnsResponse> addDnsRecord(DnsRecord record);

    /** Removes all DNS records with a name. */
    ManagerResponse<DnsResponse> removeDnsRecords(String name);

    /** Sets the cluster's DNS domain. Admins only. */
    ManagerResponse<DnsResponse> setDnsDomain(String domain);

    /** Sets the DNS servers of a private domain. An empty list removes the upstream. Admins only. */
    ManagerResponse<DnsResponse> setDnsUpstream(DnsUpstream upstream);

    /** Lists the services with their current replicas, ordered by name. */
    ManagerResponse<List<ServiceInfo>> listServices();

    /** Creates a service for the nodes with a tag, or changes its tag. */
    ManagerResponse<ServiceInfo> setService(String name, String tag);

    /** Removes a service. */
    ManagerResponse<?> removeService(String name);

    /** Lists the address pools in allocation order. */
    ManagerResponse<List<PoolUsage>> listPools();

    /** Adds an address pool. Admins only. */
    ManagerResponse<PoolUsage> addPool(Prefix pool);

    /** Removes an address pool in which no address is leased or reserved. Admins and managers only. */
    ManagerResponse<JsonNode> removePool(Prefix pool);

    /**
     * Lists the overlay IP addresses that are not free for allocation. These are leased, reserved, or released too
     * recently to be reused. They are in ascending order.
     */
    ManagerResponse<List<AddressAllocationInfo>> listAddresses();

    /** Reserves an address for a node name. */
    ManagerResponse<AddressAllocationInfo> reserveAddress(Address address, NodeName name);

    /**
     * Makes an address available for allocation again. The address must be reserved, or recently released and not yet
     * reusable.
     */
    ManagerResponse<AddressAllocationInfo> releaseAddress(Address address);

    /**
     * Returns one page of the audit log.
     *
     * @param nodeLog whether to read the separate log of changes that nodes made themselves
     * @param after the entry number after which to start; null for the latest entries
     * @param limit the maximum number of entries, from 1 to 1000
     */
    ManagerResponse<AuditPage> readAuditLog(boolean nodeLog, @Nullable Long after, int limit);

    /**
     * Returns one page of the audit log entries that match a query, newest first.
     *
     * @param before the {@code next} value of the previous page; null for the first page
     * @param limit the maximum number of entries, from 1 to 1000
     */
    ManagerResponse<AuditPage.AuditSearchResponse> searchAuditLog(
            AuditLog.Query query, @Nullable Long before, int limit);

    /** Searches the flow logs of the manager that responds. Every manager has the whole history. */
    ManagerResponse<FlowResult> queryFlows(FlowQuery query);

    /** Downloads an encrypted backup of the latest cluster state. The caller must close the stream. Admins only. */
    InputStream openBackup();

    /**
     * Calls any operation of the REST API that responds with JSON, with the same failover and retries as the others.
     *
     * @param path the path and the percent-encoded query, such as {@code /v1/mesh}
     * @param body a record, map or {@code JsonNode} to send as JSON; null for none
     * @param type the type of the response: {@code JsonNode}, or a record with the fields that you need
     */
    <T> ManagerResponse<T> call(String method, String path, @Nullable Object body, Class<T> type);
}

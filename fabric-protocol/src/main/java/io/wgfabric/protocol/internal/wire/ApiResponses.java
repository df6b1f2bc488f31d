package io.wgfabric.protocol.internal.wire;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TextOf;
import io.wgfabric.api.net.DnsName;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.node.Topology;
import io.wgfabric.api.node.TunnelPath;
import io.wgfabric.api.node.TunnelStatus;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.security.Operator;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Small response bodies of the manager REST API. Larger ones are top-level records. */
public final class ApiResponses {
    private ApiResponses() {}

    /**
     * The cluster's DNS domain, records and upstream servers.
     *
     * @param domain the suffix of every name, such as {@code fabric.internal}
     * @param names the records of the active nodes, followed by the custom records
     * @param upstreams the private domains whose queries are forwarded to other servers
     * @param stale true if no quorum confirmed the read; otherwise absent
     */
    public record DnsResponse(
            String domain,
            List<DnsNameInfo> names,
            List<DnsSettings.Upstream> upstreams,
            @Nullable Boolean stale) {}

    /**
     * A record in the cluster's DNS domain.
     *
     * @param name the record's name, without the domain
     * @param type the record type, which follows from the target
     * @param target an IP address, a node name, {@code PRIORITY WEIGHT PORT HOST}, or double-quoted strings
     * @param node true for a node's own name, and false for a custom record
     */
    public record DnsNameInfo(
            DnsName name, @TextOf(DnsRecord.Type.class) String type, String target, boolean node) {}

    /**
     * The cluster-wide settings for tunnels between nodes.
     *
     * @param topology which nodes have direct tunnels to each other
     * @param rotateEverySeconds the age at which keys are rotated automatically; absent if disabled
     * @param hubs the names of the hubs
     * @param presharedKeys whether tunnels use PSKs
     * @param toBeRotated the number of active nodes whose keys predate the last change of the PSK setting
     */
    public record MeshResponse(
            @TextOf(Topology.class) String topology,
            @Nullable Long rotateEverySeconds,
            List<NodeName> hubs,
            boolean presharedKeys,
            long toBeRotated) {}

    /**
     * The status of a tunnel between a pair of nodes. One of the two nodes reports it.
     *
     * @param node the ID of the peer at the other end
     * @param name the name of the peer at the other end
     * @param path how packets reach the peer
     * @param via the relay or hub; absent for other paths
     * @param handshakeSeconds the age of the latest handshake; absent unless the path is direct
     * @param transport the protocol between the reporting node and the relay; absent unless relayed
     */
    public record PairInfo(
            NodeId node,
            NodeName name,
            @TextOf(TunnelPath.class) String path,
            @Nullable NodeName via,
            @Nullable Long handshakeSeconds,
            @Nullable @TextOf(TunnelStatus.Transport.class) String transport) {}

    /**
     * One node's status reports on its tunnels that are not idle, in compact form.
     *
     * @param node the ID of the reporting node
     * @param pairs one report for each peer
     */
    public record NodeTunnelReports(NodeId node, List<TunnelStatus> pairs) {}

    /**
     * The active access policy and the state of its enforcement.
     *
     * @param version the number of the active version; absent if no policy was ever set
     * @param since when this version was set
     * @param by the name of the caller that set this version
     * @param policy the active policy; absent if there is none and all traffic is allowed
     * @param unfiltered the nodes that do not fully enforce the policy
     * @param stale true if no quorum confirmed the read; otherwise absent
     */
    public record PolicyResponse(
            @Nullable Integer version,
            @Nullable Instant since,
            @Nullable String by,
            @Nullable AccessPolicy policy,
            List<UnfilteredNode> unfiltered,
            @Nullable Boolean stale) {}

    /**
     * A node that does not enforce the access policy, and the reason.
     *
     * @param name the name of the affected node
     * @param why the human-readable reason that it has no packet filter
     */
    public record UnfilteredNode(NodeName name, String why) {}

    /**
     * One version of the access policy.
     *
     * @param version the version number, which increases with each change
     * @param since when this version was set
     * @param by the name of the caller that set this version
     * @param rules the number of rules; absent if all traffic was allowed
     * @param policy the content of this version; absent if all traffic was allowed
     */
    public record PolicyVersionInfo(
            int version,
            Instant since,
            String by,
            @Nullable Integer rules,
            @Nullable AccessPolicy policy) {}

    /**
     * The history of the access policy.
     *
     * @param versions the most recent versions, oldest first
     */
    public record PolicyVersionsResponse(List<PolicyVersionInfo> versions) {}

    /**
     * The predicted effect of a proposed access policy on the connectivity between nodes.
     *
     * @param rules the number of rules in the policy
     * @param tests the number of tests in the policy
     * @param failures the policy tests that fail; any failure causes the policy to be rejected
     * @param pairs the number of ordered node pairs
     * @param closed the number of pairs that would lose some access; absent if there are too many to compare
     * @param opened the number of pairs that would gain some access
     */
    public record PolicyImpact(
            int rules,
            int tests,
            List<String> failures,
            @Nullable Long pairs,
            @Nullable Long closed,
            @Nullable Long opened) {}

    /**
     * The verdict on one connection, with its reason.
     *
     * @param open whether the connection is allowed
     * @param why the human-readable reason for the verdict
     * @param rule the 1-based index of the rule that allows the traffic; absent if none does or there is no policy
     */
    public record PolicyExplanation(
            boolean open, String why, @Nullable Integer rule) {}

    /**
     * The authenticated caller and their session.
     *
     * @param operator the ID of the caller's credential; absent for an OpenID Connect user
     * @param name the caller's display name
     * @param access the caller's current role
     * @param ends when the session expires unless it is used again; absent if the caller presented a credential
     */
    public record SessionInfo(
            @Nullable OperatorId operator,
            String name,
            @TextOf(Operator.AccessLevel.class) String access,
            @Nullable Instant ends) {}

    /**
     * The caller's sign-in status and the means of signing in.
     *
     * @param session the current session; absent if the caller is not signed in
     * @param provider the settings for single sign-on; absent if the cluster has no identity provider
     * @param authorization the provider's authorization URL for the browser; absent unless requested
     */
    public record SignInOptions(
            @Nullable SessionInfo session,
            @Nullable IdentityProviderInfo provider,
            @Nullable String authorization) {}

    /**
     * The public settings of the identity provider.
     *
     * @param issuer the provider's issuer URL
     * @param client the cluster's client ID at the provider
     * @param scopes the scopes to request when signing in
     * @param recheckSeconds how often an account is revalidated with the provider
     * @param loginCommand the command for signing in from a terminal
     */
    public record IdentityProviderInfo(
            String issuer, String client, List<String> scopes, long recheckSeconds, String loginCommand) {}

    /**
     * The cluster's identity provider settings.
     *
     * @param provider the settings without the client secret; absent if none is configured
     * @param changed whether the request would change the settings or the client secret; present only in a dry run
     */
    public record IdentityProviderResponse(
            ApiRequests.@Nullable IdentityProviderSettings provider,
            @Nullable Boolean changed) {}

    /**
     * A single-use link for signing in to one manager's web UI.
     *
     * @param link the URL to open in a browser, which contains a secret
     * @param expires when the link stops working
     */
    public record SignInLink(String link, Instant expires) {
        @Override
        public String toString() {
            return "SignInLink";
        }
    }

    /**
     * One page of the audit log.
     *
     * @param items the entries, oldest first
     * @param next the {@code ?after=} value for the next page
     * @param first the number of the oldest retained entry
     * @param before the hash of the entry that precedes the first item, which that item's hash covers
     * @param revision the state revision that was read
     * @param stale true if no quorum confirmed the read; otherwise absent
     */
    public record AuditPage(
            List<AuditEntryInfo> items,
            long next,
            long first,
            Bytes before,
            Revision revision,
            @Nullable Boolean stale) {}

    /**
     * The result of a successful health check.
     *
     * @param status always {@code ok}; a failed check has the HTTP status 503
     */
    public record HealthResponse(String status) {}

    /**
     * The result of rotating the key that encrypts cluster secrets.
     *
     * @param generation the generation of the new key
     * @param managers the managers that have received the new key
     */
    public record SealingKeyRotationResponse(int generation, List<NodeId> managers) {}

    /**
     * The result of resetting the clock that all managers share.
     *
     * @param before the cluster's recorded time before the correction
     * @param now the cluster's recorded time after the correction
     * @param letIn the nodes whose quarantine had expired because of the incorrect time
     */
    public record SetTimeResponse(Instant before, Instant now, List<NodeName> letIn) {}
}

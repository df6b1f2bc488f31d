package io.wgfabric.core.wire;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.api.node.TunnelStatus;
import io.wgfabric.api.policy.AccessPolicy;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Small response bodies of the manager REST API. Larger ones are top-level records. */
public final class ApiResponses {
    private ApiResponses() {}

    /** The response to {@code GET /v1/dns}. */
    public record DnsResponse(
            String domain,
            List<DnsNameInfo> names,
            List<DnsSettings.Upstream> upstreams,
            @Nullable Boolean stale) {}

    /** A DNS name in the cluster's domain. {@code node} is true for a node's own name and false for a custom record. */
    public record DnsNameInfo(NodeName name, String type, String target, boolean node) {}

    /**
     * The response to {@code GET /v1/mesh}.
     *
     * @param topology {@code mesh} or {@code hub}
     * @param rotateEverySeconds the age at which keys are rotated automatically; absent if disabled
     * @param hubs the names of the hubs
     * @param presharedKeys whether tunnels use PSKs
     * @param toBeRotated the number of active nodes whose keys predate the last change of the PSK setting
     */
    public record MeshResponse(
            String topology,
            @Nullable Long rotateEverySeconds,
            List<NodeName> hubs,
            boolean presharedKeys,
            long toBeRotated) {}

    /**
     * The status of a tunnel between a pair of nodes. One of the two nodes reports it.
     *
     * @param node the peer
     * @param path {@code direct}, {@code relayed}, {@code hub} or {@code unreachable}
     * @param via the relay or hub; absent for other paths
     * @param handshakeSeconds the age of the latest handshake; absent unless the path is direct
     * @param transport {@code udp} or {@code tls}, between the reporting node and the relay; absent unless relayed
     */
    public record PairInfo(
            NodeId node,
            NodeName name,
            String path,
            @Nullable NodeName via,
            @Nullable Long handshakeSeconds,
            @Nullable String transport) {}

    /** One node's status reports on its tunnels that are not idle, in compact form. */
    public record NodeTunnelReports(NodeId node, List<TunnelStatus> pairs) {}

    /**
     * The response to {@code GET /v1/policy}.
     *
     * @param version absent if no policy was ever set
     * @param policy absent if there is no policy and all traffic is allowed
     * @param unfiltered the nodes that do not fully enforce the policy
     */
    public record PolicyResponse(
            @Nullable Integer version,
            @Nullable Instant since,
            @Nullable String by,
            @Nullable AccessPolicy policy,
            List<UnfilteredNode> unfiltered,
            @Nullable Boolean stale) {}

    /** A node that does not enforce the access policy, and the reason. */
    public record UnfilteredNode(NodeName name, String why) {}

    /** One version of the access policy. The rule count and policy are absent if all traffic was allowed. */
    public record PolicyVersionInfo(
            int version,
            Instant since,
            String by,
            @Nullable Integer rules,
            @Nullable AccessPolicy policy) {}

    /** The response to {@code GET /v1/policy/versions}: the most recent versions, oldest first. */
    public record PolicyVersionsResponse(List<PolicyVersionInfo> versions) {}

    /**
     * The predicted effect of a proposed access policy on the connectivity between nodes.
     *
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
     * The response to {@code GET /v1/policy/explain}.
     *
     * @param rule the 1-based index of the rule that allows the traffic; absent if none does or there is no policy
     */
    public record PolicyExplanation(
            boolean open, String why, @Nullable Integer rule) {}

    /**
     * The authenticated caller and their session.
     *
     * @param operator absent for an OpenID Connect user
     * @param ends when the session expires unless it is used again; absent if the caller presented a credential
     */
    public record SessionInfo(
            @Nullable OperatorId operator,
            String name,
            String access,
            @Nullable Instant ends) {}

    /**
     * The response to {@code GET /v1/sign-in}.
     *
     * @param session absent if the caller is not signed in
     * @param provider absent if the cluster has no identity provider
     * @param authorization the provider's authorization URL for the browser; absent unless requested
     */
    public record SignInOptions(
            @Nullable SessionInfo session,
            @Nullable IdentityProviderInfo provider,
            @Nullable String authorization) {}

    /** The public settings of the identity provider. Includes the command for signing in from a terminal. */
    public record IdentityProviderInfo(
            String issuer, String client, List<String> scopes, long recheckSeconds, String loginCommand) {}

    /** The response with the cluster's identity provider settings. They are absent if none is configured. */
    public record IdentityProviderResponse(ApiRequests.@Nullable IdentityProviderSettings provider) {}

    /** A single-use link for signing in to one manager's web UI. */
    public record SignInLink(String link, Instant expires) {
        @Override
        public String toString() {
            return "SignInLink";
        }
    }

    /**
     * One page of the audit log.
     *
     * @param next the {@code ?after=} value for the next page
     * @param first the number of the oldest retained entry
     * @param before the hash of the entry that precedes the first item, which that item's hash covers
     */
    public record AuditPage(
            List<AuditEntry> items,
            long next,
            long first,
            Bytes before,
            Revision revision,
            @Nullable Boolean stale) {}

    public record HealthResponse(String status) {}

    /**
     * The result of rotating the key that encrypts cluster secrets. It gives the new key's version and the managers
     * that have received it.
     */
    public record SealingKeyRotationResponse(int generation, List<NodeId> managers) {}

    /**
     * The API response to resetting the clock that all managers share.
     *
     * @param letIn the nodes whose quarantine had expired because of the incorrect time
     */
    public record SetTimeResponse(Instant before, Instant now, List<NodeName> letIn) {}
}

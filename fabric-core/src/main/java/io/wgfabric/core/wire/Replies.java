package io.wgfabric.core.wire;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.DnsSettings;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.OperatorId;
import io.wgfabric.api.Revision;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The short answers of managers to operators; the long ones have files of their own. */
public final class Replies {
    private Replies() {}

    /**
     * The answer to {@code GET /v1/dns}.
     *
     * @param domain the domain that follows each name
     */
    public record DnsAnswer(
            String domain,
            List<NameRow> names,
            List<DnsSettings.Upstream> upstreams,
            @Nullable Boolean stale) {}

    /** @param node whether the name is a node's own */
    public record NameRow(NodeName name, String type, String target, boolean node) {}

    /**
     * The answer to {@code GET /v1/mesh}.
     *
     * @param topology {@code mesh} or {@code hub}
     * @param rotateEverySeconds the age at which keys are rotated by themselves; absent for never
     * @param hubs the names of the nodes that forward between others
     * @param presharedKeys whether pairs get pre-shared keys
     * @param toBeRotated how many active nodes still have keys from before pre-shared keys were switched on or off
     */
    public record Mesh(
            String topology,
            @Nullable Long rotateEverySeconds,
            List<NodeName> hubs,
            boolean presharedKeys,
            long toBeRotated) {}

    /**
     * A pair as one of its ends tells of it.
     *
     * @param node the other end
     * @param path {@code direct} or {@code relayed}
     * @param via the node that forwards between the two; absent if they are direct
     * @param handshakeSeconds how long ago the newest handshake of the two was; absent if there was none, and for
     *     relayed pairs
     */
    public record PairRow(
            NodeId node,
            NodeName name,
            String path,
            @Nullable NodeName via,
            @Nullable Long handshakeSeconds) {}

    /** All pairs of a node, in a short form. */
    public record NodePairs(NodeId node, List<PairReport> pairs) {}

    /**
     * The answer to {@code GET /v1/policy}.
     *
     * @param version absent if there never was a policy
     * @param policy absent for none: every node reaches every other
     * @param unfiltered the nodes that let in more than it says
     */
    public record PolicyAnswer(
            @Nullable Integer version,
            @Nullable Instant since,
            @Nullable String by,
            @Nullable AccessPolicy policy,
            List<Unfiltered> unfiltered,
            @Nullable Boolean stale) {}

    /** @param why why the node does not keep to the policy */
    public record Unfiltered(NodeName name, String why) {}

    /** @param rules the number of rules; absent if there was no policy, and every node reached every other */
    public record VersionRow(
            int version,
            Instant since,
            String by,
            @Nullable Integer rules,
            @Nullable AccessPolicy policy) {}

    /** The answer to {@code GET /v1/policy/versions}: the newest versions, with the oldest of them first. */
    public record Versions(List<VersionRow> versions) {}

    /**
     * The effect that a policy would have.
     *
     * @param failures the tests that it does not pass; such a policy is refused
     * @param pairs the number of pairs of nodes, counted in each direction
     * @param closed the number of pairs for which it closes something that is open; absent if there are too many to
     *     compare
     * @param opened the number of pairs for which it opens something that is closed
     */
    public record PolicyEffect(
            int rules,
            int tests,
            List<String> failures,
            @Nullable Long pairs,
            @Nullable Long closed,
            @Nullable Long opened) {}

    /**
     * The answer to {@code GET /v1/policy/explain}.
     *
     * @param rule the rule that opens it, counted from 1; absent if none does, or there is no policy
     */
    public record Explanation(
            boolean open, String why, @Nullable Integer rule) {}

    /**
     * The operator who asks, and his session.
     *
     * @param operator absent for a person of the identity provider
     * @param ends when the session ends if it is not used again; absent if he shows a credential
     */
    public record Session(
            @Nullable OperatorId operator,
            String name,
            String access,
            @Nullable Instant ends) {}

    /**
     * The answer to {@code GET /v1/sign-in}.
     *
     * @param session absent if the caller is not signed in
     * @param provider absent if the cluster has no identity provider
     * @param authorization the provider's page, to which a browser goes next; absent unless it was asked for
     */
    public record SignInOffer(
            @Nullable Session session,
            @Nullable ProviderOffer provider,
            @Nullable String authorization) {}

    /**
     * The part of an identity provider's settings that anybody may know.
     *
     * @param loginCommand the command with which a person signs in at a terminal
     */
    public record ProviderOffer(
            String issuer, String client, List<String> scopes, long recheckSeconds, String loginCommand) {}

    /** @param provider absent if the cluster has none */
    public record ProviderAnswer(Bodies.@Nullable ProviderSettings provider) {}

    /** A link that signs its first user in at the web page of one manager. */
    public record SignInLink(String link, Instant expires) {
        @Override
        public String toString() {
            return "SignInLink";
        }
    }

    /**
     * @param next the value of {@code ?after=} that gets what follows
     * @param first the number of the oldest entry that can be had: those before it were dropped
     * @param before the hash of the entry before the first of the items, which its own hash covers
     */
    public record AuditPage(
            List<AuditEntry> items,
            long next,
            long first,
            Bytes before,
            Revision revision,
            @Nullable Boolean stale) {}

    public record Health(String status) {}

    /** @param managers the managers that have the new key */
    public record Rotated(int generation, List<NodeId> managers) {}

    /** @param letIn the nodes whose quarantines had ended by the wrong time */
    public record TimeChanged(Instant before, Instant now, List<NodeName> letIn) {}
}

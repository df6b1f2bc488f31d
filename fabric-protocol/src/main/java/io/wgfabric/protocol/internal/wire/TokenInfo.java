package io.wgfabric.protocol.internal.wire;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.wgfabric.api.FabricStateView;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TextOf;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.security.Token;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A join token as shown to operators, without its secret.
 *
 * @param id the token's public ID, which cannot be used to join
 * @param role the role of the nodes that join
 * @param state whether the token can be used now
 * @param created when the token was issued
 * @param notBefore when the token becomes valid
 * @param expires when the token stops being valid
 * @param uses the maximum number of joins; 0 for unlimited
 * @param used the number of joins so far
 * @param tags the tags that each joining node gets
 * @param address the fixed overlay address of the joining node; absent if it is allocated from the pools
 * @param ephemeral whether joining nodes are removed automatically after they go offline
 * @param revoked when the token was revoked; absent if it was not
 * @param nodes the current members that joined with the token
 * @param needsApproval whether joining nodes await an operator's approval
 * @param graceSeconds how long ephemeral nodes may be offline before they are removed; absent for the default
 * @param name the name that the token assigns; absent if nodes choose their own
 */
public record TokenInfo(
        TokenId id,
        @TextOf(NodeRole.class) String role,
        @TextOf(Token.State.class) String state,
        Instant created,
        Instant notBefore,
        Instant expires,
        int uses,
        int used,
        SortedSet<String> tags,
        @Nullable Address address,
        boolean ephemeral,
        @Nullable Instant revoked,
        SortedSet<NodeId> nodes,
        boolean needsApproval,
        @Nullable Long graceSeconds,
        @Nullable NodeName name) {

    public static TokenInfo of(Token token, Instant now) {
        return new TokenInfo(
                token.id(),
                token.role().text(),
                token.stateAt(now).text(),
                token.created(),
                token.notBefore(),
                token.expires(),
                token.uses(),
                token.used(),
                token.tags(),
                token.address(),
                token.ephemeral(),
                token.revoked(),
                token.nodes(),
                token.needsApproval(),
                token.grace() == null ? null : token.grace().toSeconds(),
                token.name());
    }

    /**
     * A node that joined with a token.
     *
     * @param id the node's permanent ID
     * @param name the node's latest name
     * @param joined when the node joined the cluster
     * @param removed when the node was removed; null while it is still a member
     */
    public record JoinedNode(
            NodeId id,
            NodeName name,
            Instant joined,
            @Nullable Instant removed) {}

    /** Returns this token's details, including the nodes that joined with it. They are in join order. */
    public TokenDetails withJoinedNodes(FabricStateView view, @Nullable Boolean stale) {
        Stream<JoinedNode> current =
                nodes.stream().flatMap(node -> view.node(node).stream()).map(node -> joinedNode(node, null));
        Stream<JoinedNode> removed = view.removedNodes().stream()
                .filter(tombstone -> id.equals(tombstone.node().token()))
                .map(tombstone -> joinedNode(tombstone.node(), tombstone.removed()));
        List<JoinedNode> joinedNodes = Stream.concat(current, removed)
                .sorted(Comparator.comparing(JoinedNode::joined).thenComparing(JoinedNode::id))
                .toList();
        return new TokenDetails(this, joinedNodes, stale);
    }

    private static JoinedNode joinedNode(Node node, @Nullable Instant removed) {
        return new JoinedNode(node.id(), node.name(), node.joined(), removed);
    }

    /**
     * A join token without its secret, and the nodes that joined with it.
     *
     * @param lineage all nodes that joined with it, including removed ones that still have a tombstone
     * @param stale true if no quorum confirmed the read; otherwise absent
     */
    public record TokenDetails(
            @JsonUnwrapped TokenInfo row,
            List<JoinedNode> lineage,
            @Nullable Boolean stale) {}

    /**
     * A newly created join token. The token's secret appears nowhere else.
     *
     * @param token the secret token string
     * @param joinCommand the command to run on the joining host, or the link to open on a device
     * @param qr the link for a device as an SVG QR code; absent for other roles
     */
    public record CreateTokenResponse(
            @JsonUnwrapped TokenInfo row,
            String token,
            String joinCommand,
            @Nullable String qr) {
        public static CreateTokenResponse of(TokenInfo row, String text) {
            return new CreateTokenResponse(row, text, TokenInfo.joinCommand(NodeRole.parse(row.role()), text), null);
        }

        @Override
        public String toString() {
            return "CreateTokenResponse[" + row.id() + "]";
        }
    }

    /** Returns the command line to run on the joining host. */
    public static String joinCommand(NodeRole role, String token) {
        return "fabric " + (role == NodeRole.MGMT ? "server" : "peer") + " join --token " + token;
    }
}

package io.wgfabric.core.wire;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.wgfabric.api.Address;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Role;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A join token as operators see it; nothing in it admits anybody.
 *
 * @param state the {@link Token.State} in lower case with dashes
 * @param uses how many joins it admits; 0 for any number
 * @param nodes the members that joined with it
 */
public record TokenRow(
        TokenId id,
        String role,
        String state,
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
        @Nullable Long graceSeconds) {

    public static TokenRow of(Token token, Instant now) {
        return new TokenRow(
                token.id(),
                token.role().text(),
                token.stateAt(now).name().toLowerCase(Locale.ROOT).replace('_', '-'),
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
                token.grace() == null ? null : token.grace().toSeconds());
    }

    /**
     * A node that joined with the token.
     *
     * @param removed when it was removed; absent for a member
     */
    public record Descendant(
            NodeId id,
            NodeName name,
            Instant joined,
            @Nullable Instant removed) {}

    /** Returns the row with the nodes of its lineage, in the order in which they joined. */
    public TokenLineage withLineage(FabricView view, @Nullable Boolean stale) {
        List<Descendant> all = Stream.concat(
                        nodes.stream()
                                .flatMap(node -> view.node(node).stream())
                                .map(node -> new Descendant(node.id(), node.name(), node.joined(), null)),
                        view.removedNodes().stream()
                                .filter(gone -> id.equals(gone.node().token()))
                                .map(gone -> new Descendant(
                                        gone.id(),
                                        gone.node().name(),
                                        gone.node().joined(),
                                        gone.removed())))
                .sorted(Comparator.comparing(Descendant::joined).thenComparing(Descendant::id))
                .toList();
        return new TokenLineage(this, all, stale);
    }

    /**
     * A token that was asked for alone.
     *
     * @param lineage all nodes that joined with it, also removed ones that are still known
     * @param stale true if no majority confirmed it; absent otherwise
     */
    public record TokenLineage(
            @JsonUnwrapped TokenRow row,
            List<Descendant> lineage,
            @Nullable Boolean stale) {}

    /**
     * A new token. This answer is the only place where it can be read.
     *
     * @param token the text to hand out
     * @param joinCommand the command to run on the machine that shall join; for devices the link to open
     * @param qr that link as a QR code in SVG; absent for other roles
     */
    public record TokenCreated(
            @JsonUnwrapped TokenRow row,
            String token,
            String joinCommand,
            @Nullable String qr) {
        public static TokenCreated of(TokenRow row, String text) {
            return new TokenCreated(row, text, TokenRow.joinCommand(Role.parse(row.role()), text), null);
        }

        @Override
        public String toString() {
            return "TokenCreated[" + row.id() + "]";
        }
    }

    /** Returns the line that a user pastes on the machine that shall join. */
    public static String joinCommand(Role role, String token) {
        return "fabric " + (role == Role.MGMT ? "server" : "peer") + " join --token " + token;
    }
}

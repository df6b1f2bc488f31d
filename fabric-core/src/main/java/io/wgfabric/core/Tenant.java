package io.wgfabric.core;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.state.TenantRules;
import io.wgfabric.core.wire.NewToken;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A tenant is a group of peers that reach each other, and neither see nor reach those of another tenant. Its first token
 * turns the fabric to the topology of hubs, and adds a rule for it to the access policy; as with every policy, what no
 * rule opens is closed from then on. So a fabric has at most {@link Limits#MAX_POLICY_RULES} tenants. Thread-safe.
 */
public final class Tenant {
    private final Fabric fabric;
    private final TokenIssuer tokens;
    private final String tag;

    Tenant(Fabric fabric, TokenIssuer tokens, String name) {
        if (!name.matches("[A-Za-z0-9._-]{1,56}")) {
            throw new IllegalArgumentException("the name of a tenant is 1 to 56 characters of A-Z a-z 0-9 . _ -");
        }
        this.fabric = fabric;
        this.tokens = tokens;
        tag = TenantRules.PREFIX + name;
    }

    /** Returns the tag of its tokens and nodes, {@code tenant:NAME}; access rules of your own can name it. */
    public String tag() {
        return tag;
    }

    /**
     * Issues a token whose nodes belong to this tenant; otherwise like {@link TokenIssuer#issue}.
     *
     * @throws IllegalArgumentException if the token is not for peers, since all nodes know of managers and devices, or if
     *     it has the tag of a tenant
     */
    public CompletionStage<TokenIssuer.Issued> issue(Actor actor, RequestId request, NewToken wish) {
        if (!wish.role().equals(Role.PEER.text())
                || (wish.tags() != null
                        && wish.tags().stream().anyMatch(each -> each.startsWith(TenantRules.PREFIX)))) {
            throw new IllegalArgumentException(
                    "the token of a tenant is for peers, and gets that tenant's tag by itself");
        }
        return fabric.freshView()
                .thenCompose(view -> TenantRules.has(view.cluster().orElseThrow(), tag)
                        ? CompletableFuture.completedFuture(null)
                        : add(actor))
                .thenCompose(apart -> tokens.issue(actor, request, wish.withTag(tag)));
    }

    /** The command changes nothing when it is repeated, so any request id will do. */
    private CompletionStage<Void> add(Actor actor) {
        return fabric.submit(actor, new RequestId("tenant:" + UUID.randomUUID()), new InternalCommand.AddTenant(tag))
                .thenAccept(Outcome::orThrow);
    }

    /** Returns its nodes in the order of their ids, as this process knows them. */
    public List<Node> nodes() {
        return fabric.view().nodes().stream()
                .filter(node -> node.tags().contains(tag))
                .toList();
    }

    @Override
    public String toString() {
        return tag;
    }
}

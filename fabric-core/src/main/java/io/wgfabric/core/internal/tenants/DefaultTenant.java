package io.wgfabric.core.internal.tenants;

import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.Tenant;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.StateReplica;
import io.wgfabric.core.internal.replica.RequestExecutor;
import io.wgfabric.core.internal.tenants.TenantCommands.AddTenant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A tenant, implemented as a tag and an access rule. */
public final class DefaultTenant implements Tenant {
    private final StateReplica fabric;
    private final RequestExecutor requests;
    private final TokenIssuer tokens;
    private final String tag;

    public DefaultTenant(StateReplica fabric, RequestExecutor requests, TokenIssuer tokens, String name) {
        if (!name.matches("[A-Za-z0-9._-]{1,56}")) {
            throw new IllegalArgumentException("tenant name must be 1 to 56 characters of A-Z a-z 0-9 . _ -");
        }
        this.fabric = fabric;
        this.requests = requests;
        this.tokens = tokens;
        tag = TenantIsolationHandler.TAG_PREFIX + name;
    }

    @Override
    public String tag() {
        return tag;
    }

    @Override
    public CompletionStage<TokenIssuer.IssuedToken> issue(Actor actor, RequestId request, CreateTokenRequest spec) {
        Objects.requireNonNull(actor, "actor");
        Objects.requireNonNull(request, "request");
        List<String> tags = Objects.requireNonNullElse(spec.tags(), List.of());
        if (!spec.role().equals(NodeRole.PEER.text())) {
            throw new IllegalArgumentException("a tenant's join token can admit only peers; use the role 'peer'");
        }
        if (tags.stream().anyMatch(t -> t.startsWith(TenantIsolationHandler.TAG_PREFIX))) {
            throw new IllegalArgumentException("tags that start with '" + TenantIsolationHandler.TAG_PREFIX
                    + "' are set automatically; remove them from the join token request");
        }
        return requests.execute(() -> fabric.freshView()
                .thenCompose(
                        view -> TenantIsolationHandler.hasTenant(view.cluster().orElseThrow(), tag)
                                ? CompletableFuture.completedFuture(null)
                                : create(actor))
                .thenCompose(ignored -> tokens.issue(actor, request, spec.withTag(tag))));
    }

    /** Adds this group of peers to the cluster state. The command is idempotent, so a random request ID is safe. */
    private CompletionStage<Void> create(Actor actor) {
        return fabric.submit(actor, new RequestId("tenant:" + UUID.randomUUID()), new AddTenant(tag))
                .thenAccept(CommandOutcome::orThrow);
    }

    @Override
    public List<NodeSummary> nodes() {
        return fabric.view().nodes().stream()
                .filter(node -> node.tags().contains(tag))
                .map(Node::toSummary)
                .toList();
    }

    @Override
    public String toString() {
        return tag;
    }
}

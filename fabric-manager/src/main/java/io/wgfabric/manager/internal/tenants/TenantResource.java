package io.wgfabric.manager.internal.tenants;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.ApiParameter.path;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;
import static io.wgfabric.manager.internal.rest.routing.ProblemDetailsException.validated;

import io.wgfabric.api.internal.TenantName;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.tenants.TenantCommands.AddTenant;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.util.List;

/** REST endpoints for tenants. */
public final class TenantResource {
    private final AsyncRestResponder support;

    public TenantResource(AsyncRestResponder support) {
        this.support = support;
    }

    public List<ApiRoute> routes() {
        return List.of(route(PUT, "/v1/tenants/{tenant}", this::create, ADMIN)
                .named(ApiTag.POLICY, "createTenant")
                .describedAs("Creates a tenant, unless it exists. This adds a rule to the access policy.")
                .parameter(path("tenant", String.class, "Name of the tenant.")));
    }

    private void create(RestExchange exchange) {
        String tag = validated(() -> TenantName.toTag(exchange.pathParam("tenant")));
        support.respondNoContent(
                exchange, support.submit(exchange, new AddTenant(tag)).thenApply(CommandOutcome::orThrow));
    }
}

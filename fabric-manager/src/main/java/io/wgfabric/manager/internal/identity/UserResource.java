package io.wgfabric.manager.internal.identity;

import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.ADMIN;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.MANAGER;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.OPERATOR;
import static io.wgfabric.manager.internal.rest.routing.AccessRequirement.VIEWER;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.DELETE;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.GET;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.POST;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.PUT;
import static io.wgfabric.manager.internal.rest.routing.ApiRoute.route;

import io.wgfabric.api.identity.UserApi.UserDetails;
import io.wgfabric.api.identity.UserInfo;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.client.internal.identity.IdentityMessages.LinkUserRequest;
import io.wgfabric.client.internal.identity.IdentityMessages.RenameUserRequest;
import io.wgfabric.client.internal.identity.IdentityMessages.SetGroupsRequest;
import io.wgfabric.client.internal.identity.IdentityMessages.SuspendUserRequest;
import io.wgfabric.core.internal.identity.UserDirectory;
import io.wgfabric.manager.internal.rest.routing.ApiParameter;
import io.wgfabric.manager.internal.rest.routing.ApiRoute;
import io.wgfabric.manager.internal.rest.routing.ApiTag;
import io.wgfabric.manager.internal.rest.routing.AsyncRestResponder;
import io.wgfabric.manager.internal.rest.routing.RestExchange;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;

/** REST endpoints with which operators manage users. */
public final class UserResource {
    private static final ApiParameter USER = ApiParameter.path("user", String.class, "ID or name of the user.");
    private static final String KEEP = "keep-infrastructure";
    private static final String KEEP_DESCRIPTION =
            "Keep the user's join rules, and the nodes that the user has admitted but does not own.";

    private final UserDirectory users;
    private final AsyncRestResponder support;
    private final InstantSource clock;

    public UserResource(UserDirectory users, AsyncRestResponder support, InstantSource clock) {
        this.users = users;
        this.support = support;
        this.clock = clock;
    }

    public List<ApiRoute> routes() {
        return List.of(
                route(GET, "/v1/users", this::list, VIEWER, MANAGER)
                        .named(ApiTag.USERS, "listUsers")
                        .describedAs("Lists users, including removed ones, ordered by ID.")
                        .returnsPage(UserInfo.class),
                route(GET, "/v1/users/{user}", this::show, VIEWER, MANAGER)
                        .named(ApiTag.USERS, "getUser")
                        .describedAs("Returns all that a user owns or has created, and what a removal would do to it.")
                        .parameter(USER)
                        .query(KEEP, boolean.class, KEEP_DESCRIPTION)
                        .returns(UserDetails.class),
                route(DELETE, "/v1/users/{user}", this::remove, ADMIN)
                        .named(ApiTag.USERS, "removeUser")
                        .describedAs("Ends all access that a user owns or has created, and blocks further sign-ins.")
                        .parameter(USER)
                        .query(KEEP, boolean.class, KEEP_DESCRIPTION)
                        .returns(UserInfo.class),
                route(POST, "/v1/users/{user}/restore", this::restore, ADMIN)
                        .named(ApiTag.USERS, "restoreUser")
                        .describedAs("Lets a removed user sign in again. Nothing that was removed comes back.")
                        .parameter(USER)
                        .returns(UserInfo.class),
                route(POST, "/v1/users/{user}/suspend", this::suspend, ADMIN)
                        .named(ApiTag.USERS, "suspendUser")
                        .describedAs("Ends all access of a user until the user is resumed. Deletes nothing.")
                        .parameter(USER)
                        .accepts(SuspendUserRequest.class)
                        .returns(UserInfo.class),
                route(POST, "/v1/users/{user}/resume", this::resume, ADMIN)
                        .named(ApiTag.USERS, "resumeUser")
                        .describedAs("Ends the suspension of a user.")
                        .parameter(USER)
                        .returns(UserInfo.class),
                route(POST, "/v1/users/{user}/link", this::link, ADMIN)
                        .named(ApiTag.USERS, "linkUser")
                        .describedAs(
                                "Moves a user to another account at an identity provider, which changes the user's ID.")
                        .parameter(USER)
                        .accepts(LinkUserRequest.class)
                        .returns(UserInfo.class),
                route(PUT, "/v1/users/{user}/name", this::rename, ADMIN)
                        .named(ApiTag.USERS, "renameUser")
                        .describedAs("Changes and approves the name by which the access policy selects a user.")
                        .parameter(USER)
                        .accepts(RenameUserRequest.class)
                        .returns(UserInfo.class),
                route(PUT, "/v1/users/{user}/groups", this::setGroups, OPERATOR, MANAGER)
                        .named(ApiTag.USERS, "setUserGroups")
                        .describedAs("Replaces the groups of a user who does not come from the identity provider.")
                        .parameter(USER)
                        .accepts(SetGroupsRequest.class)
                        .returns(UserInfo.class));
    }

    private void list(RestExchange exchange) {
        support.respondToRead(
                exchange,
                read -> exchange.page(
                        read, read.view().users().stream(), User::id, UserDirectory.describer(read.view())));
    }

    private void show(RestExchange exchange) {
        boolean keep = exchange.booleanParam(KEEP);
        support.respondToRead(exchange, read -> {
            User user = UserDirectory.find(read.view(), exchange.pathParam("user"));
            return new UserDetails(
                    UserDirectory.describer(read.view()).apply(user),
                    UserDirectory.inventoryOf(read.view(), user.id(), keep, clock.instant()));
        });
    }

    private void remove(RestExchange exchange) {
        support.respondAsync(
                exchange,
                users.remove(
                        exchange.actor(),
                        exchange.requestId(),
                        exchange.pathParam("user"),
                        exchange.booleanParam(KEEP)));
    }

    private void restore(RestExchange exchange) {
        support.respondAsync(
                exchange, users.restore(exchange.actor(), exchange.requestId(), exchange.pathParam("user")));
    }

    private void suspend(RestExchange exchange) {
        String reason = exchange.parseBody(SuspendUserRequest.class).reason();
        support.respondAsync(
                exchange, users.suspend(exchange.actor(), exchange.requestId(), exchange.pathParam("user"), reason));
    }

    private void resume(RestExchange exchange) {
        support.respondAsync(
                exchange, users.resume(exchange.actor(), exchange.requestId(), exchange.pathParam("user")));
    }

    private void link(RestExchange exchange) {
        var account = exchange.parseBody(LinkUserRequest.class);
        support.respondAsync(
                exchange,
                users.link(
                        exchange.actor(),
                        exchange.requestId(),
                        exchange.pathParam("user"),
                        account.issuer(),
                        account.subject()));
    }

    private void rename(RestExchange exchange) {
        String name = exchange.parseBody(RenameUserRequest.class).name();
        support.respondAsync(
                exchange, users.rename(exchange.actor(), exchange.requestId(), exchange.pathParam("user"), name));
    }

    private void setGroups(RestExchange exchange) {
        Set<String> groups = exchange.parseBody(SetGroupsRequest.class).groups();
        support.respondAsync(
                exchange, users.setGroups(exchange.actor(), exchange.requestId(), exchange.pathParam("user"), groups));
    }
}

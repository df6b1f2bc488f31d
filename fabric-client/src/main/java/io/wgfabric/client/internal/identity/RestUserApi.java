package io.wgfabric.client.internal.identity;

import static io.wgfabric.client.internal.rest.RestClient.path;

import io.wgfabric.api.identity.UserApi;
import io.wgfabric.api.identity.UserApi.UserDetails;
import io.wgfabric.api.identity.UserInfo;
import io.wgfabric.client.internal.identity.IdentityMessages.LinkUserRequest;
import io.wgfabric.client.internal.identity.IdentityMessages.RenameUserRequest;
import io.wgfabric.client.internal.identity.IdentityMessages.SetGroupsRequest;
import io.wgfabric.client.internal.identity.IdentityMessages.SuspendUserRequest;
import io.wgfabric.client.internal.rest.RestClient;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Implements {@link UserApi} with REST requests. */
public record RestUserApi(RestClient client) implements UserApi {
    @Override
    public List<UserInfo> list() {
        return client.list("/v1/users", UserInfo.class);
    }

    @Override
    public UserDetails get(String user, boolean keepInfrastructure) {
        return client.get(path("/v1/users", user) + "?keep-infrastructure=" + keepInfrastructure, UserDetails.class);
    }

    @Override
    public UserInfo remove(String user, boolean keepInfrastructure) {
        return change("DELETE", user, "?keep-infrastructure=" + keepInfrastructure, null);
    }

    @Override
    public UserInfo restore(String user) {
        return change("POST", user, "/restore", null);
    }

    @Override
    public UserInfo suspend(String user, String reason) {
        return change("POST", user, "/suspend", new SuspendUserRequest(Objects.requireNonNull(reason)));
    }

    @Override
    public UserInfo resume(String user) {
        return change("POST", user, "/resume", null);
    }

    @Override
    public UserInfo link(String user, String issuer, String subject) {
        return change("POST", user, "/link", new LinkUserRequest(issuer, subject));
    }

    @Override
    public UserInfo rename(String user, String name) {
        return change("PUT", user, "/name", new RenameUserRequest(Objects.requireNonNull(name)));
    }

    @Override
    public UserInfo setGroups(String user, Collection<String> groups) {
        return change("PUT", user, "/groups", new SetGroupsRequest(new TreeSet<>(groups)));
    }

    private UserInfo change(String method, String user, String action, @Nullable Object body) {
        return client.call(method, path("/v1/users", user) + action, body, UserInfo.class);
    }
}

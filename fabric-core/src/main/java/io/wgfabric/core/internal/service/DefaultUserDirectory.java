package io.wgfabric.core.internal.service;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.core.UserDirectory;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.model.AccessInventory;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Manages users through the commands of the state machine. Its static methods serve the REST API's reads. */
public final class DefaultUserDirectory implements UserDirectory {
    private final RequestExecutor requests;
    private final InstantSource clock;

    DefaultUserDirectory(RequestExecutor requests, InstantSource clock) {
        this.requests = requests;
        this.clock = clock;
    }

    @Override
    public CompletionStage<List<UserInfo>> list() {
        return requests.read(view -> view.users().stream().map(describer(view)).toList());
    }

    @Override
    public CompletionStage<List<AccessItem>> inventory(String user, boolean keepInfrastructure) {
        Objects.requireNonNull(user, "user");
        return requests.read(view -> inventoryOf(view, find(view, user).id(), keepInfrastructure, clock.instant()));
    }

    @Override
    public CompletionStage<UserInfo> remove(Actor actor, RequestId request, String user, boolean keepInfrastructure) {
        return update(actor, request, user, id -> new Command.RemoveUser(id, keepInfrastructure));
    }

    @Override
    public CompletionStage<UserInfo> restore(Actor actor, RequestId request, String user) {
        return update(actor, request, user, Command.RestoreUser::new);
    }

    @Override
    public CompletionStage<UserInfo> rename(Actor actor, RequestId request, String user, String name) {
        return update(actor, request, user, id -> new Command.RenameUser(id, name));
    }

    @Override
    public CompletionStage<UserInfo> setGroups(Actor actor, RequestId request, String user, Set<String> groups) {
        SortedSet<String> sorted = new TreeSet<>(groups);
        return update(actor, request, user, id -> new Command.SetUserGroups(id, sorted));
    }

    private CompletionStage<UserInfo> update(
            Actor actor, RequestId request, String user, Function<String, Command> command) {
        Objects.requireNonNull(user, "user");
        return requests.execute(() -> requests.read(view -> find(view, user).id())
                .thenCompose(id -> requests.write(
                        actor,
                        request,
                        () -> command.apply(id),
                        view -> describer(view).apply(find(view, id)))));
    }

    /** Returns the user with an ID or name, or throws a rejection. */
    public static User find(FabricStateView view, String idOrName) {
        return view.user(idOrName)
                .orElseThrow(() -> new CommandRejectedException(
                        new CommandRejection(Reason.USER_UNKNOWN, MessageCode.USER_NOT_FOUND.with())));
    }

    /** See {@link AccessInventory#of}. */
    public static List<AccessItem> inventoryOf(
            FabricStateView view, String principal, boolean keepInfrastructure, Instant now) {
        return AccessInventory.of(((ReplicatedStateView) view).state(), principal, keepInfrastructure, now);
    }

    /** Returns a function that describes the users of a state. It counts their nodes only once. */
    public static Function<User, UserInfo> describer(FabricStateView view) {
        IdentityProvider provider = view.cluster().map(Cluster::provider).orElse(null);
        Map<String, Integer> nodes = view.nodes().stream()
                .map(Node::owner)
                .filter(Objects::nonNull)
                .collect(Collectors.toMap(NodeOwner::id, owner -> 1, Integer::sum));
        return user -> {
            User.Session session = user.session();
            // An operator who has never signed in for a node has nothing to suspend.
            Message problem = session == null && user.removed() == null ? null : user.accessProblem(provider);
            UserInfo.Status status = problem == null ? UserInfo.Status.ACTIVE : UserInfo.Status.SUSPENDED;
            return new UserInfo(
                    user.id(),
                    user.name(),
                    user.isLocal() ? null : user.issuer(),
                    user.subject(),
                    user.groups(),
                    user.removed() == null ? status : UserInfo.Status.REMOVED,
                    problem == null ? null : problem.toString(),
                    user.created(),
                    session == null ? null : session.started(),
                    nodes.getOrDefault(user.id(), 0));
        };
    }
}

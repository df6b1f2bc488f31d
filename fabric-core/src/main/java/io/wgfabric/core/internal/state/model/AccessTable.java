package io.wgfabric.core.internal.state.model;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.JoinRule.StoredJoinRule;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.node.TagGrant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The users, join rules and temporary tags of a cluster. Immutable.
 *
 * @param users by ID
 * @param userNames the ID of the user with each name
 */
public record AccessTable(
        TreePMap<String, User> users,
        TreePMap<String, String> userNames,
        List<StoredJoinRule> joinRules,
        List<TagGrant> tagGrants) {
    public static final AccessTable EMPTY = of(List.of(), List.of(), List.of());

    public static AccessTable of(List<User> users, List<StoredJoinRule> joinRules, List<TagGrant> tagGrants) {
        return new AccessTable(
                users.stream().collect(TreePMap.toTreePMap(User::id, user -> user)),
                users.stream().collect(TreePMap.toTreePMap(User::name, User::id)),
                joinRules,
                tagGrants);
    }

    public @Nullable User findUser(String idOrName) {
        return users.get(userNames.getOrDefault(idOrName, idOrName));
    }

    /** Returns the table with the user added, replacing any user with the same ID. */
    public AccessTable plus(User user) {
        AccessTable base = minus(users.getOrDefault(user.id(), user));
        return new AccessTable(
                base.users.plus(user.id(), user), base.userNames.plus(user.name(), user.id()), joinRules, tagGrants);
    }

    public AccessTable minus(User user) {
        return new AccessTable(users.minus(user.id()), userNames.minus(user.name()), joinRules, tagGrants);
    }

    public AccessTable withJoinRules(List<StoredJoinRule> rules) {
        return new AccessTable(users, userNames, List.copyOf(rules), tagGrants);
    }

    public Optional<TagGrant> findGrant(NodeId node, String tag) {
        return tagGrants.stream()
                .filter(grant -> grant.node().equals(node) && grant.tag().equals(tag))
                .findFirst();
    }

    public AccessTable plusGrant(TagGrant grant) {
        return new AccessTable(
                users,
                userNames,
                joinRules,
                Stream.concat(tagGrants.stream(), Stream.of(grant)).toList());
    }

    /** Returns the table without the node's grants for the matching tags. */
    public AccessTable minusGrants(NodeId node, Predicate<String> tags) {
        return new AccessTable(
                users,
                userNames,
                joinRules,
                tagGrants.stream()
                        .filter(grant -> !grant.node().equals(node) || !tags.test(grant.tag()))
                        .toList());
    }
}

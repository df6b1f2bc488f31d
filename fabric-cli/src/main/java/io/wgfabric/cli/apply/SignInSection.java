package io.wgfabric.cli.apply;

import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.identity.IdentityProviderSettings;
import io.wgfabric.api.identity.UserInfo;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.InputFile;
import io.wgfabric.manager.internal.identity.ProviderSettingsMapper;
import io.wgfabric.manager.internal.oidc.ProviderTrustManager;
import io.wgfabric.manager.internal.rest.routing.YamlDocument;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Reads the {@code signIn} section of a configuration file, and compares it with the cluster's settings. */
final class SignInSection {
    private static final String SECRET = "clientSecret";
    private static final String EXPIRY = "expiry";
    private static final String MAX_UNCONFIRMED = "maxUnconfirmed";

    private SignInSection() {}

    /** Returns the validated settings, with defaults and with the contents of the files that they name. */
    static JsonNode read(YamlDocument document, InputFile file) throws IOException {
        ObjectNode fields = document.root().withObjectProperty("signIn");
        DeclarativeClusterConfig.inline(document, fields, "signIn", "ca", file);
        DeclarativeClusterConfig.inline(document, fields, "signIn", SECRET, file);
        if (fields.get("nodes") instanceof ObjectNode nodes) {
            fields.putIfAbsent("roles", fields.objectNode());
            document.check(() -> parseDuration(nodes, "signIn.nodes", EXPIRY), nodes, EXPIRY);
        }
        document.check(() -> parseDuration(fields, "signIn", MAX_UNCONFIRMED), fields, MAX_UNCONFIRMED);
        IdentityProviderSettings settings = document.convert(fields, IdentityProviderSettings.class);
        document.check(() -> ProviderSettingsMapper.toProvider(settings), document.root(), "signIn");
        document.check(() -> Optional.ofNullable(settings.ca()).ifPresent(ProviderTrustManager::context), fields, "ca");
        // Parsed from text like the cluster's settings, because an int node never equals a long node.
        ObjectNode normalized = (ObjectNode) Json.mapper()
                .readTree(Json.write(ProviderSettingsMapper.toSettings(ProviderSettingsMapper.toProvider(settings))));
        return settings.clientSecret() == null ? normalized : normalized.put(SECRET, settings.clientSecret());
    }

    /** Replaces a duration such as {@code 30d} with the API's number of seconds. */
    static void parseDuration(ObjectNode fields, String path, String name) {
        JsonNode duration = fields.remove(name);
        if (duration == null) {
            return;
        }
        if (!duration.isString() || fields.has(name + "Seconds")) {
            throw new IllegalArgumentException(path + "." + name
                    + " must be a duration such as 30d, and cannot be combined with " + name + "Seconds");
        }
        fields.put(
                name + "Seconds", TimeFormat.parseDuration(duration.asString()).toSeconds());
    }

    /** Replaces the API's numbers of seconds with durations such as {@code 30d}. */
    static void formatDurations(JsonNode section) {
        formatDuration(section, MAX_UNCONFIRMED);
        formatDuration(section.path("nodes"), EXPIRY);
    }

    private static void formatDuration(JsonNode parent, String name) {
        if (parent instanceof ObjectNode fields) {
            fields.put(
                    name, TimeFormat.formatExact(fields.remove(name + "Seconds").asLong()));
        }
    }

    /** Describes who loses access if the desired section replaces the live one. Empty if no one does. */
    static Optional<String> describeLosses(JsonNode desired, CurrentClusterConfig live) {
        IdentityProvider before = toProvider(live.signIn);
        IdentityProvider after = toProvider(desired);
        if (before == null) {
            return Optional.empty();
        }
        List<UserInfo> withAccess = live.users().stream()
                .filter(user ->
                        user.issuer() != null && (user.status() == UserInfo.Status.ACTIVE || user.accessEnds() != null))
                .toList();
        Set<String> accounts = withAccess.stream()
                .filter(user -> losesAccount(user, before, after))
                .map(UserInfo::id)
                .collect(Collectors.toSet());
        Set<String> owners = withAccess.stream()
                .filter(user -> accounts.contains(user.id())
                        || after == null
                        || after.nodes() == null
                        || Collections.disjoint(user.groups(), after.nodes().groups()))
                .map(UserInfo::id)
                .collect(Collectors.toSet());
        long nodes = live.nodes.values().stream()
                .filter(node -> !node.lifecycle().status().equals(NodeInfo.Status.EXPIRED.text()))
                .map(node -> node.enrollment().owner())
                .filter(owner -> owner != null && owners.contains(owner.id()))
                .count();
        if (accounts.isEmpty()) {
            return nodes == 0 ? Optional.empty() : Optional.of(pluralize(nodes, "node") + " of users will lose access");
        }
        String advice = after == null
                ? ""
                : after.issuer().equals(before.issuer())
                        ? " until they sign in again"
                        : "; first link each user to the new account or, only if the same provider has a new URL, run:"
                                + " fabric user link --from-issuer " + before.issuer() + " --issuer " + after.issuer();
        return Optional.of(pluralize(accounts.size(), "user") + " with " + pluralize(nodes, "node")
                + ", and the credentials and tokens that they created, will lose access" + advice);
    }

    /** A refresh token works only for the client to which it was issued. A user who is linked ahead has none yet. */
    private static boolean losesAccount(UserInfo user, IdentityProvider before, @Nullable IdentityProvider after) {
        return after == null
                || !after.issuer().equals(user.issuer())
                || (before.issuer().equals(user.issuer()) && !after.client().equals(before.client()));
    }

    private static @Nullable IdentityProvider toProvider(JsonNode section) {
        return section.isObject()
                ? ProviderSettingsMapper.toProvider(Json.mapper().treeToValue(section, IdentityProviderSettings.class))
                : null;
    }

    /** Returns whether the cluster has the desired settings. Only a manager can compare the client secret. */
    static boolean matches(JsonNode desired, JsonNode live, Fabric api) {
        if (!desired.has(SECRET)) {
            return desired.equals(live);
        }
        return ((ObjectNode) desired).deepCopy().without(SECRET).equals(live)
                && !api.signIn()
                        .differsFromProvider(Json.mapper().treeToValue(desired, IdentityProviderSettings.class));
    }
}

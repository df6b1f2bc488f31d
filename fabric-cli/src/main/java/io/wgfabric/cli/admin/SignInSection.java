package io.wgfabric.cli.admin;

import io.wgfabric.cli.output.YamlCodec;
import io.wgfabric.cli.support.InputFile;
import io.wgfabric.manager.internal.client.RestFabricClient;
import io.wgfabric.manager.internal.oidc.ProviderTrustManager;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.IdentityProviderSettings;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Reads the {@code signIn} section of a configuration file, and compares it with the cluster's settings. */
final class SignInSection {
    private static final String SECRET = "clientSecret";
    private static final int MAX_FILE_BYTES = 32 << 10;

    private SignInSection() {}

    /** Returns the validated settings, with defaults and with the contents of the files that they name. */
    static JsonNode read(JsonNode section, InputFile file) throws IOException {
        if (section instanceof ObjectNode fields) {
            inline(fields, "ca", file);
            inline(fields, SECRET, file);
        }
        IdentityProviderSettings settings = YamlCodec.convert(section, IdentityProviderSettings.class, file.toString());
        if (settings.ca() != null) {
            var unused = ProviderTrustManager.context(settings.ca()); // validates the certificates
        }
        ObjectNode normalized = Json.mapper().valueToTree(IdentityProviderSettings.of(settings.provider()));
        return settings.clientSecret() == null ? normalized : normalized.put(SECRET, settings.clientSecret());
    }

    /** Replaces the field {@code NAMEFile}, a path relative to the configuration file, with {@code NAME}. */
    private static void inline(ObjectNode fields, String name, InputFile file) throws IOException {
        JsonNode path = fields.remove(name + "File");
        if (path == null) {
            return;
        }
        String field = file + ": signIn." + name + "File";
        if (!path.isString() || fields.has(name)) {
            throw new IllegalArgumentException(field + " must be a path, and cannot be combined with " + name);
        }
        Path source = file.path().resolveSibling(path.asString());
        if (!Files.isReadable(source)) {
            // The value is omitted in case it is the secret itself.
            throw new IOException(field + " does not name a readable file");
        }
        fields.put(name, new String(new InputFile(source).read(MAX_FILE_BYTES), StandardCharsets.UTF_8).strip());
    }

    /** Returns whether the cluster has the desired settings. Only a manager can compare the client secret. */
    static boolean matches(JsonNode desired, JsonNode live, RestFabricClient api) {
        if (!desired.has(SECRET)) {
            return desired.equals(live);
        }
        return ((ObjectNode) desired).deepCopy().without(SECRET).equals(live)
                && Boolean.FALSE.equals(
                        api.compareIdentityProvider(Json.mapper().treeToValue(desired, IdentityProviderSettings.class))
                                .value()
                                .changed());
    }
}

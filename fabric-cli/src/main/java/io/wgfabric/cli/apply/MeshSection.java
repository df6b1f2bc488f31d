package io.wgfabric.cli.apply;

import io.wgfabric.api.internal.schema.Default;
import io.wgfabric.api.internal.schema.Inline;
import io.wgfabric.api.internal.state.SettingFields;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.manager.internal.rest.routing.YamlDocument;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The {@code mesh} section of a configuration file. It has the fields of {@link MeshSettings}, but writes a number of
 * seconds as a duration, such as {@code rotateEvery: 30d}.
 */
record MeshSection(
        @Inline MeshSettings settings, @Default("false") boolean presharedKeys) {
    private static final String NAME = "mesh";
    private static final String PRESHARED_KEYS = "presharedKeys";
    private static final String SECONDS = "Seconds";

    /** Prepares the section for data binding, which ignores unknown fields next to an inlined record. */
    static void prepare(YamlDocument document) {
        if (!(document.root().get(NAME) instanceof ObjectNode fields)) {
            return;
        }
        Set<String> known = SettingFields.all(MeshSettings.DEFAULT).keySet();
        for (String name : known) {
            if (name.endsWith(SECONDS)) {
                String duration = withoutUnit(name);
                document.check(() -> SignInSection.parseDuration(fields, NAME, duration), fields, duration);
            }
        }
        for (String name : fields.propertyNames()) {
            if (!known.contains(name) && !name.equals(PRESHARED_KEYS)) {
                throw document.error("unknown field '" + NAME + "." + name + "'", fields, name);
            }
        }
    }

    /** Returns the section as it is exported, without defaults. */
    JsonNode toFileTree() {
        Map<String, @Nullable Object> fields = asInFile(SettingFields.explicit(settings));
        if (presharedKeys) {
            fields.put(PRESHARED_KEYS, true);
        }
        return Json.mapper().valueToTree(fields);
    }

    /** Describes the settings that differ from the cluster's, such as {@code mtu 1420 -> 1380}. */
    String describeChanges(MeshSettings live) {
        Map<String, @Nullable Object> before = asInFile(SettingFields.all(live));
        return asInFile(SettingFields.all(settings)).entrySet().stream()
                .filter(field -> !Objects.equals(field.getValue(), before.get(field.getKey())))
                .map(field -> field.getKey() + " " + Objects.toString(before.get(field.getKey()), "none") + " -> "
                        + Objects.toString(field.getValue(), "none"))
                .collect(Collectors.joining(", "));
    }

    private static Map<String, @Nullable Object> asInFile(Map<String, @Nullable Object> settings) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        settings.forEach((name, value) -> fields.put(
                withoutUnit(name),
                name.endsWith(SECONDS) && value instanceof Number seconds
                        ? TimeFormat.formatExact(seconds.longValue())
                        : value));
        return fields;
    }

    private static String withoutUnit(String name) {
        return name.endsWith(SECONDS) ? name.substring(0, name.length() - SECONDS.length()) : name;
    }
}

package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.TextEnum;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettingsBuilder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lists settings by their JSON names, in declaration order. The stored form, the entity tag, the audit log and
 * {@code fabric apply} use these lists, so none of them can miss a new setting.
 */
public final class SettingFields {
    private SettingFields() {}

    /** Returns every setting. An enum constant is represented by its text. */
    public static Map<String, @Nullable Object> all(MeshSettings settings) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        MeshSettingsBuilder.stream(settings)
                .forEachOrdered(field -> fields.put(
                        field.getKey(),
                        field.getValue() instanceof TextEnum constant ? constant.text() : field.getValue()));
        return fields;
    }

    /**
     * Returns the topology, which is required, and the settings that differ from their defaults. A new setting does not
     * change the result until it is used, so managers of two releases still agree on the state during an upgrade.
     */
    public static Map<String, @Nullable Object> explicit(MeshSettings settings) {
        Map<String, @Nullable Object> fields = all(settings);
        all(MeshSettings.DEFAULT).forEach((name, value) -> {
            if (!name.equals("topology") && Objects.equals(value, fields.get(name))) {
                fields.remove(name);
            }
        });
        return fields;
    }
}

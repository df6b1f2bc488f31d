package io.wgfabric.core.internal.mesh;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.mesh.MeshApi.MeshStatus;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.state.EntityTags;
import io.wgfabric.protocol.internal.codec.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JacksonException;

class MeshSettingsTest {
    private static MeshSettings read(String json) {
        return Json.read(json.getBytes(StandardCharsets.UTF_8), MeshSettings.class);
    }

    @Test
    void omittedSettingsHaveTheValuesOfANewCluster() {
        assertEquals(MeshSettings.DEFAULT, read("{\"topology\":\"mesh\"}"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"mtu\":null", "\"mtu\":\"1380\"", "\"mtu\":1279", "\"mut\":1380"})
    void invalidSettingIsNotReplacedByItsDefault(String field) {
        assertThrows(JacksonException.class, () -> read("{\"topology\":\"mesh\"," + field + "}"));
    }

    @Test
    void storedFormOmitsDefaults() {
        assertEquals(
                "{\"topology\":\"mesh\",\"mtu\":1380}",
                StateCodec.MAPPER.writeValueAsString(MeshSettings.DEFAULT.withMtu(1380)));
    }

    @Test
    void statusInlinesSettingsWithTheirDefaults() {
        var status = new MeshStatus(MeshSettings.DEFAULT.withFlowLogs(true), List.of(), false, 0, "tag");

        assertEquals(1420, Json.mapper().valueToTree(status).path("mtu").asInt());
        assertEquals(status, Json.readTolerant(Json.write(status), MeshStatus.class));
    }

    @Test
    void entityTagChangesWithTheSettings() {
        assertNotEquals(EntityTags.of(MeshSettings.DEFAULT), EntityTags.of(MeshSettings.DEFAULT.withRelayMbps(0)));
    }
}

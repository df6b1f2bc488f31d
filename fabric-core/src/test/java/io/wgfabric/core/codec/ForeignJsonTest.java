package io.wgfabric.core.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.wgfabric.api.Address;
import io.wgfabric.api.Command;
import io.wgfabric.api.NodeName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.json.JsonMapper;

/** Mappers of applications find the modules as services, and then agree with the fabric's own. */
class ForeignJsonTest {
    private final ObjectMapper two = new ObjectMapper().findAndRegisterModules();
    private final JsonMapper three = JsonMapper.builder().findAndAddModules().build();

    @Test
    void everyCommandOutcomeAndNetmapHasTheFormOfTheFabric() throws IOException {
        for (Map<String, ?> values :
                List.of(GoldenValues.commands(), GoldenValues.outcomes(), GoldenValues.netmaps())) {
            for (Object value : values.values()) {
                String own = Json.mapper().writeValueAsString(value);
                assertEquals(own, two.writeValueAsString(value));
                assertEquals(own, three.writeValueAsString(value));
                Class<?> type = value instanceof Command ? Command.class : value.getClass();
                assertEquals(value, two.readValue(own, type));
                assertEquals(value, three.readValue(own, type));
            }
        }
    }

    @Test
    void valuesWithinThoseOfTheApplicationAreTexts() throws IOException {
        Map<NodeName, List<Address>> value = Map.of(new NodeName("box-1"), List.of(Address.parse("10.0.0.1")));
        String text = "{\"box-1\":[\"10.0.0.1\"]}";
        assertEquals(text, two.writeValueAsString(value));
        assertEquals(text, three.writeValueAsString(value));
        assertEquals(
                value,
                two.readValue(
                        text, new com.fasterxml.jackson.core.type.TypeReference<Map<NodeName, List<Address>>>() {}));
        assertEquals(
                value,
                three.readValue(text, new tools.jackson.core.type.TypeReference<Map<NodeName, List<Address>>>() {}));
    }

    @Test
    void aBadValueIsTheMappersOwnError() {
        assertThrows(JsonMappingException.class, () -> two.readValue("\"10.0.0\"", Address.class));
        assertThrows(DatabindException.class, () -> three.readValue("\"10.0.0\"", Address.class));
    }
}

package io.wgfabric.core.internal.codec;

import static io.wgfabric.core.internal.codec.GoldenFileFixtures.GROUPS;
import static io.wgfabric.core.internal.codec.GoldenFileFixtures.TIME;
import static io.wgfabric.core.internal.codec.GoldenFileFixtures.USER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.node.TagGrant;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.core.internal.command.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.json.JsonMapper;

/** Tests that an application's Jackson 2 or 3 mapper discovers our module and produces our JSON format. */
class JacksonModulesTest {
    private final ObjectMapper jackson2 = new ObjectMapper().findAndRegisterModules();
    private final JsonMapper jackson3 = JsonMapper.builder().findAndAddModules().build();

    @Test
    void valuesMatchFabricFormat() throws IOException {
        Map<String, ?> identities = Map.of(
                "owner",
                new NodeOwner(USER, "alice", true, GROUPS, TIME),
                "grant",
                new TagGrant(GoldenFileFixtures.NODE, "db", TIME, GoldenFileFixtures.PROVENANCE),
                "user",
                new UserInfo(
                        USER,
                        "alice",
                        true,
                        null,
                        "alice",
                        GROUPS,
                        UserInfo.Status.ACTIVE,
                        null,
                        TIME,
                        TIME,
                        TIME,
                        TIME,
                        1),
                "item",
                new AccessItem(AccessItem.Kind.JOIN_RULE, "ci", "ci", false, null, TIME, AccessItem.Action.KEEP));
        for (Map<String, ?> values : List.of(
                GoldenFileFixtures.commands(),
                GoldenFileFixtures.outcomes(),
                GoldenFileFixtures.netmaps(),
                identities)) {
            for (Object value : values.values()) {
                String expected = StateCodec.MAPPER.writeValueAsString(value);
                assertEquals(expected, jackson2.writeValueAsString(value));
                assertEquals(expected, jackson3.writeValueAsString(value));
                Class<?> type = value instanceof Command ? Command.class : value.getClass();
                assertEquals(value, jackson2.readValue(expected, type));
                assertEquals(value, jackson3.readValue(expected, type));
            }
        }
    }

    @Test
    void serializesNestedValueTypesAsStrings() throws IOException {
        Map<NodeName, List<Address>> value = Map.of(new NodeName("box-1"), List.of(Address.parse("10.0.0.1")));
        String text = "{\"box-1\":[\"10.0.0.1\"]}";
        assertEquals(text, jackson2.writeValueAsString(value));
        assertEquals(text, jackson3.writeValueAsString(value));
        assertEquals(
                value,
                jackson2.readValue(
                        text, new com.fasterxml.jackson.core.type.TypeReference<Map<NodeName, List<Address>>>() {}));
        assertEquals(
                value,
                jackson3.readValue(text, new tools.jackson.core.type.TypeReference<Map<NodeName, List<Address>>>() {}));
    }

    @Test
    void invalidValueThrowsMappersOwnException() {
        assertThrows(JsonMappingException.class, () -> jackson2.readValue("\"10.0.0\"", Address.class));
        assertThrows(DatabindException.class, () -> jackson3.readValue("\"10.0.0\"", Address.class));
    }
}

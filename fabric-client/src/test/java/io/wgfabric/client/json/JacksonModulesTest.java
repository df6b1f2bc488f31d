package io.wgfabric.client.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Provenance;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.api.identity.AccessItem;
import io.wgfabric.api.identity.UserInfo;
import io.wgfabric.api.ipam.PoolUsage;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.api.nodes.TagGrant;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.json.JsonMapper;

/** Tests that an application's Jackson 2 or 3 mapper discovers our module and produces our JSON format. */
class JacksonModulesTest {
    private static final Instant TIME = Instant.parse("2026-03-01T12:00:00.123Z");
    private static final String USER = Actor.User.idOf("", "alice");
    private static final SortedSet<String> GROUPS = new TreeSet<>(List.of("eu", "staff"));
    private static final Provenance PROVENANCE =
            new Provenance(OperatorId.of(1).text(), "admin", List.of(USER), USER, TIME, "ticket 7", TIME);

    private final ObjectMapper jackson2 = new ObjectMapper().findAndRegisterModules();
    private final JsonMapper jackson3 = JsonMapper.builder().findAndAddModules().build();

    @Test
    void valuesMatchFabricFormat() throws IOException {
        List<Object> values = List.of(
                new NodeOwner(USER, "alice", true, GROUPS, TIME),
                new TagGrant(NodeId.of(1), "db", TIME, PROVENANCE),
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
                new AccessItem(AccessItem.Kind.JOIN_RULE, "ci", "ci", false, null, TIME, AccessItem.Action.KEEP),
                new PoolUsage(Prefix.parse("fd00::/64"), BigInteger.TWO.pow(64), 1, 2, 3),
                MeshSettings.DEFAULT.withTopology(MeshSettings.Topology.HUB).withRotateEverySeconds(3_600L),
                new StateVersion(1, new Revision(7)),
                new NodeConfig.Peer(
                        NodeId.of(1),
                        new NodeName("db"),
                        PublicKey.of(Bytes.sha256(new byte[0]).toArray()),
                        List.of(Prefix.parse("10.0.0.1/32")),
                        Endpoint.parse("192.0.2.1:51820"),
                        25),
                AccessPolicy.EMPTY
                        .withGroup("staff", "tag:a")
                        .allow("staff", "tag:db", "tcp/5432")
                        .expectDenied("tag:a", "tag:db", "tcp/22"),
                AccessPolicy.EMPTY.allowAllPorts("tag:web", "tag:db"));
        for (Object value : values) {
            String expected = Json.mapper().writeValueAsString(value);
            assertEquals(expected, jackson2.writeValueAsString(value));
            assertEquals(expected, jackson3.writeValueAsString(value));
            assertEquals(value, jackson2.readValue(expected, value.getClass()));
            assertEquals(value, jackson3.readValue(expected, value.getClass()));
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

package io.wgfabric.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import java.util.Set;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class RemoteNodeTest {
    /** Spring Boot finds the modules in the same way. */
    @Test
    void jacksonWritesAndReadsTheIdAndNameAsStrings() {
        var node = new RemoteNode(NodeId.of(1), new NodeName("web-1"), true, Set.of("web"));
        var mapper = JsonMapper.builder().findAndAddModules().build();

        JsonNode json = mapper.valueToTree(node);

        assertEquals("\"web-1\"", json.get("name").toString());
        assertEquals("\"" + node.id() + "\"", json.get("id").toString());
        assertEquals(node, mapper.treeToValue(json, RemoteNode.class));
    }
}

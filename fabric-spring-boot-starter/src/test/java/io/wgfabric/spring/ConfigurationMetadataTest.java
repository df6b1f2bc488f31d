package io.wgfabric.spring;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class ConfigurationMetadataTest {
    @Test
    void eachPropertyIsDescribedForIdesAndInTheReference() throws IOException {
        String reference = Files.readString(Path.of("../docs/reference/spring-boot.md"))
                + Files.readString(Path.of("../docs/reference/spring-boot-manager.md"));
        JsonNode properties = Json.mapper()
                .readTree(Path.of("target/classes/META-INF/spring-configuration-metadata.json"))
                .get("properties");
        assertTrue(properties.findValuesAsString("name").contains("fabric.peer.server.listen"));
        for (JsonNode property : properties) {
            String name = property.get("name").asString();
            assertTrue(property.has("description"), name + " has no description");
            assertTrue(reference.contains("`" + name + "`"), name + " is not in the reference");
        }
    }
}

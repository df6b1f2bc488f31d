package io.wgfabric.agent.internal.system;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DefaultNodeNameTest {
    @TempDir
    private Path tempDir;

    private String nodeNameFor(String hostname) throws IOException {
        return DefaultNodeName.toNodeName(Files.writeString(tempDir.resolve("hostname"), hostname), "peer");
    }

    @Test
    void derivesNameFromUnresolvableHostname() throws IOException {
        assertEquals("web-1", nodeNameFor("Web_1.example.net\n"));
    }

    @Test
    void usesFallbackForInvalidHostname() throws IOException {
        assertEquals("peer", nodeNameFor("(none)\n"));
        assertEquals("peer", nodeNameFor(""));
    }

    @Test
    void convertsDisplayName() {
        assertEquals("bobs-laptop", DefaultNodeName.fromDisplayName("Bob's Laptop"));
        assertEquals("sorens-buro-pc", DefaultNodeName.fromDisplayName(" Søren’s Büro (PC)"));
        assertEquals("web-1", DefaultNodeName.fromDisplayName("web-1"));
        assertEquals("device-42", DefaultNodeName.fromDisplayName("42"));
        assertEquals("device", DefaultNodeName.fromDisplayName("电脑"));
        assertEquals("a".repeat(62), DefaultNodeName.fromDisplayName("a".repeat(62) + " b"));
    }

    @Test
    void prefixesNumericHostname() throws IOException {
        assertEquals("peer-402917365518", nodeNameFor("402917365518"));
    }
}

package io.wgfabric.protocol.internal.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class AgentLauncherTest {
    @Test
    void namesTheMissingDependency() {
        var thrown = assertThrows(IllegalStateException.class, AgentLauncher::load);

        assertEquals(
                "a manager with a tunnel needs the agent; add the dependency io.wgfabric:fabric-agent",
                thrown.getMessage());
    }
}

package io.wgfabric.agent.internal.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class SubprocessEnvironmentTest {

    /** A join token or passphrase in the agent's environment must not leak to long-running subprocesses. */
    @Test
    void subprocessesDoNotInheritFabricVariables() {
        // The build sets this variable, just as a systemd unit or container sets FABRIC_TOKEN.
        assertEquals("for the agent alone", System.getenv("FABRIC_CANARY"));

        String environment = new ProcessRunner(List.of()).run("env").text();

        assertTrue(environment.contains("PATH="), environment);
        assertEquals(
                List.of(),
                environment.lines().filter(line -> line.contains("FABRIC_")).toList());
    }
}

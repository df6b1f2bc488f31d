package io.wgfabric.scale.devices;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Interrupts a cutover at each of its steps. Afterward, exactly one of the two servers must serve the clients. */
@Tag("migration")
final class InterruptedCutoverTest extends MigrationTestBase {
    private static final List<String> STEPS = List.of(
            "ACTION", "Waiting for the agent", "Stopping the old server", "Waiting for the gateway", "Reconnecting");

    enum Fault {
        HANGUP,
        KILL_COMMAND,
        KILL_ALL_AND_AGENT
    }

    private Map<String, String> before = Map.of();

    InterruptedCutoverTest() {
        super("fault", "after the output", "server afterward");
    }

    @BeforeEach
    void start() {
        startServer("wg-easy", "");
        before = probe();
    }

    static Stream<Arguments> interruptions() {
        return Stream.of(Fault.values()).flatMap(fault -> STEPS.stream().map(step -> arguments(fault, step)));
    }

    @ParameterizedTest
    @MethodSource("interruptions")
    void oneServerWorksAfterAnInterruption(Fault fault, String step) {
        Process command = startCutoverUntil(step);
        List<ProcessHandle> children = command.descendants().toList();
        switch (fault) {
            case HANGUP -> ExternalCommandRunner.run("kill", "-HUP", "--", "-" + command.pid());
            case KILL_COMMAND -> command.destroyForcibly();
            case KILL_ALL_AND_AGENT -> {
                children.forEach(ProcessHandle::destroyForcibly);
                command.destroyForcibly();
                restartAgent();
            }
        }
        await(
                "the cutover to end",
                () -> !command.isAlive()
                        && server.processes().stream()
                                .noneMatch(process ->
                                        process.info().commandLine().orElse("").contains("fabric-cutover")));
        awaitAgent();
        awaitSameResults(before);
        assertNotEquals(hasInterface("wg0"), hasInterface("wgf0d"));
        if (fault == Fault.HANGUP && STEPS.indexOf(step) >= 2) {
            assertTrue(hasInterface("wgf0d"), "a lost connection must not abort the cutover");
        }
        table.addRow(fault, step, hasInterface("wg0") ? "old" : "new");
    }

    /** Restarts the agent without its interfaces. */
    private void restartAgent() {
        gateway.kill();
        server.sh("ip link delete wgf0; ip link delete wgf0d || :");
        gateway.restart();
    }

    @Test
    void rollsBackIfTheAgentHangs() {
        requireImport();
        await(
                "the gateway to fetch its keys",
                () -> Files.exists(NodeDataFileName.GATEWAY_KEYS.in(server.dataDirectory())));
        gateway.pause();
        try {
            assertOldServerRemains("did not open UDP port", "--cutover");
        } finally {
            gateway.unpause();
        }
    }

    @Test
    void rollsBackIfTheFirewallBlocksTheGateway() {
        server.sh("iptables -A INPUT ! -i wg0 -s 10.8.0.0/24 -j DROP");
        assertOldServerRemains("the plan has warnings", "--cutover");
        assertOldServerRemains("no client responds through the gateway", "--cutover", "--force");
    }

    @Test
    void keepsAServerThatDoesNotStop() {
        assertOldServerRemains(
                "did not stop: exit status 1", "--cutover", "--stop-command=false", "--start-command=true");
    }

    private void assertOldServerRemains(String error, String... options) {
        ExternalCommandRunner.Result result = runImport(options);
        assertTrue(result.status() == 1 && result.err().contains(error), result::toString);
        assertTrue(hasInterface("wg0"));
        assertSameResults(before);
    }

    private Process startCutoverUntil(String step) {
        Path log = Path.of(server.newTempPath());
        Process command = server.spawnProgram(log, importArguments("--cutover"));
        long deadline = System.nanoTime() + Await.DEFAULT_TIMEOUT.toNanos();
        // Some steps take less time than the usual polling interval.
        while (!TestFileUtils.read(log, 0).contains(step)) {
            assertTrue(command.isAlive() && System.nanoTime() < deadline, () -> TestFileUtils.read(log, 0));
            Await.sleep(Duration.ofMillis(2));
        }
        return command;
    }
}

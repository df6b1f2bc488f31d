package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.KeyRotationStateFixture;
import io.wgfabric.agent.internal.wireguard.Reconciler;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.Address;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A subprocess that simulates an agent crash. It reconciles like the agent and halts after a given number of changes.
 */
final class CrashingAgentProcess {
    private static final int CRASH_EXIT_CODE = 137;
    private static final int TIMEOUT_SECONDS = 60;

    private CrashingAgentProcess() {}

    /**
     * Applies some WireGuard changes, then halts. Arguments: interface, namespace, key rotation stage, the peer's
     * underlay address, and the number of changes.
     */
    public static void main(String[] args) {
        WireGuardBackend backend = WireGuardBackendFactory.open(
                args[0], KeyRotationStateFixture.keys(), List.of("ip", "netns", "exec", args[1]));
        DesiredWireGuardState desired = KeyRotationStateFixture.valueOf(args[2]).nodeState(Address.parse(args[3]));
        List<WireGuardChange> changes =
                Reconciler.reconcile(desired, backend.read(), Instant.now()).changes();
        int maxChanges = Integer.parseInt(args[4]);
        backend.apply(changes.subList(0, Math.min(maxChanges, changes.size())));
        Runtime.getRuntime().halt(maxChanges < changes.size() ? CRASH_EXIT_CODE : 0);
    }

    /** Runs the subprocess and returns whether it crashed before applying all changes. */
    static boolean runUntilCrash(WireGuardTestbed.Node node, KeyRotationStateFixture stage, Address peer, int changes)
            throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xshare:auto",
                "-cp",
                System.getProperty("java.class.path"),
                CrashingAgentProcess.class.getName()));
        command.addAll(
                List.of(node.interfaceName, node.namespace, stage.name(), peer.toString(), Integer.toString(changes)));
        Process process = new ProcessBuilder(command).inheritIO().start();
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError("timed out waiting for the agent subprocess to exit");
        }
        if (process.exitValue() != 0 && process.exitValue() != CRASH_EXIT_CODE) {
            throw new AssertionError("agent subprocess failed with exit status " + process.exitValue());
        }
        return process.exitValue() == CRASH_EXIT_CODE;
    }
}

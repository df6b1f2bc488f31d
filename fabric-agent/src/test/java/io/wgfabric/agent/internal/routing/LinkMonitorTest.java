package io.wgfabric.agent.internal.routing;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.agent.internal.backend.WireGuardBackendFactory;
import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the monitoring and caching of network interface state. A wrapper script logs every subprocess that the
 * WireGuard backend starts.
 */
@Timeout(120)
@Tag("host")
class LinkMonitorTest {
    /** The number of reconcile passes to run. An agent runs about this many within a few seconds of a key rotation. */
    private static final int PASSES = 50;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path tempDir;

    @AutoClose
    private final WireGuardTestbed testbed = WireGuardTestbed.open();

    @SuppressWarnings("NullAway.Init")
    private Path commandLog;

    @SuppressWarnings("NullAway.Init")
    private Node a;

    @BeforeEach
    void addLoggedNode() throws IOException {
        a = testbed.add("a");
        commandLog = Files.createFile(tempDir.resolve("started"));
        Path wrapper = tempDir.resolve("counting");
        Files.writeString(
                wrapper,
                "#!/bin/sh\necho \"$*\" >>'" + commandLog + "'\nexec " + String.join(" ", a.prefix()) + " \"$@\"\n");
        Files.setPosixFilePermissions(wrapper, PosixFilePermissions.fromString("rwx------"));
        a.useBackend(WireGuardBackendFactory.open(a.interfaceName, a.ownKeys, List.of(wrapper.toString())));
    }

    @AfterEach
    void releaseBackend() {
        if (a != null) {
            a.backend().release();
        }
    }

    private List<String> loggedCommands() {
        try {
            return Files.readAllLines(commandLog);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Waits until {@link #PASSES} reconcile passes in a row change nothing and start no subprocess. */
    private void awaitIdle() {
        await().until(() -> {
            int before = loggedCommands().size();
            for (int pass = 0; pass < PASSES; pass++) {
                if (!a.reconcile().changes().isEmpty()) {
                    return false;
                }
            }
            return loggedCommands().size() == before;
        });
    }

    private long monitorStarts() {
        return loggedCommands().stream()
                .filter(line -> line.contains("monitor"))
                .count();
    }

    @Test
    void repeatedReadsStartNoSubprocess() {
        testbed.add("b");
        testbed.converge();
        awaitIdle();
        assertEquals(1, monitorStarts());
    }

    @Test
    void peerUpdateStartsNoSubprocess() {
        Node b = testbed.add("b");
        testbed.converge();
        awaitIdle();
        List<String> before = loggedCommands();

        b.main = b.newKey(51830);
        List<WireGuardChange> changes = a.reconcile().changes();

        assertFalse(changes.isEmpty());
        assertEquals(
                List.of(),
                loggedCommands().subList(before.size(), loggedCommands().size()));
    }

    @Test
    void repairsExternalChanges() {
        testbed.add("b");
        testbed.converge();
        awaitIdle();
        String name = a.interfaceName;
        for (String command : List.of(
                "ip addr del " + a.v4 + "/32 dev " + name,
                "ip -6 addr del " + a.v6 + "/128 dev " + name,
                "ip link set dev " + name + " mtu 1300",
                "ip route flush table 5181 dev " + name,
                "ip link set dev " + name + " down")) {
            ObservedInterfaceState original = a.backend().read().main();
            a.run(command.split(" ", -1));
            await(command).until(() -> !a.reconcile().changes().isEmpty());
            await(command).until(() -> a.reconcile().changes().isEmpty());
            ObservedInterfaceState repaired = a.backend().read().main();
            assertEquals(original.addresses(), repaired.addresses(), command);
            assertEquals(original.mtu(), repaired.mtu(), command);
            assertEquals(original.routes(), repaired.routes(), command);
            awaitIdle();
        }
    }

    @Test
    void notifiesListenerOfExternalChange() {
        testbed.add("b");
        testbed.converge();
        awaitIdle();
        AtomicInteger notifications = new AtomicInteger();
        a.backend().onChange(notifications::incrementAndGet);
        a.run("ip", "addr", "del", a.v4 + "/32", "dev", a.interfaceName);
        await().until(() -> notifications.get() > 0);
        assertFalse(a.reconcile().changes().isEmpty());
    }

    @Test
    void restartsKilledMonitorAndStopsItOnRelease() {
        testbed.add("b");
        testbed.converge();
        awaitIdle();
        a.processes("monitor").forEach(ProcessHandle::destroyForcibly);
        a.run("ip", "addr", "del", a.v4 + "/32", "dev", a.interfaceName);
        await().until(() -> !a.reconcile().changes().isEmpty());
        awaitIdle();
        assertEquals(2, monitorStarts());

        a.backend().release();
        await().until(() -> a.processes("monitor").isEmpty());
        a.backend().release();
    }
}

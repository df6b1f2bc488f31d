package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.tenants.TenantInfo;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.internal.server.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the runbook to restore the managers that an application embeds. */
@Timeout(180)
@Tag("slow")
class EmbeddedRestoreTest {
    private static final Duration STARTUP = Duration.ofSeconds(90);

    private final List<String> members = Stream.generate(() -> "127.0.0.1:" + TestCluster.freePort())
            .limit(3)
            .toList();
    private final int replicationPort = TestCluster.freePort();
    private final List<EmbeddedManager> running = new ArrayList<>();

    @AfterEach
    void stop() {
        running.forEach(EmbeddedManager::close);
        running.clear();
    }

    private Fabric start(Path parent) {
        for (int i = 0; i < members.size(); i++) {
            running.add(EmbeddedManager.builder(parent.resolve("m" + i))
                    .members(members, "0123456789abcdef".repeat(2))
                    .self(members.get(i))
                    .replicationPort(i == 0 ? replicationPort : TestCluster.freePort())
                    .start());
        }
        running.forEach(manager -> manager.awaitReady(STARTUP));
        return running.get(2).as("shop");
    }

    @Test
    void otherInstancesJoinTheRestoredOne(@TempDir Path root) throws IOException {
        Fabric fabric = start(root.resolve("lost"));
        fabric.policy().update(policy -> policy.allow("tenant:*", "tag:api", "tcp/443"));
        fabric.tenants().create("acme");
        ClusterId cluster = fabric.cluster().status().cluster();
        try (InputStream backup = fabric.cluster().backup()) {
            Files.copy(backup, root.resolve("fabric.backup"));
        }
        stop();

        assertExitCode(
                0,
                CapturedCliResult.executeIn(
                        root.resolve("new/m0"),
                        "restore",
                        root.resolve("fabric.backup").toString(),
                        "--backup-key",
                        root.resolve("lost/m1/sealing.key").toString(),
                        "--advertise",
                        members.get(0),
                        "--port",
                        members.get(0).split(":", -1)[1],
                        "--replication-port",
                        Integer.toString(replicationPort),
                        "--no-tunnel"));
        Fabric restored = start(root.resolve("new"));

        assertEquals(cluster, restored.cluster().status().cluster());
        assertEquals(
                List.of("acme"),
                restored.tenants().list().stream().map(TenantInfo::name).toList());
        assertEquals(3, restored.nodes().list().size());
    }
}

package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.manager.internal.storage.SealingKeyFile;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that the disk of a manager with a passphrase grants nothing, and that such a manager can still be operated. */
@Timeout(300)
@Tag("slow")
class LockedManagerDiskTest extends ClusterTestBase {
    private static final String PASSPHRASE = "correct horse";
    private static final ManagerDependencies LOCKED =
            TestCluster.environment().withPassphrase(required -> PASSPHRASE.getBytes(StandardCharsets.UTF_8));

    private Path copyDisk(String manager) throws IOException {
        Path source = cluster.dataDirectory(manager);
        Path copy = Files.createTempDirectory(root, "copy");
        try (Stream<Path> top = Files.list(source);
                Stream<Path> node = Files.list(DataDirectory.nodeDirectory(source))) {
            for (Path file : Stream.concat(top, node)
                    .filter(path -> !path.toString().matches(".*\\.(sock|new)"))
                    .toList()) {
                Files.copy(file, copy.resolve(source.relativize(file)));
            }
        }
        return copy;
    }

    private static CapturedCliResult createManagerToken(Path dataDirectory) {
        return CapturedCliResult.executeIn(dataDirectory, "token", "create", "--role", "manager");
    }

    private void assertOnlyRunningManagerGrantsAccess(String manager) throws IOException {
        Path copy = copyDisk(manager);
        assertExitCode(1, createManagerToken(copy));
        // The TLS key would also open the replication port and renew the certificate.
        assertFailure(IOException.class, "is encrypted", new IdentityStore(DataDirectory.nodeDirectory(copy))::tlsKey);
        assertExitCode(0, createManagerToken(cluster.dataDirectory(manager)));
    }

    private CapturedCliResult runWithPassphrase(String... arguments) throws IOException {
        Path file = Files.writeString(root.resolve("passphrase"), PASSPHRASE);
        return CapturedCliResult.executeIn(
                cluster.dataDirectory("m1"), CapturedCliResult.concat(arguments, "--passphrase-file", file.toString()));
    }

    @Test
    void copiedDiskGrantsNothing() throws Exception {
        ManagerServer first = cluster.init("m1", LOCKED);
        cluster.join("m2", TestCluster.issueToken(first, NodeRole.MGMT, 1), LOCKED);
        // A client rewrites its credential file when the managers change.
        Path operator = DataDirectory.operatorFile(cluster.dataDirectory("m1"));
        OperatorCredentialFile.read(operator).write(operator);

        assertOnlyRunningManagerGrantsAccess("m2");
        assertOnlyRunningManagerGrantsAccess("m1");
    }

    @Test
    void startEncryptsFilesThatAreStillPlaintext() throws Exception {
        cluster.init("m1").close();
        Path data = cluster.dataDirectory("m1");
        Path gatewayKeys = Files.writeString(data.resolve("node/gateway-keys.json"), "gateway key");
        Path leftover = Files.writeString(data.resolve("node/preshared-keys.json.new"), "pre-shared key");
        SealingKeyFile.open(data.resolve("sealing.key"), PassphraseProvider.NONE)
                .changePassphrase(PASSPHRASE.getBytes(StandardCharsets.UTF_8));

        ManagerServer server = cluster.run("m1", LOCKED);
        assertOnlyRunningManagerGrantsAccess("m1");
        assertFalse(Files.readString(gatewayKeys).contains("gateway key"));
        assertFalse(Files.exists(leftover));

        server.close();
        assertExitCode(0, runWithPassphrase("server", "passphrase", "--remove"));
        assertEquals("gateway key", Files.readString(gatewayKeys));
        cluster.run("m1");
        assertExitCode(0, createManagerToken(copyDisk("m1")));
    }

    @Test
    void recoveryAndErasureUseThePassphrase() throws Exception {
        cluster.init("m1").close();
        Path data = cluster.dataDirectory("m1");
        ManagerServer.changePassphrase(data, PassphraseProvider.NONE, PASSPHRASE.getBytes(StandardCharsets.UTF_8));

        assertExitCode(1, CapturedCliResult.executeIn(data, "server", "recover", "--yes"));
        assertExitCode(0, runWithPassphrase("server", "recover", "--yes"));
        try (ManagerServer server = cluster.run("m1", LOCKED)) {
            assertEquals(2, view(server).stateVersion().epoch());
            assertOnlyRunningManagerGrantsAccess("m1");
        }
        assertExitCode(0, runWithPassphrase("server", "erase", "--yes"));
        assertFalse(Files.exists(DataDirectory.nodeDirectory(data)));
    }
}

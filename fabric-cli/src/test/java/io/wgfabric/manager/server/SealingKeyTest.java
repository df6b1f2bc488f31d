package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.agent.client.ControlException;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.node.ManagerEndpoints;
import io.wgfabric.cli.FabricCommand;
import io.wgfabric.core.crypto.SecretCipher;
import io.wgfabric.core.manager.SealingKeyRotation;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.manager.storage.PassphraseProvider;
import io.wgfabric.manager.storage.SealingKeyFile;
import io.wgfabric.manager.storage.ServerSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Tests storage, passphrase protection and rotation of the key that encrypts the cluster's secrets. It covers running,
 * offline and crashed managers.
 */
@Timeout(180)
@Tag("integration")
class SealingKeyTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @SuppressWarnings("NullAway.Init")
    private TestCluster cluster;

    @BeforeEach
    void setUp() {
        cluster = new TestCluster(root);
    }

    @AfterEach
    void tearDown() {
        cluster.close();
    }

    private static ServerEnvironment withPassphrase(@Nullable String passphrase) {
        return TestCluster.environment()
                .withPassphrase(required -> passphrase == null ? null : passphrase.getBytes(StandardCharsets.UTF_8));
    }

    private Path keyFile(String name) {
        return cluster.dataDirectory(name).resolve("sealing.key");
    }

    private byte[] readKey(String name) throws IOException {
        return SealingKeyFile.open(keyFile(name), PassphraseProvider.NONE).sealingKey();
    }

    private void rotate() throws IOException {
        ManagerApiClientFactory.forDataDirectory(cluster.dataDirectory("m1"))
                .call("POST", "/v1/sealing-key/rotate", null, Void.class);
    }

    private static FabricView view(ManagerServer server) {
        return server.fabric().view();
    }

    private static void awaitManagerKeys(ManagerServer server, int managers) {
        await().until(() -> view(server).nodes().stream()
                        .filter(node -> {
                            ManagerEndpoints services = node.services();
                            return services != null && services.key() != null;
                        })
                        .count()
                == managers);
    }

    /** Returns whether the key in a manager's key file decrypts all current cluster secrets. */
    private boolean hasCurrentKey(String name, ManagerServer server) throws IOException {
        return SealingKeyRotation.unsealsAll(view(server), readKey(name));
    }

    @Test
    void retriedRotationIsIdempotent() throws Exception {
        ManagerServer first = cluster.init("m1");
        awaitManagerKeys(first, 1);
        ControlClient client = ManagerApiClientFactory.forDataDirectory(cluster.dataDirectory("m1"));
        String path = "/v1/sealing-key/rotate";
        String response = client.call("POST", path, null, String.class, "once");
        await().until(() -> hasCurrentKey("m1", first));

        assertEquals(response, client.call("POST", path, null, String.class, "once"));
        assertEquals(2, view(first).sealingKeyState().generation());
        client.call("POST", "/v1/tokens", Map.of("role", "peer"), String.class, "another");
        ControlException reused =
                assertThrows(ControlException.class, () -> client.call("POST", path, null, String.class, "another"));
        assertEquals("request-id-reused", reused.slug());
        client.call("POST", path, null, String.class, "twice");
        assertEquals(3, view(first).sealingKeyState().generation());
    }

    @Test
    void rotationReachesAllManagersExceptRemovedOnes() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, Role.MGMT, 4);
        cluster.join("m2", token);
        ManagerServer offline = cluster.join("m3", token);
        ManagerServer removed = cluster.join("m4", token);
        awaitManagerKeys(first, 4);
        ManagerApiClientFactory.forDataDirectory(cluster.dataDirectory("m1"))
                .call("DELETE", "/v1/nodes/m4", null, Void.class);
        assertTrue(removed.awaitStop());
        byte[] before = readKey("m1");
        assertArrayEquals(before, readKey("m4"));
        await().until(() -> first.fabric().log().status().voters().size() == 3);
        offline.close();

        rotate();

        assertEquals(2, view(first).sealingKeyState().generation());
        assertEquals(3, view(first).sealingKeyState().wrapped().size());
        assertFalse(SealingKeyRotation.unsealsAll(view(first), before));
        await().until(() -> hasCurrentKey("m1", first) && hasCurrentKey("m2", first));
        // The removed manager still has its old key file, but it cannot unseal a copy of the state.
        SealingKeyFile oldKeyFile = SealingKeyFile.open(keyFile("m4"), PassphraseProvider.NONE);
        assertFalse(SealingKeyRotation.unsealsAll(view(first), oldKeyFile.sealingKey()));
        assertFalse(view(first).sealingKeyState().wrapped().values().stream()
                .anyMatch(wrapped -> canUnwrap(oldKeyFile, wrapped)));

        ManagerServer restarted = cluster.run("m3");
        await().until(() -> hasCurrentKey("m3", restarted));
        ManagerServer lateJoiner = cluster.join("m5", TestCluster.issueToken(first, Role.MGMT, 1));
        assertTrue(hasCurrentKey("m5", lateJoiner));
        awaitManagerKeys(first, 4);
        rotate();
        await().until(() ->
                hasCurrentKey("m5", lateJoiner) && hasCurrentKey("m3", restarted) && hasCurrentKey("m1", first));
        assertEquals(3, view(lateJoiner).sealingKeyState().generation());
    }

    private static boolean canUnwrap(SealingKeyFile file, Bytes wrapped) {
        try {
            file.managerKey().unwrap("any", wrapped);
            return true;
        } catch (io.wgfabric.core.crypto.CryptoException e) {
            return false;
        }
    }

    @Test
    void recoversNewKeyAfterCrashAtAnyStep() throws Exception {
        ManagerServer server = cluster.init("m1");
        byte[] before = Files.readAllBytes(keyFile("m1"));
        rotate();
        await().until(() -> hasCurrentKey("m1", server));
        // Take a snapshot, so that the wrapped keys are restored from it.
        server.fabric().log().snapshot().toCompletableFuture().join();
        server.close();
        byte[] after = Files.readAllBytes(keyFile("m1"));
        Path tempFile = keyFile("m1").resolveSibling("sealing.key.new");

        // Simulate a crash before the temporary file exists, while it is partly written, once it is complete, and after
        // the rename.
        List<byte @Nullable []> tempContents = new ArrayList<>();
        tempContents.add(null);
        tempContents.add(new byte[0]);
        tempContents.add(java.util.Arrays.copyOf(after, after.length / 2));
        tempContents.add(after);
        for (byte[] tempContent : tempContents) {
            Files.write(keyFile("m1"), before);
            if (tempContent != null) {
                Files.write(tempFile, tempContent);
            }
            try (ManagerServer restarted = cluster.run("m1")) {
                assertTrue(hasCurrentKey("m1", restarted));
                assertFalse(TestCluster.issueToken(restarted, Role.PEER, 1).isEmpty());
            }
            assertFalse(Files.exists(tempFile));
        }
        Files.write(keyFile("m1"), after);
        try (ManagerServer restarted = cluster.run("m1")) {
            assertTrue(hasCurrentKey("m1", restarted));
        }
    }

    @Test
    void supportsKeyFileOutsideDataDirectory() throws Exception {
        Path customPath = Files.createDirectory(root.resolve("usb")).resolve("the.key");
        ServerSettings settings = TestCluster.settings("m1").withSealingKey(customPath);
        ManagerServer.init(cluster.dataDirectory("m1"), settings, TestCluster.pools(), TestCluster.environment())
                .close();
        assertFalse(Files.exists(keyFile("m1")));
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(customPath)));

        cluster.run("m1").close();
        Path moved = Files.move(customPath, root.resolve("moved.key"));
        IOException missing = assertThrows(IOException.class, () -> cluster.run("m1"));
        assertTrue(String.valueOf(missing.getMessage()).contains("--sealing-key"), missing.getMessage());
        ManagerServer.run(cluster.dataDirectory("m1"), settings.withSealingKey(moved), TestCluster.environment())
                .close();
        cluster.run("m1");
    }

    @Test
    void doesNotOverwriteExistingKeyFile() throws Exception {
        Path existing = Files.writeString(root.resolve("taken"), "something");
        ServerSettings settings = TestCluster.settings("m1").withSealingKey(existing);

        IOException error = assertThrows(
                IOException.class,
                () -> ManagerServer.init(
                        cluster.dataDirectory("m1"), settings, TestCluster.pools(), TestCluster.environment()));

        assertTrue(String.valueOf(error.getMessage()).contains("already exists"), error.getMessage());
        assertEquals("something", Files.readString(existing));
        assertFalse(Files.exists(cluster.dataDirectory("m1")));
    }

    @Test
    void rejectsKeyFileWithLoosePermissions() throws Exception {
        cluster.init("m1").close();
        for (String mode : List.of("rw-r-----", "rw----r--", "rw--w----")) {
            Files.setPosixFilePermissions(keyFile("m1"), PosixFilePermissions.fromString(mode));

            IOException error = assertThrows(IOException.class, () -> cluster.run("m1"));

            assertTrue(String.valueOf(error.getMessage()).contains("chmod 600"), error.getMessage());
        }
        Files.setPosixFilePermissions(keyFile("m1"), PosixFilePermissions.fromString("r--------"));
        cluster.run("m1");
    }

    @Test
    void rejectedJoinLeavesNoKeyFile() throws Exception {
        ManagerServer first = cluster.init("m1");
        String token = TestCluster.issueToken(first, Role.MGMT, 1);
        Path customPath = root.resolve("m2.key");

        assertThrows(
                ControlException.class,
                () -> ManagerServer.join(
                        cluster.dataDirectory("m2"),
                        TestCluster.settings("m2").withSealingKey(customPath),
                        token.substring(0, token.length() - 6) + "AAAAAA",
                        TestCluster.environment()));

        assertFalse(Files.exists(customPath));
        assertFalse(Files.exists(cluster.dataDirectory("m2")));
    }

    @Test
    void encryptedKeyFileStaysEncryptedAfterRotation() throws Exception {
        ManagerServer first = cluster.init("m1", withPassphrase("correct horse"));
        ManagerServer second =
                cluster.join("m2", TestCluster.issueToken(first, Role.MGMT, 1), withPassphrase("battery staple"));
        awaitManagerKeys(first, 2);
        rotate();
        byte[] sealingKey = new byte[0];
        for (String name : List.of("m1", "m2")) {
            PassphraseProvider passphrase = withPassphrase(name.equals("m1") ? "correct horse" : "battery staple")
                    .passphrase();
            await().until(() -> SealingKeyRotation.unsealsAll(
                    view(first), SealingKeyFile.open(keyFile(name), passphrase).sealingKey()));
            sealingKey = SealingKeyFile.open(keyFile(name), passphrase).sealingKey();
        }
        assertEquals(SecretCipher.KEY_BYTES, sealingKey.length);
        second.close();
        byte[] before = Files.readAllBytes(keyFile("m2"));

        IOException missing = assertThrows(IOException.class, () -> cluster.run("m2"));
        assertTrue(String.valueOf(missing.getMessage()).contains("FABRIC_PASSPHRASE"), missing.getMessage());
        IOException wrong = assertThrows(IOException.class, () -> cluster.run("m2", withPassphrase("battery stable")));
        assertTrue(String.valueOf(wrong.getMessage()).contains("the passphrase is wrong"), wrong.getMessage());
        assertArrayEquals(before, Files.readAllBytes(keyFile("m2")));
        cluster.run("m2", withPassphrase("battery staple"));
    }

    @Test
    void shortPassphraseFailsInitWithoutLeavingFiles() {
        IOException error = assertThrows(IOException.class, () -> cluster.init("m1", withPassphrase("short")));

        assertTrue(String.valueOf(error.getMessage()).contains("8 to 1024"), error.getMessage());
        assertFalse(Files.exists(cluster.dataDirectory("m1")));
    }

    private record CliResult(int status, String out, String err) {}

    private static CliResult runCli(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine commandLine = FabricCommand.commandLine();
        commandLine.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        int status = commandLine.execute(arguments);
        return new CliResult(status, out.toString(), err.toString());
    }

    @Test
    void setsChangesAndRemovesPassphraseOffline() throws Exception {
        ManagerServer server = cluster.init("m1");
        String data = cluster.dataDirectory("m1").toString();
        String firstFile =
                Files.writeString(root.resolve("one"), "first passphrase\n").toString();
        String secondFile =
                Files.writeString(root.resolve("two"), "second passphrase").toString();

        CliResult running = runCli("server", "passphrase", "--data", data, "--new-passphrase-file", firstFile);
        assertEquals(1, running.status());
        assertTrue(running.err().contains("stop it first"), running.err());
        server.close();
        byte[] key = readKey("m1");

        assertEquals(
                0,
                runCli("server", "passphrase", "--data", data, "--new-passphrase-file", firstFile)
                        .status());
        byte[] locked = Files.readAllBytes(keyFile("m1"));
        CliResult wrong = runCli(
                "server",
                "passphrase",
                "--data",
                data,
                "--passphrase-file",
                secondFile,
                "--new-passphrase-file",
                secondFile);
        assertEquals(1, wrong.status());
        assertEquals(1, wrong.err().lines().count(), wrong.err());
        assertTrue(wrong.err().contains("the passphrase is wrong"), wrong.err());
        assertArrayEquals(locked, Files.readAllBytes(keyFile("m1")));
        assertEquals(
                0,
                runCli(
                                "server",
                                "passphrase",
                                "--data",
                                data,
                                "--passphrase-file",
                                firstFile,
                                "--new-passphrase-file",
                                secondFile)
                        .status());
        assertNotEquals(
                0,
                runCli("server", "passphrase", "--data", data, "--passphrase-file", firstFile, "--remove")
                        .status());
        assertEquals(
                0,
                runCli("server", "passphrase", "--data", data, "--passphrase-file", secondFile, "--remove")
                        .status());
        assertArrayEquals(key, readKey("m1"));
        assertEquals(2, runCli("server", "passphrase", "--data", data).status());
    }

    @Test
    void rotateCommandRequiresAdmin() throws Exception {
        ManagerServer server = cluster.init("m1");
        String data = cluster.dataDirectory("m1").toString();

        CliResult result = runCli("server", "rotate-sealing-key", "--data", data);
        assertEquals(0, result.status(), result.err());
        assertTrue(result.out().contains("generation 2"), result.out());
        String status = runCli("status", "--data", data).out();
        assertTrue(status.contains("Sealing key   generation 2"), status);
        assertTrue(status.contains("Feature level " + FeatureLevels.LATEST + "\n"), status);

        cluster.join("m2", TestCluster.issueToken(server, Role.MGMT, 1));
        // The second manager has no operator file, so the CLI authenticates with the manager's certificate.
        CliResult error = runCli(
                "server",
                "rotate-sealing-key",
                "--data",
                cluster.dataDirectory("m2").toString());
        assertEquals(1, error.status());
        assertTrue(error.err().contains("permission denied"), error.err());
    }
}

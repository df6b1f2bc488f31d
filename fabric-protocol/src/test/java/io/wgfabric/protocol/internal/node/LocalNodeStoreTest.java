package io.wgfabric.protocol.internal.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LocalNodeStoreTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);

    @TempDir
    Path temp;

    private LocalNodeStore store() {
        return new LocalNodeStore(temp.resolve("node"));
    }

    private LocalNodeStore joined() throws IOException {
        LocalNodeStore store = store();
        store.beginJoin("hash");
        complete(store);
        return store;
    }

    private static void complete(LocalNodeStore store) throws IOException {
        KeyPair tls = store.pendingTlsKeys();
        CertificateAuthority ca = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), Instant.now());
        NodeId id = NodeId.of(1);
        var identity = new IdentityStore.Identity(
                CLUSTER, id, new NodeName("a"), NodeRole.PEER, List.of("192.0.2.1:7443"), "wgf0", 51820, 51821, null);
        var certificate = Certificates.encode(
                ca.issueNode(tls.getPublic(), new NodeIdentity(CLUSTER, NodeRole.PEER, id), Instant.now()));
        store.completeJoin(
                identity, tls.getPrivate(), certificate, TrustBundle.of(ca.certificate()), SignedNetmap.of("a.b.c"));
    }

    @Test
    void stateSurvivesRestart() throws IOException {
        LocalNodeStore store = joined();
        LocalNodeStore reopened = store();
        assertTrue(reopened.hasJoined());
        assertEquals(store.identity(), reopened.identity());
        assertEquals(store.publicKeys(), reopened.publicKeys());
        assertEquals(SignedNetmap.of("a.b.c"), reopened.netmapFile().read().orElseThrow());
        assertEquals(store.identityStore().tlsKey(), reopened.identityStore().tlsKey());
    }

    @Test
    void filesAreReadableOnlyByOwner() throws IOException {
        joined();
        try (Stream<Path> files = Files.walk(temp.resolve("node"))) {
            for (Path file : files.toList()) {
                String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
                assertEquals(Files.isDirectory(file) ? "rwx------" : "rw-------", mode, file.toString());
            }
        }
    }

    @Test
    void secretFilesIncludeEveryPrivateKey() {
        assertEquals(
                Stream.of("wireguard.json", "preshared-keys.json", "gateway-keys.json", "tls.key")
                        .map(store().directory()::resolve)
                        .toList(),
                store().files().secretFiles());
    }

    @Test
    void interruptedJoinReusesRequestId() throws IOException {
        RequestId first = store().beginJoin("hash");
        assertEquals(first, store().beginJoin("hash"));
        assertNotEquals(first, store().beginJoin("another token"));
    }

    @Test
    void rejectedJoinLeavesNoFiles() throws IOException {
        LocalNodeStore store = store();
        store.beginJoin("hash");
        store.erase();
        assertFalse(Files.exists(temp.resolve("node")));
    }

    /** Tests erasing a directory that cannot be deleted. A path that ends in a dot simulates a mount point. */
    @Test
    void undeletableDirectoryIsLeftEmpty() throws IOException {
        LocalNodeStore store = new LocalNodeStore(temp.resolve("node").resolve("."));
        store.beginJoin("hash");
        store.erase();
        try (Stream<Path> remaining = Files.list(temp.resolve("node"))) {
            assertEquals(List.of(), remaining.toList());
        }
    }

    @Test
    void eraseKeepsUnrelatedFiles() throws IOException {
        LocalNodeStore store = joined();
        Files.writeString(temp.resolve("node").resolve("mine.txt"), "mine");
        store.erase();
        assertTrue(Files.exists(temp.resolve("node").resolve("mine.txt")));
        assertFalse(store.hasJoined());
    }

    @Test
    void reportsCorruptFile() throws IOException {
        joined();
        Files.writeString(temp.resolve("node").resolve("node.json"), "{");
        assertFailsWith(IOException.class, "is corrupt", () -> store().identity());
    }

    @Test
    void nextKeySurvivesRestartAndIsPromoted() throws IOException {
        LocalNodeStore store = joined();
        PrivateKey next = PrivateKey.generate(new SecureRandom());
        store.keyStore().saveKeys(store.keyStore().keys().withNext(InterfaceSlot.MAIN, next));
        WireGuardKeys restarted = store().keyStore().keys();
        assertEquals(next, restarted.next(InterfaceSlot.MAIN));
        assertEquals(next, restarted.promoted(InterfaceSlot.MAIN).current(InterfaceSlot.MAIN));
        assertFalse(restarted.toString().contains("PrivateKey("), "toString() must not contain private keys");
    }

    /**
     * Makes the next write of the named file fail. Simulates a crash by putting a directory at the file's temporary
     * path.
     */
    private Path block(String name) throws IOException {
        Path file = temp.resolve("node").resolve(name);
        return Files.createDirectories(file.resolveSibling(name + ".new").resolve("blocker"));
    }

    /** Makes a blocked file writable again. Leaves a half-written temporary file, as a crash would. */
    private static void unblock(Path blocker) throws IOException {
        Files.delete(blocker);
        Files.delete(blocker.getParent());
        Files.writeString(blocker.getParent(), "{\"half");
    }

    @ParameterizedTest
    @ValueSource(strings = {"wireguard.json", "tls.key", "tls.pub", "pending-join.json"})
    void neverReusesRequestIdWithDifferentKeys(String name) throws IOException {
        RequestId first = store().beginJoin("hash");
        NodePublicKeys keys = store().publicKeys();
        KeyPair tls = store().pendingTlsKeys();
        Path blocker = block(name);
        assertThrows(IOException.class, () -> store().beginJoin("another token"));
        unblock(blocker);
        assertNotEquals(
                first,
                store().beginJoin("hash"),
                "a new request ID is required once the first attempt's keys are deleted");
        assertNotEquals(keys, store().publicKeys());
        assertNotEquals(tls.getPublic(), store().pendingTlsKeys().getPublic());
        assertEquals(store().identityStore().tlsKey(), store().pendingTlsKeys().getPrivate());
    }

    @ParameterizedTest
    @ValueSource(strings = {"wireguard.json", "tls.key", "tls.pub", "pending-join.json"})
    void interruptedBeginJoinCanBeRetried(String name) throws IOException {
        Path blocker = block(name);
        assertThrows(IOException.class, () -> store().beginJoin("hash"));
        unblock(blocker);
        RequestId request = store().beginJoin("hash");
        NodePublicKeys keys = store().publicKeys();
        assertEquals(request, store().beginJoin("hash"));
        assertEquals(keys, store().publicKeys());
    }

    @ParameterizedTest
    @ValueSource(strings = {"tls.key", "tls.crt", "trust-bundle.json", "node.json"})
    void interruptedCompleteJoinCanBeRetried(String name) throws IOException {
        RequestId request = store().beginJoin("hash");
        NodePublicKeys keys = store().publicKeys();
        PublicKey tls = store().pendingTlsKeys().getPublic();
        Path blocker = block(name);
        assertThrows(IOException.class, () -> complete(store()));
        unblock(blocker);
        assertFalse(store().hasJoined());
        assertEquals(request, store().beginJoin("hash"), "the request ID must be reused to get the original response");
        assertEquals(keys, store().publicKeys());
        assertEquals(tls, store().pendingTlsKeys().getPublic());
        complete(store());
        assertTrue(store().hasJoined());
        assertFalse(store().isJoining());
        assertEquals(keys, store().publicKeys());
    }

    @Test
    void interruptedKeyWriteKeepsOldKeys() throws IOException {
        LocalNodeStore store = joined();
        WireGuardKeys before = store.keyStore().keys();
        Path blocker = block("wireguard.json");
        PrivateKey next = PrivateKey.generate(new SecureRandom());
        assertThrows(IOException.class, () -> store.keyStore().saveKeys(before.withNext(InterfaceSlot.MAIN, next)));
        unblock(blocker);
        assertEquals(before, store().keyStore().keys());
        store().keyStore().saveKeys(before.withNext(InterfaceSlot.MAIN, next));
        assertEquals(next, store().keyStore().keys().next(InterfaceSlot.MAIN));
    }

    @ParameterizedTest
    @ValueSource(strings = {"node.json", "wireguard.json", "tls.key", "tls.crt", "trust-bundle.json"})
    void newJoinDiscardsFilesFromInterruptedErase(String name) throws IOException {
        joined();
        Path directory = temp.resolve("node");
        Files.writeString(directory.resolve("latest-version.json"), "{\"epoch\":9,\"revision\":9}");
        Path file = directory.resolve(name);
        Files.delete(file);
        Path blocker = Files.createDirectories(file.resolve("blocker"));
        assertThrows(IOException.class, () -> store().erase());
        Files.delete(blocker);
        assertFalse(store().hasJoined() && !name.equals("node.json"));
        Files.delete(file);
        store().beginJoin("hash");
        try (Stream<Path> remaining = Files.list(directory)) {
            assertEquals(
                    Set.of("pending-join.json", "tls.key", "tls.pub", "wireguard.json"),
                    remaining.map(path -> String.valueOf(path.getFileName())).collect(Collectors.toSet()));
        }
    }

    @Test
    void directoryCreationErrorSuggestsDataOption() throws IOException {
        Path file = Files.writeString(temp.resolve("file"), "");
        assertFailsWith(IOException.class, "--data", () -> new LocalNodeStore(file.resolve("node")).beginJoin("hash"));
    }

    private static void assertFailsWith(Class<? extends Throwable> type, String messagePart, Executable action) {
        String message = String.valueOf(assertThrows(type, action).getMessage());
        assertTrue(message.contains(messagePart), message);
    }
}

package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.core.internal.crypto.PassphraseCipher;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the software ships no secrets and never generates the same one twice. */
class NoDefaultSecretsTest {
    private static final int NONCE_HEX_LENGTH = 24;

    // CVE-2022-23650, CVE-2023-32077, CVE-2025-10678: hard-coded keys, a default admin.
    @Test
    void twoInstallsShareNoKeys(@TempDir Path root) throws Exception {
        Map<String, String> first = installAndCollectSecrets(root.resolve("one"));
        Map<String, String> second = installAndCollectSecrets(root.resolve("two"));

        assertEquals(first.keySet(), second.keySet());
        Set<String> expected = Set.of("sealing.key", "operator.json", "node/tls.key", "node/wireguard.json", "id");
        assertTrue(first.keySet().containsAll(expected), first.keySet().toString());
        Set<String> all = new HashSet<>(first.values());
        all.addAll(second.values());
        assertEquals(2 * first.size(), all.size(), "all secrets must be distinct");
    }

    /**
     * Returns the secrets of a newly installed cluster. These include owner-only files, encrypted secrets and public
     * keys.
     */
    private static Map<String, String> installAndCollectSecrets(Path root) throws Exception {
        Map<String, String> secrets = new LinkedHashMap<>();
        Path data;
        try (TestCluster cluster = new TestCluster(root)) {
            ManagerServer server = cluster.init("m1");
            data = cluster.dataDirectory("m1");
            FabricStateView view = server.fabric().view();
            secrets.put("id", view.cluster().orElseThrow().id().text());
            secrets.put("ca", view.cluster().orElseThrow().caCertificate().hex());
            view.sealedSecrets().forEach((name, ciphertext) -> secrets.put("sealed " + name, ciphertext.hex()));
            for (String name : List.of("token-key-1", "netmap-key-1")) {
                secrets.put(name, view.publicKey(name).orElseThrow().hex());
            }
            for (InterfaceSlot slot : InterfaceSlot.values()) {
                secrets.put("wireguard " + slot, server.self().keys().key(slot).toString());
            }
        }
        try (Stream<Path> tree = Files.walk(data)) {
            for (Path file : tree.filter(Files::isRegularFile).sorted().toList()) {
                boolean ownerOnly = Files.getPosixFilePermissions(file).size() == 2;
                // These files hold no secrets, only the format, the epoch and the managers' addresses.
                boolean nonSecret = Stream.of("format.json", "release.json", "epoch.json", "managers.json")
                        .anyMatch(file::endsWith);
                if (ownerOnly && !nonSecret && !file.startsWith(data.resolve("raft")) && Files.size(file) > 0) {
                    String name = data.relativize(file).toString();
                    secrets.put(name, Bytes.sha256(Files.readAllBytes(file)).hex());
                }
            }
        }
        return secrets;
    }

    @Test
    void freshInstallHasNoDefaultCredential() throws Exception {
        try (TestManager manager = TestManager.start()) {
            String id = manager.operator.id().text();
            String zeroSecret = Base64.getUrlEncoder().withoutPadding().encodeToString(new byte[32]);
            for (String guess : List.of(
                    "",
                    "admin",
                    "admin:admin",
                    "wgfop.",
                    "wgfop..",
                    "wgfop." + id + ".",
                    "wgfop." + id + "." + zeroSecret,
                    OperatorCredential.generate().reveal())) {
                TestRestClient client = new TestRestClient(manager.port(), TlsContexts.context(manager.trust()), guess);
                for (String path : List.of("/v1/nodes", "/v1/tokens", "/v1/audit", "/v1/backup", "/v1/status")) {
                    assertEquals(401, client.send("GET", path).status(), "'" + guess + "' at " + path);
                }
            }
        }
    }

    // CVE-2024-41260: a static IV.
    @Test
    void noncesAreNeverReused() throws Exception {
        byte[] secret = new byte[32];
        SecretCipher sealer = new SecretCipher(SecretCipher.generateKey());
        PassphraseCipher lock = PassphraseCipher.create("correct horse".getBytes(StandardCharsets.UTF_8));
        Set<String> nonces = new HashSet<>();
        int count = 0;
        for (; count < 2_000; count++) {
            nonces.add(nonce(sealer.seal("same", secret)));
        }
        for (int i = 0; i < 200; i++, count++) {
            nonces.add(Bytes.of(lock.encrypt(secret).nonce()).hex());
        }
        try (TestManager manager = TestManager.start()) {
            for (Bytes sealed : manager.view().sealedSecrets().values()) {
                nonces.add(nonce(sealed));
                count++;
            }
            String backup = manager.operatorClient().send("GET", "/v1/backup").body();
            assertNotEquals(
                    backup,
                    manager.operatorClient().send("GET", "/v1/backup").body(),
                    "two backups of the same state must differ");
        }
        assertEquals(count, nonces.size());
    }

    /** Returns the nonce of an encrypted secret. The nonce follows the leading format byte. */
    private static String nonce(Bytes sealed) {
        return sealed.hex().substring(2, 2 + NONCE_HEX_LENGTH);
    }
}

package io.wgfabric.cli.server;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.core.internal.crypto.PemFiles;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.manager.internal.storage.TlsSettings;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that curl verifies a real manager, with the cluster CA and with custom certificates made by OpenSSL. */
@Tag("api")
@SuppressWarnings("NullAway.Init")
class HttpsCertificateTest {
    private static final int CURL_VERIFICATION_FAILED = 60;
    private static final String P256_KEY = "ecparam -genkey -name prime256v1";

    @TempDir
    private Path root;

    private ManagerProcess manager;

    @BeforeEach
    void startManager() throws IOException {
        manager = new ManagerProcess(root, "m1");
        manager.init(Map.of());
        exportCa();
    }

    @AfterEach
    void stopManager() {
        manager.kill();
    }

    @Test
    void clusterCaVerifiesTheManagersNamesAcrossRestartsAndRotation() throws Exception {
        for (String host : List.of(manager.host(), "m1", "m1.fabric.internal", "localhost", "[::1]")) {
            assertEquals(0, curl("ca.pem", host), host);
        }
        assertEquals(CURL_VERIFICATION_FAILED, curl("ca.pem", "lb.example.net"));

        restart("--tls-san=LB.example.net", "--tls-san=2001:db8:0::1");
        restart();
        assertEquals(0, curl("ca.pem", "lb.example.net"));
        assertEquals(0, curl("ca.pem", "[2001:db8::1]"));

        await().untilAsserted(() -> assertExitCode(0, fabric("key", "rotate", "ca")));
        manager.awaitOutput("Renewed the manager certificate");
        assertEquals(0, curl("ca.pem", "lb.example.net"));
        exportCa();
        assertEquals(0, curl("ca.pem", "lb.example.net"));
        List<X509Certificate> cas = PemFiles.readCertificates(root.resolve("ca.pem"));
        assertEquals(
                List.of(1, 1),
                cas.stream().map(X509Certificate::getBasicConstraints).toList(),
                "path lengths");
    }

    @Test
    void customCertificateIsReloadedWhileClusterClientsKeepTheClusterCa() throws Exception {
        String names = "DNS:*.example.net,IP:" + manager.host();
        createCertificate("tls", P256_KEY, names);
        restart("--tls-cert=" + root.resolve("tls.crt"), "--tls-key=" + root.resolve("tls.key"));
        assertEquals(0, curl("tls.crt", manager.host()));
        assertEquals(0, curl("ca.pem", "m1"));

        for (String key :
                List.of("genrsa -traditional", "genpkey -algorithm ed25519", "ecparam -genkey -name secp384r1")) {
            createCertificate("tls", key, names);
            await(key).atMost(Duration.ofSeconds(30)).until(() -> curl("tls.crt", "ui.example.net") == 0);
        }
        String token = fabric("token", "create", "--role=peer", "-o", "json")
                .json()
                .get("token")
                .asString();
        TestCluster.joinAsPeer(new LocalNodeStore(root.resolve("p1")), "p1", token);

        Files.writeString(root.resolve("tls.key"), "being renewed");
        manager.awaitOutput("Keeping the previous TLS certificate: " + root.resolve("tls.key"));
        assertEquals(0, curl("tls.crt", "ui.example.net"));

        restart();
        assertEquals(0, curl("ca.pem", manager.host()));
        restart("--tls-cert=none");
        assertEquals(
                TlsSettings.DEFAULT,
                ManagerServer.settings(manager.dataDirectory()).tlsOrDefault());
    }

    @Test
    void invalidOptionsAreRejectedAndChangeNothing() throws Exception {
        createCertificate("a", P256_KEY, "DNS:a.example.net");
        createCertificate("b", P256_KEY, "email:b@example.net");
        ServerSettings before = ManagerServer.settings(manager.dataDirectory());

        assertRejected("must be used together", "--tls-cert=a.crt");
        assertRejected("without a port", "--tls-san=lb.example.net:443");
        assertFilesRejected("does not match", "a.crt", "b.key");
        assertFilesRejected("contains no PEM certificate", "a.key", "a.crt");
        assertFilesRejected("no subject alternative name", "b.crt", "b.key");
        assertFilesRejected("cannot read", "a.crt", "missing.key");

        assertEquals(before, ManagerServer.settings(manager.dataDirectory()));
    }

    private void assertFilesRejected(String reason, String certificate, String key) {
        assertRejected(reason, "--tls-cert=" + root.resolve(certificate), "--tls-key=" + root.resolve(key));
    }

    private void assertRejected(String reason, String... options) {
        String output = assertThrows(IOException.class, () -> restart(options)).toString();
        assertTrue(output.contains(reason), output);
    }

    private void restart(String... options) throws IOException {
        manager.kill();
        manager.run(Map.of(), "is running at revision", options);
    }

    private CapturedCliResult fabric(String... arguments) {
        return CapturedCliResult.executeIn(manager.dataDirectory(), arguments);
    }

    private void exportCa() throws IOException {
        CapturedCliResult result = fabric("ca", "export");
        assertExitCode(0, result);
        Files.writeString(root.resolve("ca.pem"), result.out());
    }

    private void createCertificate(String file, String keyCommand, String names) throws Exception {
        assertEquals(0, run("openssl %s -out %s.key".formatted(keyCommand, file)));
        assertEquals(
                0,
                run("openssl req -x509 -subj /CN=test -key %s.key -out %s.crt -addext subjectAltName=%s"
                        .formatted(file, file, names)));
    }

    private int curl(String ca, String host) throws Exception {
        return run("curl -fs -m 20 --noproxy * --cacert %s --connect-to ::%s https://%s/healthz"
                .formatted(ca, manager.api(), host));
    }

    private int run(String command) throws Exception {
        return new ProcessBuilder(command.split(" "))
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
    }
}

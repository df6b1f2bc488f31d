package io.wgfabric.core.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.ClusterId;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** OpenSSL believes our certificates, held to RFC 5280 as strictly as Python does by itself from 3.13 on. */
@Timeout(60)
@Tag("interop")
class OpensslTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    private String pem(String name, X509Certificate certificate) throws IOException, GeneralSecurityException {
        byte[] line = "\n".getBytes(StandardCharsets.US_ASCII);
        Path file = folder.resolve(name);
        Files.writeString(
                file,
                "-----BEGIN CERTIFICATE-----\n"
                        + Base64.getMimeEncoder(64, line).encodeToString(certificate.getEncoded())
                        + "\n-----END CERTIFICATE-----\n");
        return file.toString();
    }

    private void verify(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("openssl", "verify", "-x509_strict"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), said);
    }

    @Test
    void certificatesOfNodesAndOfTheNextAuthorityAreInOrder() throws Exception {
        Instant now = Instant.now();
        CertificateAuthority old = CertificateAuthority.create(CLUSTER, Keys.generateP256(), now);
        KeyPair pair = Keys.generateP256();
        CertificateAuthority next = CertificateAuthority.create(CLUSTER, pair, now);
        NodeIdentity who = new NodeIdentity(CLUSTER, Role.MGMT, NodeId.of(3));
        String root = pem("old.pem", old.certificate());

        verify(
                "-CAfile",
                root,
                pem("node.pem", old.issueNode(Keys.generateP256().getPublic(), who, now)));
        verify(
                "-CAfile",
                root,
                "-untrusted",
                pem("cross.pem", old.certifyNext(pair.getPublic(), now)),
                pem("late.pem", next.issueNode(Keys.generateP256().getPublic(), who, now)));
    }
}

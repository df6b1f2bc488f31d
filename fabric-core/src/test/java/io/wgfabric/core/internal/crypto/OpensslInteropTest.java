package io.wgfabric.core.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that OpenSSL accepts the cluster's certificates. It uses strict RFC 5280 mode, which is the default since
 * Python 3.13.
 */
@Timeout(60)
@Tag("api")
class OpensslInteropTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private String pem(String name, X509Certificate certificate) throws IOException {
        return Files.writeString(directory.resolve(name), PemFiles.format(List.of(certificate)))
                .toString();
    }

    private void verify(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("openssl", "verify", "-x509_strict"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
    }

    @Test
    void opensslAcceptsNodeAndCrossCertificates() throws Exception {
        Instant now = Instant.now();
        CertificateAuthority oldCa = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), now);
        KeyPair newCaKey = KeyPairs.generateP256();
        CertificateAuthority newCa = CertificateAuthority.create(CLUSTER, newCaKey, now);
        NodeIdentity identity = new NodeIdentity(CLUSTER, NodeRole.MGMT, NodeId.of(3));
        String root = pem("old.pem", oldCa.certificate());

        String node = pem("node.pem", oldCa.issueNode(KeyPairs.generateP256().getPublic(), identity, now));
        verify("-CAfile", root, node);
        String cross = pem("cross.pem", oldCa.crossCertify(newCaKey.getPublic(), now));
        String late = pem("late.pem", newCa.issueNode(KeyPairs.generateP256().getPublic(), identity, now));
        verify("-CAfile", root, "-untrusted", cross, late);
    }
}

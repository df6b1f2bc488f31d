package io.wgfabric.manager.internal.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that secrets are compared in constant time. It scans the sources against an allowlist (see TS-2025-003). */
class ConstantTimeComparisonTest {
    private static final List<String> MODULES = List.of(
            "fabric-api",
            "fabric-protocol",
            "fabric-client",
            "fabric-core",
            "fabric-jgroups",
            "fabric-agent",
            "fabric-manager",
            "javalin-adapter",
            "fabric-cli");

    /** Matches array comparisons that return at the first difference. */
    private static final Pattern EARLY_EXIT_COMPARISON =
            Pattern.compile("Arrays\\.(equals|compare|mismatch|deepEquals)\\(");

    private static final Pattern SECRET_EQUALS = Pattern.compile(
            "(?i)(secret|passphrase|credential|private|sealingKey|plaintext)\\w*(\\(\\))?"
                    + "(\\.(toArray|hex|text|getEncoded|reveal)\\(\\))?\\.(equals|contentEquals|compareTo|equalsIgnoreCase)\\(");

    private static final Map<String, String> ALLOWED_FILES = Map.ofEntries(
            Map.entry("Address.java", "addresses are public"),
            Map.entry("Backup.java", "file magic number"),
            Map.entry("Bytes.java", "never holds a plaintext secret"),
            Map.entry("ClusterTrustManager.java", "certificates are public"),
            Map.entry("Format1Converter.java", "two encodings of the same state"),
            Map.entry("HistoryFingerprint.java", "datagram magic number"),
            Map.entry("IdentityStore.java", "certificates are public"),
            Map.entry("FabricStateReplica.java", "datagram topic"),
            Map.entry("PublicKey.java", "public keys"),
            Map.entry("StunMessage.java", "a CRC-32 checksum"),
            Map.entry("JsonSchemaGenerator.java", "method parameters"),
            Map.entry("SecretBuffer.java", "terminator bytes of a response"),
            Map.entry("SignatureProviderSelector.java", "common prefix of encoded public keys"),
            Map.entry("UapiCodec.java", "field names, not values"));

    private static Map<Path, String> sources() throws IOException {
        Map<Path, String> sources = new TreeMap<>();
        for (String module : MODULES) {
            Path root = Path.of("..", module, "src", "main", "java");
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file :
                        files.filter(f -> f.toString().endsWith(".java")).toList()) {
                    sources.put(file, Files.readString(file));
                }
            }
        }
        assertTrue(sources.size() > 150, "expected to scan all source files, but found only " + sources.size());
        return sources;
    }

    private static Set<String> filesMatching(Pattern pattern) throws IOException {
        TreeSet<String> files = new TreeSet<>();
        sources().forEach((file, text) -> {
            if (pattern.matcher(text).find()) {
                files.add(String.valueOf(file.getFileName()));
            }
        });
        return files;
    }

    @Test
    void earlyExitComparisonsUseOnlyPublicData() throws IOException {
        Set<String> unlisted = new TreeSet<>(filesMatching(EARLY_EXIT_COMPARISON));
        assertTrue(unlisted.contains("PublicKey.java"), "the scan should find the known comparison in PublicKey.java");
        unlisted.removeAll(ALLOWED_FILES.keySet());
        assertEquals(
                Set.of(),
                unlisted,
                "unlisted early-exit comparisons; if they involve no secrets, add them to ALLOWED_FILES");
    }

    @Test
    void secretsAreNotComparedWithEquals() throws IOException {
        assertEquals(Set.of(), filesMatching(SECRET_EQUALS));
        assertTrue(SECRET_EQUALS.matcher("given.secret().equals(other)").find());
        assertTrue(SECRET_EQUALS.matcher("if (passphrase.contentEquals(text))").find());
    }

    @Test
    void credentialsAreComparedInConstantTime() throws IOException {
        assertEquals(Set.of("OperatorCredential.java"), filesMatching(Pattern.compile("\\bsecretHash\\(\\)")));
        assertEquals(
                Set.of("OperatorCredential.java"),
                filesMatching(Pattern.compile("MessageDigest\\.isEqual\\([^;]*secretHash\\(\\)")));
        assertTrue(filesMatching(Pattern.compile("MessageDigest\\.isEqual\\(bytes, key\\.bytes\\)"))
                .contains("PrivateKey.java"));
    }
}

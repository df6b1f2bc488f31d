package io.wgfabric.protocol.internal.crypto;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Tests join token interoperability with the npm {@code jose} library. The library must verify a token with the
 * cluster's public key and reject every modified token. Requires Node.js, npm and access to the npm registry.
 */
@Timeout(180)
@Tag("api")
class JoseInteropTest {
    private static final String LIBRARY = "jose@6.3.3";

    private static final Path WORK_DIRECTORY = Path.of("target", "jose");
    private static final ClusterId CLUSTER = ClusterId.of(1);

    private final KeyPair keyPair = KeyPairs.generateEd25519();

    /** Runs a command in the work directory and returns its standard output. */
    private static String run(String failureMessage, String... command) throws IOException, InterruptedException {
        File out = WORK_DIRECTORY.resolve(command[0] + ".out").toFile();
        File errors = WORK_DIRECTORY.resolve(command[0] + ".err").toFile();
        Process process;
        try {
            process = new ProcessBuilder(command)
                    .directory(WORK_DIRECTORY.toFile())
                    .redirectOutput(out)
                    .redirectError(errors)
                    .start();
        } catch (IOException e) {
            throw new AssertionError("this test requires the program '" + command[0] + "'", e);
        }
        boolean exited = process.waitFor(120, TimeUnit.SECONDS);
        process.destroyForcibly();
        if (!exited || process.exitValue() != 0) {
            throw new AssertionError(failureMessage + "; see " + errors.getAbsolutePath());
        }
        return Files.readString(out.toPath());
    }

    @Test
    void independentLibraryAcceptsOnlyValidToken() throws Exception {
        Files.createDirectories(WORK_DIRECTORY);
        Files.writeString(WORK_DIRECTORY.resolve("package.json"), "{\"private\":true}");
        String failure = "npm failed to install " + LIBRARY;
        run(failure, "npm", "install", "--no-audit", "--no-fund", "--no-save", "--ignore-scripts", LIBRARY);
        Files.copy(
                Path.of("src", "test", "js", "verify.mjs"),
                WORK_DIRECTORY.resolve("verify.mjs"),
                StandardCopyOption.REPLACE_EXISTING);
        Map<String, String> tokens = tokens();
        String key = Base64.getMimeEncoder().encodeToString(keyPair.getPublic().getEncoded());
        Map<String, Object> input = Map.ofEntries(
                Map.entry("key", "-----BEGIN PUBLIC KEY-----\n" + key + "\n-----END PUBLIC KEY-----\n"),
                Map.entry("issuer", CLUSTER.text()),
                Map.entry("audience", JoinToken.AUDIENCE),
                Map.entry("type", JoinToken.TYPE),
                Map.entry("tokens", tokens));
        Files.writeString(WORK_DIRECTORY.resolve("question.json"), Json.mapper().writeValueAsString(input));

        JsonNode output = Json.mapper().readTree(run("verify.mjs failed", "node", "verify.mjs", "question.json"));

        Map<String, String> expected = new TreeMap<>();
        tokens.keySet().forEach(name -> expected.put(name, name.startsWith("genuine") ? "verified" : "refused"));
        Map<String, String> actual = new TreeMap<>();
        output.properties()
                .forEach(entry -> actual.put(entry.getKey(), entry.getValue().asString("")));
        assertEquals(expected, actual);
        // The fabric's verifier agrees, except that it leaves expiry to the state machine.
        JoinTokenCodec codec = new JoinTokenCodec(CLUSTER, keyPair.getPrivate(), keyPair.getPublic());
        tokens.forEach((name, token) -> assertEquals(
                name.startsWith("genuine") || name.equals("expired"),
                codec.verify(token) instanceof JoinTokenCodec.Verification.Valid,
                name));
    }

    private String token(ClusterId cluster, KeyPair signer, Duration lifetime) {
        return new JoinTokenCodec(cluster, signer.getPrivate(), signer.getPublic())
                .sign(new JoinToken(
                        cluster,
                        TokenId.of(7),
                        NodeRole.PEER,
                        Instant.now().minusSeconds(7_200),
                        Instant.now().plus(lifetime),
                        Bytes.of(new byte[32]),
                        List.of("m1.example.net:7443"),
                        List.of(),
                        false));
    }

    private Map<String, String> tokens() {
        String genuine = token(CLUSTER, keyPair, Duration.ofHours(1));
        String[] parts = genuine.split("\\.", -1);
        Map<String, String> tokens = new LinkedHashMap<>();
        tokens.put("genuine", genuine);
        tokens.put("expired", token(CLUSTER, keyPair, Duration.ofHours(-1)));
        tokens.put("signed by another key", token(CLUSTER, KeyPairs.generateEd25519(), Duration.ofHours(1)));
        tokens.put("issued by another cluster", token(ClusterId.of(2), keyPair, Duration.ofHours(1)));
        tokens.put("algorithm none", encoded("{\"alg\":\"none\"}") + "." + parts[1] + ".");
        tokens.put("missing signature", parts[0] + "." + parts[1] + ".");
        tokens.put("replaced header", encoded("{\"alg\":\"HS256\"}") + "." + parts[1] + "." + parts[2]);
        for (int part = 0; part < parts.length; part++) {
            for (int index = 1; index < parts[part].length() - 1; index += Math.max(1, parts[part].length() / 12)) {
                String[] altered = parts.clone();
                char replacement = parts[part].charAt(index) == 'A' ? 'B' : 'A';
                altered[part] = parts[part].substring(0, index) + replacement + parts[part].substring(index + 1);
                tokens.put("modified in part " + part + " at index " + index, String.join(".", altered));
            }
        }
        return tokens;
    }

    private static String encoded(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}

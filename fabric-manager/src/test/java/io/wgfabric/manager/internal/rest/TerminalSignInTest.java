package io.wgfabric.manager.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.manager.ClusterKeyring;
import io.wgfabric.manager.internal.oidc.TerminalSignInClient;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.storage.OperatorCredentialFile;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.Certificates;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests the device flow that managers run for the CLI, and the CLI's handling of rotating refresh tokens. */
@Tag("slow")
class TerminalSignInTest extends SingleSignOnTestBase {
    private final TerminalSignInClient client = ManagerApiClientFactory.signInClient();

    @TempDir
    private Path directory;

    @Test
    void pollingReportsTheProvidersState() throws Exception {
        JsonNode device = json(startDeviceSignIn());
        provider.reply("/token", 428, Map.of("error", "authorization_pending"));
        assertResponse(200, "\"authorization_pending\"", requestToken("deviceCode", device));
        provider.reply("/token", 429, Map.of("error", "slow_down"));
        assertResponse(200, "\"slow_down\"", requestToken("deviceCode", device));
        provider.reply("/token", 502, "");
        assertResponse(200, "HTTP status 502", requestToken("deviceCode", device));
        provider.reply("/token", 400, Map.of("error", "access_denied"));
        assertResponse(401, "access_denied", requestToken("deviceCode", device));
    }

    @Test
    void credentialIsSmallAndFollowsTheSettings() throws Exception {
        List<String> groups = Stream.concat(
                        Stream.generate(() -> UUID.randomUUID().toString()).limit(500),
                        Stream.of("operators", "admins"))
                .toList();
        String credential = json(signInTerminal(alice().claim("groups", groups)))
                .path("credential")
                .asString();
        assertTrue(credential.length() < 500);
        assertResponse(200, "\"admin\"", getSession(bearer(credential)).get());
        configure(Map.of("roles", Map.of("admins", "viewer")));
        assertResponse(200, "\"viewer\"", getSession(bearer(credential)).get());
        manager.clock.advance(provider.settings().recheck());
        assertResponse(401, "expired", getSession(bearer(credential)).get());
    }

    @Test
    void tokensAreBoundToTheirPurposeClusterAndClient() throws Exception {
        JsonNode tokens = json(signInTerminal(alice()));
        String credential = tokens.path("credential").asString();
        assertEquals(401, status(bearer(tokens.path("refreshToken").asString().replace("wgfrefresh.", "wgfuser."))));
        assertEquals(401, status(bearer(credential + "AAAA")));
        try (TestManager other = TestManager.start()) {
            other.submit(new Command.SetIdentityProvider(provider.settings()));
            assertEquals(
                    401,
                    other.bearerClient(credential).send("GET", "/v1/session").status());
        }
        configure(Map.of("client", "other"));
        assertEquals(401, status(bearer(credential)));
        assertResponse(401, "have changed", requestToken("refreshToken", tokens));
    }

    @Test
    void forgedRefreshTokensAreLimitedWithoutBlockingUsers() throws Exception {
        JsonNode tokens = json(signInTerminal(alice()));
        JsonNode forged = Json.mapper().createObjectNode().put("refreshToken", "wgfrefresh.AAAA");
        for (int i = 0; i < ANONYMOUS_BURST; i++) {
            requestToken("refreshToken", forged);
        }
        assertEquals(429, requestToken("refreshToken", forged).status());
        assertResponse(200, "credential", requestToken("refreshToken", tokens));
    }

    /** Signs in, and returns a credential file that is due for a refresh. */
    private Path dueFile() throws Exception {
        provider.nextIdToken = provider.sign(alice());
        ClusterKeyring keyring = manager.context.keyring();
        var base = new OperatorCredentialFile(
                keyring.cluster(),
                List.of("127.0.0.1:" + manager.port()),
                Certificates.encode(keyring.ca().certificate()),
                "");
        ObjectNode contents =
                Json.mapper().valueToTree(client.signIn(base, device -> assertEquals("ABCD", device.userCode())));
        contents.withObjectProperty("signIn").put("renewAt", Instant.EPOCH.toString());
        return Files.writeString(directory.resolve("user.json"), contents.toString());
    }

    @Test
    void concurrentCommandsShareOneRefresh() throws Exception {
        Path file = dueFile();
        ExecutorService commands = Executors.newCachedThreadPool();
        try {
            Callable<String> command = () -> client.readCurrent(file).credential();
            for (Future<String> credential : commands.invokeAll(Collections.nCopies(4, command))) {
                assertEquals(200, status(bearer(credential.get())));
            }
        } finally {
            commands.shutdownNow();
        }
        assertEquals(2, provider.issued.get());
        try (FileChannel other = FileChannel.open(Path.of(file + ".lock"), StandardOpenOption.WRITE)) {
            OperatorCredentialFile.update(file, current -> {
                assertThrows(OverlappingFileLockException.class, other::tryLock);
                return current;
            });
        }
    }

    @Test
    void rotatedRefreshTokenSurvivesAFailureOfUserInfo() throws Exception {
        Path file = dueFile();
        provider.nextIdToken = "";
        provider.reply("/userinfo", 503, "");
        assertThrows(IOException.class, () -> client.readCurrent(file));
        provider.reply("/userinfo", 200, Map.of("sub", "1", "groups", "operators"));
        assertResponse(
                200,
                "\"operator\"",
                getSession(bearer(client.readCurrent(file).credential())).get());
    }
}

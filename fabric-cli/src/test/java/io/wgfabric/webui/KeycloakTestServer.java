package io.wgfabric.webui;

import static org.awaitility.Awaitility.await;

import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;

/**
 * A real Keycloak server on loopback, unpacked by the {@code keycloak} Maven profile. The realms {@code staff} and
 * {@code others} have the same users, each with their name as password: alice is in the group network, bob in
 * developers, and carol in none.
 */
final class KeycloakTestServer implements AutoCloseable {
    static final String CLIENT = "fabric";
    static final String OTHER_CLIENT = "wiki";

    private static final String REALM_TEMPLATE = """
            {"realm": "%s", "enabled": true, "groups": [{"name": "network"}, {"name": "developers"}],
             "users": [%s, %s, %s], "clients": [%s, %s]}""";
    private static final String USER_TEMPLATE = """
            {"id": "%1$s-%2$s", "username": "%2$s", "enabled": true, "email": "%2$s@example.net", "firstName": "%2$s",
             "lastName": "Example", "groups": [%3$s], "credentials": [{"type": "password", "value": "%2$s"}]}""";

    /**
     * The JSON template of the Keycloak client for tests. It follows the runbook, and adds the password grant so
     * that tests can obtain tokens directly.
     */
    private static final String CLIENT_TEMPLATE = """
            {"clientId": "%s", "publicClient": true, "redirectUris": ["https://127.0.0.1:%d/ui/"], "directAccessGrantsEnabled": true,
             "attributes": {"oauth2.device.authorization.grant.enabled": "true", "oauth2.device.polling.interval": "1"},
             "protocolMappers": [{"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
               "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}}]}""";

    private final String baseUrl = "http://127.0.0.1:" + TestCluster.freePort();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Process process;

    /** Starts a Keycloak server that redirects signed-in users to the web UI on the given port. */
    KeycloakTestServer(Path logDir, int uiPort) throws IOException {
        Path home =
                Path.of(Objects.requireNonNull(System.getProperty("keycloak.home"), "this test requires -Pkeycloak"));
        Path imports = Files.createDirectories(home.resolve("data/import"));
        for (String realm : List.of("staff", "others")) {
            Files.writeString(
                    imports.resolve(realm + "-realm.json"),
                    REALM_TEMPLATE.formatted(
                            realm,
                            USER_TEMPLATE.formatted(realm, "alice", "\"network\""),
                            USER_TEMPLATE.formatted(realm, "bob", "\"developers\""),
                            USER_TEMPLATE.formatted(realm, "carol", ""),
                            CLIENT_TEMPLATE.formatted(CLIENT, uiPort),
                            CLIENT_TEMPLATE.formatted(OTHER_CLIENT, uiPort)));
        }
        Path log = logDir.resolve("keycloak.log");
        ProcessBuilder builder = new ProcessBuilder(
                        "sh",
                        home.resolve("bin/kc.sh").toString(),
                        "start-dev",
                        "--import-realm",
                        "--db=dev-mem",
                        "--http-host=127.0.0.1",
                        "--http-port=" + URI.create(baseUrl).getPort())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment()
                .putAll(Map.of(
                        "KC_BOOTSTRAP_ADMIN_USERNAME", "admin",
                        "KC_BOOTSTRAP_ADMIN_PASSWORD", "admin",
                        "JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms512m -Xmx1g"));
        process = builder.start();
        try {
            await().atMost(Duration.ofMinutes(5))
                    .until(() -> !process.isAlive() || Files.readString(log).contains("Listening on"));
            if (!process.isAlive()) {
                throw new IOException("Keycloak exited: " + Files.readString(log));
            }
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    String issuer(String realm) {
        return baseUrl + "/realms/" + realm;
    }

    String idToken(String realm, String client, String user) throws IOException, InterruptedException {
        return requestTokens(realm, client, user).path("id_token").asString();
    }

    private JsonNode requestTokens(String realm, String client, String user) throws IOException, InterruptedException {
        String form =
                "grant_type=password&scope=openid&client_id=" + client + "&username=" + user + "&password=" + user;
        return Json.mapper()
                .readTree(send(HttpRequest.newBuilder(URI.create(issuer(realm) + "/protocol/openid-connect/token"))
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .POST(HttpRequest.BodyPublishers.ofString(form))));
    }

    /** Disables a user of the {@code staff} realm through the admin API. */
    void disableUser(String user) throws IOException, InterruptedException {
        JsonNode adminTokens = requestTokens("master", "admin-cli", "admin");
        send(HttpRequest.newBuilder(URI.create(baseUrl + "/admin/realms/staff/users/staff-" + user))
                .header(
                        "Authorization",
                        "Bearer " + adminTokens.path("access_token").asString())
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString("{\"enabled\": false}")));
    }

    private String send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response =
                http.send(request.timeout(Duration.ofMinutes(1)).build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() >= 300) {
            throw new IOException("Keycloak returned HTTP " + response.statusCode() + ": " + response.body());
        }
        return response.body();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }
}

package io.wgfabric.webui;

import com.microsoft.playwright.Page;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;

/**
 * A real Keycloak server on loopback, unpacked by the {@code keycloak} Maven profile. Its realm is {@code staff}.
 * The confidential client gets groups only from the UserInfo endpoint.
 */
final class KeycloakTestServer extends IdentityProviderProcess {
    private static final String REALM_TEMPLATE = """
            {"realm": "%s", "enabled": true,
             "groups": [{"name": "network"}, {"id": "%1$s-developers", "name": "developers"}, {"id": "%1$s-employees", "name": "employees"}],
             "revokeRefreshToken": true, "accessTokenLifespan": %d, "users": [%s, %s, %s, %s, %s, %s], "clients": [%s, %s]}""";
    private static final String USER_TEMPLATE = """
            {"id": "%1$s-%2$s", "username": "%2$s", "enabled": true, "email": "%2$s@example.net", "firstName": "%2$s",
             "lastName": "Example", "groups": [%3$s], "realmRoles": ["offline_access"],
             "credentials": [{"type": "password", "value": "%2$s"}]}""";

    /**
     * The JSON template of the Keycloak client for tests. It follows the runbook, and adds the password grant so
     * that tests can obtain tokens directly.
     */
    private static final String CLIENT_TEMPLATE = """
            {"clientId": "%s", "publicClient": %b, "secret": "%s", "redirectUris": %s, "directAccessGrantsEnabled": true,
             "attributes": {"oauth2.device.authorization.grant.enabled": "true", "oauth2.device.polling.interval": "1",
               "pkce.code.challenge.method": "S256"},
             "protocolMappers": [{"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
               "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "%2$b", "userinfo.token.claim": "true"}}]}""";

    private final String baseUrl = "https://localhost:" + port;

    @Override
    ProcessBuilder prepare(TestPki pki, List<String> redirectUris) throws IOException {
        Path home =
                Path.of(Objects.requireNonNull(System.getProperty("keycloak.home"), "this test requires -Pkeycloak"));
        String uris = Json.mapper().writeValueAsString(redirectUris);
        Path imports = Files.createDirectories(home.resolve("data/import"));
        Files.writeString(
                imports.resolve("staff-realm.json"),
                REALM_TEMPLATE.formatted(
                        "staff",
                        TOKEN_LIFETIME.toSeconds(),
                        USER_TEMPLATE.formatted("staff", "dave", "\"network\""),
                        USER_TEMPLATE.formatted("staff", "alice", "\"network\""),
                        USER_TEMPLATE.formatted("staff", "bob", "\"developers\""),
                        USER_TEMPLATE.formatted("staff", "carol", ""),
                        USER_TEMPLATE.formatted("staff", "erin", "\"employees\", \"developers\""),
                        USER_TEMPLATE.formatted("staff", "frank", "\"employees\", \"developers\""),
                        CLIENT_TEMPLATE.formatted(PUBLIC_CLIENT, true, "", uris),
                        CLIENT_TEMPLATE.formatted(CONFIDENTIAL_CLIENT, false, SECRET, uris)));
        ProcessBuilder builder = new ProcessBuilder(
                "sh",
                home.resolve("bin/kc.sh").toString(),
                "start-dev",
                "--import-realm",
                "--db=dev-mem",
                "--http-host=127.0.0.1",
                "--http-port=" + TestCluster.freePort(),
                "--https-port=" + backendPort,
                "--https-certificate-file=" + pki.certificate(),
                "--https-certificate-key-file=" + pki.key());
        builder.environment()
                .putAll(Map.of(
                        "KC_BOOTSTRAP_ADMIN_USERNAME", "admin",
                        "KC_BOOTSTRAP_ADMIN_PASSWORD", "admin",
                        "JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms512m -Xmx1g"));
        return builder;
    }

    @Override
    List<String> scopes() {
        return List.of("openid", "profile", "offline_access");
    }

    @Override
    void signIn(Page page, String user) {
        page.locator("#username").fill(user);
        page.locator("#password").fill(user);
        page.locator("#kc-login").click();
    }

    /** Keycloak keeps no browser session after a sign-in with {@code offline_access}. */
    @Override
    void signInAgain(Page page, String user) {
        signIn(page, user);
    }

    @Override
    void confirmDevice(Page page, String user) {
        signIn(page, user);
        page.locator("button[name=accept], input[name=accept]").click();
    }

    @Override
    String issuer() {
        return issuer("staff");
    }

    private String issuer(String realm) {
        return baseUrl + "/realms/" + realm;
    }

    String idToken(TestPki pki, String client, String user) throws IOException, InterruptedException {
        return requestTokens(pki, "staff", client, user).path("id_token").asString();
    }

    private JsonNode requestTokens(TestPki pki, String realm, String client, String user)
            throws IOException, InterruptedException {
        String form = "grant_type=password&scope=openid&client_id=" + client + "&username=" + user + "&password=" + user
                + "&client_secret=" + URLEncoder.encode(SECRET, StandardCharsets.UTF_8);
        return Json.mapper()
                .readTree(send(
                        pki,
                        HttpRequest.newBuilder(URI.create(issuer(realm) + "/protocol/openid-connect/token"))
                                .header("Content-Type", "application/x-www-form-urlencoded")
                                .POST(HttpRequest.BodyPublishers.ofString(form))));
    }

    @Override
    void setEnabled(TestPki pki, String user, boolean enabled) throws IOException, InterruptedException {
        changeUser(pki, "PUT", user, "{\"enabled\": " + enabled + "}");
    }

    @Override
    void setMember(TestPki pki, String user, String group, boolean member) throws IOException, InterruptedException {
        changeUser(pki, member ? "PUT" : "DELETE", user + "/groups/staff-" + group, "");
    }

    /** Changes a user of the {@code staff} realm through the admin API. */
    private void changeUser(TestPki pki, String method, String path, String body)
            throws IOException, InterruptedException {
        JsonNode adminTokens = requestTokens(pki, "master", "admin-cli", "admin");
        send(
                pki,
                HttpRequest.newBuilder(URI.create(baseUrl + "/admin/realms/staff/users/staff-" + path))
                        .header(
                                "Authorization",
                                "Bearer " + adminTokens.path("access_token").asString())
                        .header("Content-Type", "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(body)));
    }

    private static String send(TestPki pki, HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpClient http =
                HttpClient.newBuilder().sslContext(pki.clientContext()).build();
        HttpResponse<String> response =
                http.send(request.timeout(Duration.ofMinutes(1)).build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() >= 300) {
            throw new IOException("Keycloak returned HTTP " + response.statusCode() + ": " + response.body());
        }
        return response.body();
    }
}

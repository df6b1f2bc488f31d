package io.wgfabric.cli.kubernetes;

import io.wgfabric.manager.internal.storage.HostPort;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import tools.jackson.databind.JsonNode;

/** Reads and patches Secrets as the pod's service account. Two requests do not justify a client library. Thread-safe. */
final class KubernetesClient {
    private static final Path SERVICE_ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Pattern SECRET_NAME = Pattern.compile("([a-z0-9-]{1,63})/([a-z0-9][a-z0-9.-]{0,252})");

    private final URI server;
    private final HttpClient http;

    KubernetesClient() throws IOException, GeneralSecurityException {
        String host = System.getenv("KUBERNETES_SERVICE_HOST");
        String port = System.getenv("KUBERNETES_SERVICE_PORT");
        if (host == null || port == null || !Files.isDirectory(SERVICE_ACCOUNT)) {
            throw new IOException("no Kubernetes service account found; run this command in a manager's pod");
        }
        server = URI.create("https://" + new HostPort(host, Integer.parseInt(port)));
        http = HttpClient.newBuilder()
                .sslContext(trusting(SERVICE_ACCOUNT.resolve("ca.crt")))
                .version(HttpClient.Version.HTTP_1_1)
                .build();
    }

    private static SSLContext trusting(Path caFile) throws IOException, GeneralSecurityException {
        KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
        anchors.load(null, null);
        try (InputStream in = Files.newInputStream(caFile)) {
            for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                anchors.setCertificateEntry("ca-" + anchors.size(), ca);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(anchors);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    /** @param name {@code NAMESPACE/NAME} of a Secret that exists by the time it is used */
    Secret secret(String name) {
        Matcher parts = SECRET_NAME.matcher(name);
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + name + "' must be the NAMESPACE/NAME of a Secret");
        }
        URI uri = server.resolve("/api/v1/namespaces/" + parts.group(1) + "/secrets/" + parts.group(2));
        return new Secret() {
            @Override
            public Map<String, String> read() throws IOException {
                return send(HttpRequest.newBuilder(uri)).path("data").properties().stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, entry -> decode(entry.getValue())));
            }

            @Override
            public void patch(Map<String, String> values) throws IOException {
                byte[] patch = Json.mapper().writeValueAsBytes(Map.of("stringData", values));
                JsonNode patched = send(HttpRequest.newBuilder(uri)
                        .header("Content-Type", "application/merge-patch+json")
                        .method("PATCH", HttpRequest.BodyPublishers.ofByteArray(patch)));
                // Kubernetes accepts a patch that changes nothing, which callers send to test for write access.
                if (patched.path("immutable").asBoolean(false)) {
                    throw new IOException("the Secret is immutable; recreate it without 'immutable: true'");
                }
            }

            @Override
            public String toString() {
                return "Secret " + name;
            }
        };
    }

    private static String decode(JsonNode base64) {
        return new String(Base64.getDecoder().decode(base64.asString()), StandardCharsets.UTF_8);
    }

    private JsonNode send(HttpRequest.Builder request) throws IOException {
        // The kubelet rotates the token.
        request.header(
                "Authorization",
                "Bearer " + Files.readString(SERVICE_ACCOUNT.resolve("token")).strip());
        HttpResponse<byte[]> response;
        try {
            response = http.sendAsync(request.timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofByteArray())
                    .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } catch (CompletionException e) {
            throw new IOException(
                    "no response from the Kubernetes API at " + server + " (" + e.getCause()
                            + "); check that the NetworkPolicy allows its port",
                    e);
        }
        if (response.statusCode() != 200) {
            // The body may quote the request, and with it a secret.
            throw new IOException("the Kubernetes API returned status " + response.statusCode()
                    + "; check that the Secret exists and that the service account may get and patch it");
        }
        return Json.mapper().readTree(response.body());
    }
}

package io.wgfabric.manager.internal.ui;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.routing.ProblemDetails;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests how the web UI's static files are served to a browser. */
class WebUiAssetsTest {
    private static final Pattern REFERENCE = Pattern.compile("(?:from |src=|href=)\"(\\./|/ui/|https?:)([^\"]*)\"");

    private static TestManager manager;

    private static HttpClient http;

    @BeforeAll
    static void start() {
        manager = TestManager.start();
        http = HttpClient.newBuilder()
                .sslContext(TlsContexts.context(manager.trust()))
                .build();
    }

    @AfterAll
    static void stop() {
        manager.close();
    }

    private static HttpResponse<String> get(String path, String... headers) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + manager.port() + path))
                .timeout(Duration.ofSeconds(20));
        return http.send(
                headers.length == 0 ? request.build() : request.headers(headers).build(), BodyHandlers.ofString());
    }

    private static String path(String name) {
        return WebUiAssets.PATH + (name.equals("index.html") ? "" : name);
    }

    private static String header(HttpResponse<?> response, String name) {
        return response.headers().firstValue(name).orElse("");
    }

    @Test
    void everyFileHasStrictContentSecurityPolicy() throws Exception {
        for (String name : WebUiAssets.FILE_NAMES) {
            HttpResponse<String> response = get(path(name));

            assertEquals(200, response.statusCode(), name);
            assertEquals(
                    List.of("default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
                            + " img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"),
                    response.headers().allValues("content-security-policy"),
                    name);
            assertEquals("nosniff", header(response, "x-content-type-options"), name);
            assertEquals("no-referrer", header(response, "referrer-policy"), name);
            assertEquals("no-cache", header(response, "cache-control"), name);
            assertTrue(header(response, "set-cookie").isEmpty(), name);
        }
    }

    @Test
    void matchingEtagReturnsNotModified() throws Exception {
        for (String name : WebUiAssets.FILE_NAMES) {
            String etag = header(get(path(name)), "etag");
            HttpResponse<String> revalidated = get(path(name), "If-None-Match", etag);

            assertEquals(304, revalidated.statusCode(), name);
            assertEquals("", revalidated.body(), name);
            assertEquals(etag, header(revalidated, "etag"), name);
            assertEquals(200, get(path(name), "If-None-Match", "\"other\"").statusCode(), name);
        }
    }

    @Test
    void everyResourceFileIsListed() throws Exception {
        try (Stream<Path> files = Files.list(Path.of("../fabric-manager/src/main/resources/io/wgfabric/manager/ui"))) {
            TreeSet<String> actual = new TreeSet<>();
            files.forEach(file -> actual.add(String.valueOf(file.getFileName())));
            assertEquals(new TreeSet<>(WebUiAssets.FILE_NAMES), actual);
        }
    }

    @Test
    void filesReferenceOnlyLocalAssets() throws Exception {
        for (String name : WebUiAssets.FILE_NAMES) {
            for (MatchResult match :
                    REFERENCE.matcher(get(path(name)).body()).results().toList()) {
                assertTrue(
                        WebUiAssets.FILE_NAMES.contains(match.group(2)),
                        name + " references an unknown asset: " + match.group());
            }
        }
    }

    @Test
    void filesUseNoUnsafeDomOrStorageApis() throws Exception {
        Pattern forbidden =
                Pattern.compile("innerHTML|outerHTML|insertAdjacent|document\\.write|eval\\(|Function\\(|localStorage"
                        + "|document\\.cookie|\\son[a-z]+=|style=");
        for (String name : WebUiAssets.FILE_NAMES) {
            String content = get(path(name)).body();
            assertFalse(forbidden.matcher(content).find(), name);
            assertEquals(name.equals("provider.js"), content.contains("sessionStorage"), name);
        }
    }

    @Test
    void rejectsPathTraversal() throws Exception {
        for (String path : List.of(
                "/ui/version.properties",
                "/ui/%2e%2e/version.properties",
                "/ui/..%2fversion.properties",
                "/ui/..%5cversion.properties",
                "/ui/%252e%252e/version.properties",
                "/ui/index.html",
                "/ui/app.js%00",
                "/ui/..;/version.properties",
                "/ui//version.properties",
                "/ui/ui/app.js")) {
            HttpResponse<String> response = get(path);

            assertTrue(
                    response.statusCode() == 404 || response.statusCode() == 400, path + " " + response.statusCode());
            assertEquals(ProblemDetails.MEDIA_TYPE, header(response, "content-type"), path);
        }
    }
}

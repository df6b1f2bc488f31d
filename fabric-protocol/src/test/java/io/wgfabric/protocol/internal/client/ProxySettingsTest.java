package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProxySettingsTest {
    private static final String MANAGER = "m1.example.com:7443";

    private static ProxySettings parse(String url) {
        return ProxySettings.parse(Map.of("HTTPS_PROXY", url));
    }

    @ParameterizedTest
    @CsvSource({
        "http://proxy:3128, proxy:3128",
        "HTTP://proxy:3128/, proxy:3128",
        "proxy:3128, proxy:3128",
        "http://proxy, proxy:80",
        "http://user:p@ss@[2001:db8::1]:8080, [2001:db8::1]:8080",
        "'', m1.example.com:7443"
    })
    void parsesUrl(String url, String nextHop) {
        assertEquals(nextHop, parse(url).nextHop(MANAGER));
    }

    @Test
    void readsLowerCaseVariableIfUpperCaseIsEmpty() {
        assertEquals(
                "a:1",
                ProxySettings.parse(Map.of("HTTPS_PROXY", "a:1", "https_proxy", "b:1"))
                        .nextHop(MANAGER));
        assertEquals(
                "b:1",
                ProxySettings.parse(Map.of("HTTPS_PROXY", "", "https_proxy", "b:1"))
                        .nextHop(MANAGER));
    }

    @ParameterizedTest
    @CsvSource({"user:a%40b+c%25, user:a@b+c%", "user:p@ss, user:p@ss", "user, user:"})
    void decodesCredentials(String userInfo, String credentials) {
        String encoded = Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
        assertEquals(
                Optional.of("Basic " + encoded),
                parse("http://" + userInfo + "@proxy").authorization());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "socks5://user:secret@proxy:1080",
                "https://user:secret@proxy",
                "http://user:secret@proxy:99999",
                "http://user:secret",
                "http://user:secret@",
                "http://user:%secret@proxy"
            })
    void rejectsMalformedUrlWithoutQuotingIt(String url) {
        ControlPlaneException thrown = assertThrows(ControlPlaneException.class, () -> parse(url));
        String message = String.valueOf(thrown.getMessage());
        assertTrue(message.startsWith("invalid HTTPS_PROXY: "), message);
        assertFalse(message.contains("secret"), message);
        assertNull(thrown.getCause());
    }

    @ParameterizedTest
    @CsvSource({
        "'', localhost:7443, false",
        "'', 127.0.1.1:7443, false",
        "'', [::1]:7443, false",
        "*, 192.0.2.1:7443, false",
        "'other, Example.COM', m1.example.com:7443, false",
        "example.com, example.com.:7443, false",
        ".example.com, m1.example.com:7443, false",
        "*.example.com, m1.example.com:7443, false",
        "example.com, badexample.com:7443, true",
        "example.com:7443, m1.example.com:7443, false",
        "example.com:443, m1.example.com:7443, true",
        "192.0.2.0/24, 192.0.2.1:7443, false",
        "192.0.2.0/24, 192.0.3.1:7443, true",
        "2.1, 192.0.2.1:7443, true",
        "2001:db8::/32, [2001:db8::1]:7443, false",
        "2001:db8::/32, 192.0.2.1:7443, true",
        "2001:db8:0::1, [2001:db8::1]:7443, false",
        "[2001:db8::1]:443, [2001:db8::1]:7443, true",
        "'[,[a]b,:,/,192.0.2.1/99', 192.0.2.1:7443, true"
    })
    void appliesNoProxy(String noProxy, String manager, boolean proxied) {
        ProxySettings settings = ProxySettings.parse(Map.of("HTTPS_PROXY", "proxy", "no_proxy", noProxy));
        assertEquals(proxied, settings.proxyFor(manager).isPresent());
    }

    @Test
    void opensUrlThroughProxyWithCredentials() throws IOException {
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", exchange -> {
            try (exchange) {
                boolean known =
                        Objects.equals(exchange.getRequestHeaders().getFirst("Proxy-Authorization"), "Basic YTpi");
                exchange.getResponseHeaders().set("Proxy-Authenticate", "Basic realm=\"test\"");
                exchange.sendResponseHeaders(known ? 204 : 407, -1);
            }
        });
        proxy.start();
        try {
            ProxySettings settings = ProxySettings.parse(Map.of(
                    "HTTPS_PROXY", "http://a:b@127.0.0.1:" + proxy.getAddress().getPort()));
            assertEquals(
                    204, settings.open(URI.create("http://id.invalid/").toURL()).getResponseCode());
        } finally {
            proxy.stop(0);
        }
    }
}

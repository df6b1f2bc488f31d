package io.wgfabric.javalin.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProvider;
import io.wgfabric.manager.internal.rest.FakeIdentityProvider;
import io.wgfabric.manager.internal.rest.TestManager;
import io.wgfabric.manager.internal.rest.TestRestClient;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.manager.internal.storage.TlsSettings;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URL;
import java.net.URLEncoder;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Tests which claims about a client's address and origin a manager believes. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class ProxiedRequestTest {
    private static final String URL = "https://vpn.example.com";
    private static final String TERMINATING = "127.0.0.2";
    private static final String PASS_THROUGH = "127.0.0.3";
    private static final String BOTH = "127.0.0.4";
    private static final String STRANGER = "127.0.0.5";

    private final TestManager manager = TestManager.start(
            RestServer.FRONTEND,
            settingsWith(new ReverseProxySettings(
                    URL,
                    ReverseProxySettings.parseProxies(List.of(TERMINATING, BOTH)),
                    ReverseProxySettings.parseProxies(List.of(PASS_THROUGH, BOTH)))));
    private final SSLContext anonymous = TlsContexts.context(manager.trust());

    @AfterAll
    void stop() {
        manager.close();
    }

    private static ServerSettings settingsWith(ReverseProxySettings proxies) {
        return TestCluster.settings("m1").withHttps(TlsSettings.DEFAULT, proxies);
    }

    private static String proxyHeader(String client) {
        return "PROXY TCP4 " + client + " 192.0.2.200 1234 443\r\n";
    }

    private Socket connect(String source) throws IOException {
        var socket = new Socket(
                InetAddress.getLoopbackAddress(),
                manager.port(),
                Address.parse(source).toInetAddress(),
                0);
        socket.setSoTimeout(20_000);
        return socket;
    }

    /** Creates a token with two {@code X-Forwarded-For} lines, and returns the address in its audit entry. */
    private String auditedAddress(SSLContext tls, String source, String preamble) throws Exception {
        try (Socket tcp = connect(source)) {
            tcp.getOutputStream().write(preamble.getBytes(StandardCharsets.US_ASCII));
            Socket socket = tls.getSocketFactory().createSocket(tcp, "127.0.0.1", manager.port(), true);
            String request = """
                    POST /v1/tokens HTTP/1.0\r
                    Authorization: Bearer %s\r
                    X-Forwarded-For: 192.0.2.66\r
                    X-Forwarded-For: 192.0.2.1\r
                    Content-Length: 15\r
                    \r
                    {"role":"peer"}""".formatted(manager.operator.reveal());
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            assertEquals("HTTP/1.1 201", new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII));
        }
        List<String> addresses =
                manager.operatorClient().send("GET", "/v1/audit").json().findValuesAsString("remoteAddress");
        return addresses.get(addresses.size() - 1);
    }

    @Test
    void onlyTerminatingProxyMaySetForwardedFor() throws Exception {
        assertEquals("192.0.2.1", auditedAddress(anonymous, TERMINATING, ""));
        assertEquals(STRANGER, auditedAddress(anonymous, STRANGER, ""));
        assertEquals("192.0.2.1", auditedAddress(anonymous, BOTH, ""));
    }

    @Test
    void forwardedForIsIgnoredIfTlsWasPassedThrough() throws Exception {
        assertEquals("192.0.2.2", auditedAddress(anonymous, PASS_THROUGH, proxyHeader("192.0.2.2")));
        assertEquals(TERMINATING, auditedAddress(anonymous, BOTH, proxyHeader(TERMINATING)));
        assertEquals(BOTH, auditedAddress(anonymous, BOTH, "PROXY UNKNOWN\r\n"));
        assertEquals(TERMINATING, auditedAddress(manager.managerTls, TERMINATING, ""));
    }

    @Test
    void missingOrUnexpectedProxyHeaderClosesTheConnection() {
        String forged = proxyHeader("192.0.2.66");
        assertThrows(IOException.class, () -> auditedAddress(anonymous, STRANGER, forged));
        assertThrows(IOException.class, () -> auditedAddress(anonymous, TERMINATING, forged));
        assertThrows(IOException.class, () -> auditedAddress(anonymous, PASS_THROUGH, proxyHeader(BOTH) + forged));
        assertThrows(IOException.class, () -> auditedAddress(anonymous, PASS_THROUGH, ""));
    }

    @Test
    void clientHelloThatArrivesWithTheProxyHeaderTakesItsTurn() throws Exception {
        TestRestClient operator = manager.operatorClient();
        double before = admittedHandshakes(operator);
        var packet = new ByteArrayOutputStream();
        // Version 2: TCP over IPv4, from 192.0.2.2:1234 to 192.0.2.200:443.
        packet.writeBytes(HexFormat.of().parseHex("0d0a0d0a000d0a515549540a2111000cc0000202c00002c804d201bb"));
        packet.writeBytes(RawSocketClient.clientHello(manager));
        try (Socket socket = connect(PASS_THROUGH)) {
            packet.writeTo(socket.getOutputStream());
            assertEquals(22, socket.getInputStream().read(), "the type of a TLS handshake record");
            assertEquals(before + 1, admittedHandshakes(operator));
        }
    }

    private static double admittedHandshakes(TestRestClient operator) throws Exception {
        return Double.parseDouble(
                operator.send("GET", "/metrics").body().replaceFirst("(?s).*outcome=\"admitted\"} (\\S+).*", "$1"));
    }

    @Test
    void connectionsThatAwaitAProxyHeaderAreLimited() throws Exception {
        Duration never = Duration.ofHours(1);
        var limits = new ConnectionLimits(never, never, never, never, never, never, 1, 8, 8, 4096);
        var proxies =
                new ReverseProxySettings(null, List.of(), ReverseProxySettings.parseProxies(List.of(PASS_THROUGH)));
        try (var limited = TestManager.start(RestServer.frontend(limits), settingsWith(proxies));
                var first = SocketChannel.open();
                var second = SocketChannel.open();
                var closed = Selector.open()) {
            for (SocketChannel silent : List.of(first, second)) {
                silent.bind(new InetSocketAddress(PASS_THROUGH, 0))
                        .connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), limited.port()));
                silent.configureBlocking(false).register(closed, SelectionKey.OP_READ);
            }
            assertEquals(1, closed.select(20_000));
        }
    }

    @Test
    void localCommandsCannotBeLockedOut() {
        var proxies = new ReverseProxySettings(null, List.of(), List.of(Prefix.parse("127.0.0.0/8")));

        assertThrows(IllegalArgumentException.class, () -> settingsWith(proxies));
    }

    @Test
    void singleSignOnReturnsToThePublicUrl() throws Exception {
        try (var provider = new FakeIdentityProvider(manager.clock)) {
            manager.submit(new SetIdentityProvider(provider.settings()));
            String options = manager.anonymousClient()
                    .send("GET", "/v1/sign-in?begin=browser")
                    .body();
            assertTrue(
                    options.contains("redirect_uri=" + URLEncoder.encode(URL + "/ui/", StandardCharsets.UTF_8)),
                    options);
        }
    }
}

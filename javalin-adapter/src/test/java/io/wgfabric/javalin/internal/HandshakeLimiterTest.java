package io.wgfabric.javalin.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.net.Address;
import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import java.net.InetAddress;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HandshakeLimiterTest {
    @Test
    void agentRecognizesAShedHandshake() throws Exception {
        var limiter = new HandshakeLimiter(/* concurrency= */ 0, /* capacity= */ 0, ReverseProxySettings.NONE);
        var ssl = new SslContextFactory.Server();
        ssl.setSslContext(SSLContext.getDefault());
        var server = new Server();
        var connector =
                new ServerConnector(server, limiter.connectionFactory(ssl, "http/1.1"), new HttpConnectionFactory());
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        server.start();
        try (var client = new ControlPlaneClient(
                SSLContext.getDefault(), List.of("127.0.0.1:" + connector.getLocalPort()), null)) {
            for (int i = 0; i < 20; i++) {
                var failure = assertThrows(ControlPlaneException.class, () -> client.openStream("/v1/watch"));
                assertTrue(
                        failure.is(ProblemType.OVERLOADED) && failure.isTransient() && failure.hadNoEffect(),
                        failure::toString);
                assertSame(failure, client.streamConnectFailure());
            }
            assertEquals(0, limiter.count(HandshakeLimiter.Outcome.ADMITTED).sum());
        } finally {
            server.stop();
        }
    }

    @Test
    void proxyIsNeverPreferred() {
        InetAddress local = InetAddress.getLoopbackAddress();
        var proxies = new ReverseProxySettings(null, List.of(Address.of(local).toPrefix()), List.of());
        var limiter = new HandshakeLimiter(1, 1, proxies);
        limiter.addOperatorAddress(local.getHostAddress());

        assertFalse(limiter.isPreferred(local, local));
        assertTrue(new HandshakeLimiter(1, 1, ReverseProxySettings.NONE).isPreferred(local, local));
    }
}

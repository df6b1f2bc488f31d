package io.wgfabric.javalin.internal;

import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import io.wgfabric.protocol.internal.ratelimit.RateLimiter;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.ProxyConnectionFactory;
import org.eclipse.jetty.server.ProxyConnectionFactory.ProxyEndPoint;

/** Reads the PROXY protocol header, but only from the configured pass-through proxies. Thread-safe. */
final class ProxyProtocolFactory extends ProxyConnectionFactory {
    private static final Logger LOGGER = System.getLogger(ProxyProtocolFactory.class.getName());

    private final ReverseProxySettings proxies;
    private final RateLimiter warnings = new RateLimiter(System::nanoTime, 1, 1 / 60.0);

    ProxyProtocolFactory(ReverseProxySettings proxies) {
        this.proxies = proxies;
    }

    @Override
    public Connection newConnection(Connector connector, EndPoint endPoint) {
        return proxies.acceptsProxyHeader(remoteAddress(endPoint))
                ? super.newConnection(connector, endPoint)
                : connector.getConnectionFactory(findNextProtocol(connector)).newConnection(connector, endPoint);
    }

    /** Returns whether a TLS handshake may start with these bytes. Logs why not, because the client cannot know. */
    boolean admits(EndPoint endPoint, ByteBuffer hello) {
        String address = remoteAddress(endPoint);
        String problem;
        if (detect(hello.slice()) == Detection.RECOGNIZED) {
            problem = "it sent an unexpected PROXY header; if it is your proxy, add it to --proxy-protocol-from";
        } else if (!(endPoint instanceof ProxyEndPoint) && proxies.requiresProxyHeader(address)) {
            problem =
                    "it sent no PROXY header; enable the PROXY protocol there, or remove it from --proxy-protocol-from";
        } else {
            return true;
        }
        if (warnings.tryAcquire("")) {
            LOGGER.log(Level.WARNING, "Closing a connection from {0}: {1}", address, problem);
        }
        return false;
    }

    /** Returns an empty string if the connection is closed. */
    static String remoteAddress(EndPoint endPoint) {
        return endPoint.getRemoteSocketAddress() instanceof InetSocketAddress remote
                ? remote.getAddress().getHostAddress()
                : "";
    }
}

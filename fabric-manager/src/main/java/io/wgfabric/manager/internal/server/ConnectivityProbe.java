package io.wgfabric.manager.internal.server;

import io.wgfabric.manager.internal.storage.HostPort;
import io.wgfabric.protocol.internal.crypto.ClusterClientHello;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** Checks whether a server is reachable at an address. Each probe blocks for at most a few seconds. */
public final class ConnectivityProbe {
    private static final int TIMEOUT_MILLIS = 2_000;

    private ConnectivityProbe() {}

    /** Returns whether the address accepts TCP connections. Even a suspended process accepts them. */
    public static boolean acceptsTcp(HostPort target) {
        try (Socket socket = connect(target)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    public static boolean isTrustedServer(HostPort target, SSLContext tls) {
        try (Socket plain = connect(target);
                SSLSocket socket =
                        (SSLSocket) tls.getSocketFactory().createSocket(plain, target.host(), target.port(), true)) {
            socket.setSSLParameters(ClusterClientHello.parameters(tls));
            socket.startHandshake();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Connects to the first address of the host that accepts the connection. */
    private static Socket connect(HostPort target) throws IOException {
        IOException failure = new IOException("cannot connect to " + target);
        for (InetAddress address : UnderlayAddressFinder.connectableAddresses(target.host())) {
            Socket socket = new Socket(Proxy.NO_PROXY);
            try {
                socket.setSoTimeout(TIMEOUT_MILLIS);
                socket.connect(new InetSocketAddress(address, target.port()), TIMEOUT_MILLIS);
                return socket;
            } catch (IOException e) {
                socket.close();
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }
}

package io.wgfabric.manager.server;

import io.wgfabric.manager.storage.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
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

    static boolean isTrustedServer(HostPort target, SSLContext tls) {
        try (Socket plain = connect(target);
                SSLSocket socket =
                        (SSLSocket) tls.getSocketFactory().createSocket(plain, target.host(), target.port(), true)) {
            socket.startHandshake();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static Socket connect(HostPort target) throws IOException {
        Socket socket = new Socket();
        try {
            InetSocketAddress address = target.resolve();
            if (address.isUnresolved()) {
                throw new IOException("cannot resolve host " + target.host());
            }
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.connect(address, TIMEOUT_MILLIS);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }
}

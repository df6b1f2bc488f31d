package io.wgfabric.examples;

import io.wgfabric.manager.internal.storage.HostPort;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.PinnedTrustManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;

/** Holds hundreds of anonymous connections that stop at different points of a request. */
final class StalledClients implements AutoCloseable {
    /** The number of connections of each kind. It exceeds the default thread pools of Tomcat and Javalin. */
    static final int COUNT = 260;

    private static final int TIMEOUT_MILLIS = 20_000;
    private static final int TLS_HANDSHAKE_RECORD = 22;

    private final List<Socket> sockets = new ArrayList<>();
    private final HostPort address;
    private final SSLContext tls;

    /** Targets the manager that issued a join token. */
    StalledClients(String joinToken) {
        JoinToken token = JoinToken.parseUnverified(joinToken);
        address = HostPort.parse(token.managers().get(0), ServerSettings.DEFAULT_PORT);
        tls = TlsContexts.context(new PinnedTrustManager(token.cluster(), token.pin(), InstantSource.system()));
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(address.host(), address.port());
        sockets.add(socket);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
    }

    void stallHandshakes() throws IOException {
        for (int i = 0; i < COUNT; i++) {
            var unused = connect();
            connect().getOutputStream().write(TLS_HANDSHAKE_RECORD);
        }
    }

    void stallBodies(String path) throws IOException {
        String head = "POST " + path + " HTTP/1.1\r\nHost: m\r\nContent-Length: 100\r\n\r\n{";
        for (int i = 0; i < COUNT; i++) {
            Socket socket = tls.getSocketFactory().createSocket(connect(), address.host(), address.port(), false);
            sockets.add(socket);
            socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
        }
    }

    @Override
    public void close() {
        for (Socket socket : sockets) {
            try {
                socket.close();
            } catch (IOException e) {
                // The server has closed the connection.
            }
        }
    }
}

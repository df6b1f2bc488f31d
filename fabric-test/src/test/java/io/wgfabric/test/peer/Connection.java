package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.Closeable;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Both ends of a TCP connection. */
record Connection(Socket client, Socket server) implements Closeable {
    static Connection between(FabricPeer from, FabricPeer to) throws IOException {
        try (ServerSocket listener = to.listen(0)) {
            return open(from, to, listener);
        }
    }

    static Connection open(FabricPeer from, FabricPeer to, ServerSocket listener) throws IOException {
        return new Connection(from.connect(to.name().text(), listener.getLocalPort()), listener.accept());
    }

    static void assertConnects(FabricPeer from, FabricPeer to) throws IOException {
        try (Connection connection = between(from, to)) {
            connection.assertWorks();
        }
    }

    void assertWorks() throws IOException {
        client.getOutputStream().write(200);
        server.getOutputStream().write(server.getInputStream().read() + 1);
        assertEquals(201, client.getInputStream().read());
    }

    /** Layers TLS with a self-signed certificate on both ends. */
    Connection withTls() throws Exception {
        KeyPair keys = KeyPairs.generateP256();
        X509Certificate certificate = CertificateAuthority.create(ClusterId.of(1), keys, Instant.now())
                .certificate();
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry("server", certificate);
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        var factory = TlsContexts.context(keys.getPrivate(), certificate, certificate, (X509ExtendedTrustManager)
                        trust.getTrustManagers()[0])
                .getSocketFactory();
        var tlsClient = (SSLSocket) factory.createSocket(client, "server", client.getPort(), true);
        var tlsServer = (SSLSocket) factory.createSocket(server, null, true);
        Background handshake = Background.run(tlsServer::startHandshake);
        tlsClient.startHandshake();
        handshake.join();
        return new Connection(tlsClient, tlsServer);
    }

    @Override
    public void close() throws IOException {
        try (server) {
            client.close();
        }
    }
}

package io.wgfabric.jgroups;

import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.get;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jgroups.util.Util;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Attacks the port of the default stack. */
final class TcpSecurityTest {
    private final List<AutoCloseable> sockets = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ByteArrayOutputStream wire = new ByteArrayOutputStream();
    private TcpCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        cluster = new TcpCluster(directory);
    }

    @AfterEach
    void close() throws Exception {
        cluster.close();
        for (AutoCloseable socket : sockets) {
            socket.close();
        }
        threads.shutdownNow();
    }

    private Socket connect(InetSocketAddress address) throws IOException {
        var socket = new Socket(address.getAddress(), address.getPort());
        sockets.add(socket);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        return socket;
    }

    /** Listens on a new port, and forwards and records the traffic. */
    private int recordTrafficTo(InetSocketAddress target) throws IOException {
        var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        sockets.add(listener);
        threads.execute(() -> {
            while (!listener.isClosed()) {
                Socket client = null;
                try {
                    client = listener.accept();
                    Socket server = connect(target);
                    forward(client, server);
                    forward(server, client);
                } catch (IOException notListening) {
                    Util.close(client);
                }
            }
        });
        return listener.getLocalPort();
    }

    private void forward(Socket from, Socket to) {
        threads.execute(() -> {
            byte[] buffer = new byte[16_384];
            try {
                for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                    wire.write(buffer, 0, count);
                    to.getOutputStream().write(buffer, 0, count);
                }
            } catch (IOException closed) {
                // The other direction has ended.
            } finally {
                Util.close(from, to);
            }
        });
    }

    @Test
    void commandsAndNamesDoNotAppearOnTheWire() throws Exception {
        for (String id : MEMBER_IDS) {
            cluster.advertise(id, recordTrafficTo(cluster.address(id)));
        }
        cluster.form();
        String command = "confidential".repeat(10_000);

        cluster.awaitLeader().append(command);

        String traffic = wire.toString(ISO_8859_1);
        assertTrue(traffic.length() > command.length(), "the command must have passed the recorder");
        for (String text : List.of("confidential", "wgfabric", "raft-id", TcpCluster.SECRET)) {
            assertFalse(traffic.contains(text), text);
        }
    }

    @Test
    void memberWithAnotherSecretStaysAlone() throws Exception {
        var member = cluster.start("a");
        try (var intruder = cluster.newLog("b", "another secret of sufficient length")) {
            intruder.start(new CommandRecordingReplica());

            Throwable failure = get(intruder.barrier(TIMEOUT).handle((result, e) -> e.getCause()));

            assertTrue(((ReplicatedLogException) failure).isNoQuorum());
            assertEquals(Set.of("a"), member.log().status().connected());
        }
    }

    @Test
    void strangersAreRefusedAndCannotLockMembersOut() throws Exception {
        cluster.start("a");
        InetSocketAddress address = cluster.address("a");

        Socket plaintext = connect(address);
        plaintext.getOutputStream().write("bela".getBytes(ISO_8859_1)); // JGroups' greeting
        plaintext.getOutputStream().write(0);
        byte[] response = plaintext.getInputStream().readNBytes(1);
        assertTrue(response.length == 0 || response[0] == 21, "expected a TLS alert");

        SSLContext anonymous = SSLContext.getInstance("TLSv1.3");
        anonymous.init(null, new TrustManager[] {new TrustEveryone()}, null);
        Socket withoutKey = anonymous.getSocketFactory().createSocket(connect(address), "a", address.getPort(), true);
        IOException refusal = assertThrows(
                IOException.class, () -> withoutKey.getInputStream().read());
        assertTrue(refusal instanceof SSLException || refusal instanceof SocketException, refusal.toString());

        Socket oldest = connect(address);
        for (int i = 0; i < 2 * TlsSocketFactory.MAX_HANDSHAKES; i++) {
            connect(address);
        }
        assertEquals(-1, oldest.getInputStream().read());
        assertEquals(1, cluster.start("b").append("command"));
    }

    private static final class TrustEveryone implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}

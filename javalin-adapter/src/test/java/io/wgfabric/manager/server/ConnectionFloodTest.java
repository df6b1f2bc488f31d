package io.wgfabric.manager.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests a manager with the heap that {@code fabric} gives it against strangers who take all connections that they can
 * get, and send on each a request that anybody may send. With 3,072 of them from three addresses a manager had ended
 * for want of memory.
 */
@Tag("integration")
class ConnectionFloodTest {
    private static final int STRANGERS = 3_072;
    private static final int ADDRESSES = 3;
    private static final int THREADS = 4;
    private static final byte[] ASK = "GET /healthz HTTP/1.1\r\nHost: m\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** The trust of strangers, who believe anybody. */
    private static final class Anybody implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void strangersEndNoManagerAndKeepNobodyOut(@TempDir Path root) throws Exception {
        List<Socket> held = Collections.synchronizedList(new ArrayList<>());
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try (ManagerProcess manager = new ManagerProcess(root, "m1", "256m")) {
            manager.init(Map.of());
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(null, new TrustManager[] {new Anybody()}, null);
            List<Future<Boolean>> strangers = new ArrayList<>();
            for (int i = 0; i < STRANGERS; i++) {
                int number = i;
                strangers.add(threads.submit(() -> ask(context, manager, "127.0.0." + (1 + number % ADDRESSES), held)));
            }
            CompletableFuture<?> all = CompletableFuture.allOf(strangers.stream()
                    .map(one -> CompletableFuture.runAsync(() -> get(one)))
                    .toArray(CompletableFuture[]::new));
            List<Long> millis = new ArrayList<>();
            while (!all.isDone()) {
                millis.add(askAsOperator(manager));
            }
            millis.add(askAsOperator(manager));

            assertEquals(
                    STRANGERS,
                    strangers.stream().filter(ConnectionFloodTest::get).count(),
                    "each was served");
            Collections.sort(millis);
            System.out.println("figure: beside " + STRANGERS + " connections of strangers " + millis.size()
                    + " requests of an operator were answered, median " + millis.get(millis.size() / 2) + " ms, worst "
                    + millis.get(millis.size() - 1) + " ms");
            assertTrue(millis.size() > 1);
        } finally {
            threads.shutdownNow();
            for (Socket socket : held) {
                socket.close();
            }
        }
    }

    private static boolean get(Future<Boolean> future) {
        try {
            return future.get();
        } catch (Exception e) {
            return false;
        }
    }

    /**
     * Sends an operator's request and returns how long it took, in milliseconds. Each has a new connection, from the
     * same address as a third of the strangers.
     */
    private static long askAsOperator(ManagerProcess manager) throws IOException {
        long began = System.nanoTime();
        JsonNode status = Access.folder(manager.data()).call("GET", "/v1/status", null, JsonNode.class);
        assertEquals(
                "m1", status.path("answeredBy").asString(status.path("self").asString("m1")));
        return (System.nanoTime() - began) / 1_000_000;
    }

    private static boolean ask(SSLContext context, ManagerProcess manager, String from, List<Socket> held)
            throws IOException {
        Socket socket = new Socket();
        held.add(socket);
        socket.setSoTimeout(60_000);
        socket.bind(new InetSocketAddress(InetAddress.getByName(from), 0));
        int port = Integer.parseInt(manager.api().substring(manager.api().lastIndexOf(':') + 1));
        socket.connect(new InetSocketAddress(manager.host(), port), 60_000);
        SSLSocket tls = (SSLSocket) context.getSocketFactory().createSocket(socket, manager.host(), port, true);
        held.add(tls);
        tls.getOutputStream().write(ASK);
        byte[] answer = tls.getInputStream().readNBytes(12);
        return "HTTP/1.1 200".equals(new String(answer, StandardCharsets.US_ASCII));
    }
}

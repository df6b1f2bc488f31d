package io.wgfabric.protocol.internal.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ResponseBodyTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    private final ResponseBody body = new ResponseBody(8);

    /** Answers a request from the JDK's client with a body that may be incomplete. Returns the open connection. */
    private Socket respond(int contentLength, String content) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.getLocalPort()));
            var response = HttpClient.newHttpClient().sendAsync(request.build(), info -> body);
            Socket connection = server.accept();
            connection.getInputStream().skipNBytes(1);
            String headers = "HTTP/1.1 200 OK\r\nContent-Length: " + contentLength + "\r\n\r\n";
            connection.getOutputStream().write((headers + content).getBytes(US_ASCII));
            response.join();
            return connection;
        }
    }

    @Test
    void joinsTheParts() throws Exception {
        try (Socket connection = respond(8, "1234")) {
            connection.getOutputStream().write("5678".getBytes(US_ASCII));

            assertEquals("12345678", new String(body.read(LONG), US_ASCII));
        }
    }

    @Test
    void timesOutIfTheServerStallsAndThenClosesTheConnection() throws Exception {
        try (Socket connection = respond(8, "1234")) {
            assertThrows(HttpTimeoutException.class, () -> body.read(Duration.ofMillis(50)));

            body.close();

            connection.setSoTimeout(Math.toIntExact(LONG.toMillis()));
            connection.getInputStream().transferTo(OutputStream.nullOutputStream());
        }
    }

    @Test
    void rejectsAnOversizedBody() throws Exception {
        try (Socket connection = respond(9, "1234")) {
            connection.getOutputStream().write("56789".getBytes(US_ASCII));

            IOException thrown = assertThrows(IOException.class, () -> body.read(LONG));
            assertTrue(thrown.toString().endsWith("the response exceeds 8 bytes"), thrown::toString);
        }
    }
}

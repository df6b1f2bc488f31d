package io.wgfabric.peer.internal.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HttpProxyTest extends ProxyTestBase {
    private static final String OK = "HTTP/1.1 200 OK|Content-Length: 2||ok";

    private final Socket client;

    HttpProxyTest() throws IOException {
        client = connect(server.bindHttp(ANY_PORT, OVERLAY));
    }

    /** Sends the head of a request, and returns the new connection on which it has arrived. */
    private Socket request(String method, String host, String headers) throws IOException {
        send(client, method + " http://" + host + ":PORT/ HTTP/1.1|" + headers + "|");
        Socket origin = accept();
        expect(origin, method + " / HTTP/1.1|" + headers + "Host: " + host + ":PORT||");
        return origin;
    }

    @Test
    void tunnelKeepsEarlyData() throws IOException {
        send(client, "CONNECT [2001:db8::1]:PORT HTTP/1.1||early|");
        Socket origin = accept();
        expect(client, "HTTP/1.1 200 OK||");
        client.shutdownOutput();
        assertEquals("early\r\n", readAll(origin));
        pass(origin, client, "late");
    }

    @Test
    void reusesServerConnectionOnlyForSameHostWhileOpen() throws IOException {
        Socket first = request("GET", "a", "");
        pass(first, client, OK);
        send(client, "GET http://a:PORT?q={%20} HTTP/1.1||");
        expect(first, "GET /?q={%20} HTTP/1.1|Host: a:PORT||");
        pass(first, client, OK);
        Socket second = request("GET", "b", "");
        assertEquals("", readAll(first));
        pass(second, client, OK);
        second.close();
        pass(request("GET", "b", ""), client, OK);
    }

    @Test
    void removesHopByHopHeadersButKeepsFraming() throws IOException {
        send(
                client,
                "PUT http://a:PORT/ HTTP/1.1|Host: b|Connection: X, Content-Length|X: 1|Proxy-Authorization: p|Content-Length: 1||xGET http://a:PORT/next HTTP/1.1||");
        Socket origin = accept();
        expect(origin, "PUT / HTTP/1.1|Content-Length: 1|Host: a:PORT||x");
        send(origin, "HTTP/1.1 200 OK|Connection: Y|Y: 1|Keep-Alive: timeout=5|Content-Length: 2||ok");
        expect(client, OK);
        expect(origin, "GET /next ");
    }

    @Test
    void streamsChunksInBothDirectionsAfterContinue() throws IOException {
        Socket origin = request("POST", "a", "Expect: 100-continue|Transfer-Encoding: chunked|");
        pass(origin, client, "HTTP/1.1 100 Continue||");
        pass(client, origin, "1|a|");
        pass(origin, client, "HTTP/1.1 200 OK|Transfer-Encoding: chunked||1|b|");
        pass(client, origin, "0||");
        pass(origin, client, "0|Checksum: 1||");
    }

    @Test
    void forwardsResponseThatRejectsBody() throws IOException {
        Socket origin = request("PUT", "a", "Content-Length: 9000000|");
        String rejection = "HTTP/1.1 413 Too Large|Content-Length: 0|connection: close||";
        send(origin, rejection);
        send(client, "x".repeat(9_000_000));
        expect(client, rejection);
        assertEquals("", readAll(client));
    }

    @ParameterizedTest
    @CsvSource({"HEAD, 200 OK|Content-Length: 9", "GET, 304 Not Modified", "GET, 204 No Content"})
    void continuesAfterResponseWithoutBody(String method, String head) throws IOException {
        pass(request(method, "a", ""), client, "HTTP/1.1 " + head + "||");
        pass(request("GET", "b", ""), client, OK);
    }

    @Test
    void forwardsLargeHeaders() throws IOException {
        pass(request("GET", "a", "Cookie: " + "x".repeat(10_000) + "|"), client, OK);
    }

    @Test
    void endsUnframedResponseByClosing() throws IOException {
        Socket origin = request("GET", "a", "");
        send(origin, "HTTP/1.0 200 OK||body");
        origin.close();
        assertEquals("HTTP/1.0 200 OK\r\n\r\nbody", readAll(client));
        client.close();
        awaitSessions(0);
    }

    @Test
    void resetsClientIfBodyIsTruncated() throws IOException {
        Socket origin = request("GET", "a", "");
        pass(origin, client, "HTTP/1.1 200 OK|Transfer-Encoding: chunked||1|b|");
        origin.close();
        expectReset(client);
    }

    @Test
    void halfCloseReachesServerBeforeItResponds() throws IOException {
        Socket origin = request("GET", "a", "");
        client.shutdownOutput();
        assertEquals("", readAll(origin));
        pass(origin, client, OK);
        awaitSessions(0);
    }

    @Test
    void relaysUpgradedProtocol() throws IOException {
        String upgrade = "Connection: Upgrade|Upgrade: websocket|";
        Socket origin = request("GET", "a", upgrade);
        pass(origin, client, "HTTP/1.1 101 Switching Protocols|" + upgrade + "|first frame");
        pass(client, origin, "reply");
    }

    @ParameterizedTest
    @CsvSource({
        "GET / HTTP/1.1|Host: a:PORT, 400",
        "nonsense, 400",
        "GET https://a/ HTTP/1.1, 400",
        "CONNECT a:65536 HTTP/1.1, 400",
        "PUT http://a/ HTTP/1.1|Content-Length: 1|Content-Length: 2, 400",
        "GET http://z/ HTTP/1.1, 502",
        "CONNECT a:1 HTTP/1.1, 502"
    })
    void rejectsInvalidRequestOrUnreachableTarget(String head, int status) throws IOException {
        send(client, head + "||");
        expect(client, "HTTP/1.1 " + status);
    }
}

package io.wgfabric.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;

/** A test that knows nothing about the starter, of an application with the properties of production. */
@Tag("embedding")
@SpringBootTest(
        classes = PeerApplication.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            PeerApplication.WITHOUT_DATABASE,
            "fabric.peer.token-file=/run/secrets/missing",
            "fabric.peer.services=orders"
        })
@DirtiesContext
class PlainSpringBootTest {
    @Test
    void servesOnLoopback(@Value("${local.server.port}") int port) throws IOException {
        assertTrue(ListeningSockets.list().contains(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
        String page = RestClient.create()
                .get()
                .uri(URI.create("http://localhost:" + port + "/login"))
                .retrieve()
                .body(String.class);
        assertTrue(String.valueOf(page).contains("sign in"), page);
    }

    @Test
    void injectsAPeerThatReachesNothing(@Autowired FabricPeer peer, @Autowired RestClient.Builder http)
            throws IOException {
        assertEquals("detached", peer.name().text());
        assertEquals(List.of(), peer.addresses());
        assertThrows(UnknownHostException.class, () -> peer.connect("db-1", 5432));
        String error = assertThrows(
                        ResourceAccessException.class,
                        () -> http.build().get().uri("http://db-1").retrieve().toBodilessEntity())
                .toString();
        assertTrue(error.contains("has not received its configuration"), error);

        // Beans do this while they are created.
        peer.forward("db-1", 6379).close();
        peer.expose(9090).close();
        peer.listen(9091).close();
    }
}

package compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.spring.AutoConfigureTestFabric;
import io.wgfabric.test.TestFabric;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.DEFINED_PORT,
        properties = "fabric.peer.security.enabled=true")
@AutoConfigureTestFabric
class TestAnnotationTest {
    @Test
    void applicationSeesThePeerOfTheTest(@Autowired TestFabric fabric) throws Exception {
        var http = HttpClient.newBuilder()
                .proxy(fabric.addPeer("web-1", "web").proxySelector())
                .build();
        var request =
                HttpRequest.newBuilder(URI.create("http://app:8080/caller")).build();
        assertEquals(
                "[\"web-1\",\"[tag:web]\"]",
                http.send(request, HttpResponse.BodyHandlers.ofString()).body());
    }
}

package compatibility;

import io.quarkus.runtime.QuarkusApplication;
import io.quarkus.runtime.annotations.QuarkusMain;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.test.TestFabric;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;

/** Runs a manager and two peers inside Quarkus, and calls the application's REST resource through the overlay. */
@QuarkusMain
public class QuarkusCheck implements QuarkusApplication {
    @Path("/greeting")
    public static class GreetingResource {
        @GET
        public Map<String, String> greeting() {
            return Map.of("hello", "overlay");
        }
    }

    @Override
    public int run(String... arguments) throws Exception {
        try (TestFabric fabric = TestFabric.start()) {
            FabricPeer server = fabric.addPeer("server", "server");
            FabricPeer client = fabric.addPeer("client", "client");
            fabric.setPolicy("rules: [{from: ['tag:client'], to: ['tag:server'], ports: [tcp/80]}]");
            var port = server.expose(80, new InetSocketAddress("127.0.0.1", 8080));
            var http = HttpClient.newBuilder().proxy(client.proxySelector()).build();
            var request =
                    HttpRequest.newBuilder(URI.create("http://server/greeting")).build();
            System.out.println("result: "
                    + http.send(request, HttpResponse.BodyHandlers.ofString()).body());
            port.close(Duration.ZERO);
        }
        return 0;
    }
}

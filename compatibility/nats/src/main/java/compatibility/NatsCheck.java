package compatibility;

import io.nats.client.NKey;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.wgfabric.peer.LocalForward;
import io.wgfabric.test.TestFabric;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Sends a message through a NATS server on the overlay. The client signs in with an NKey, which uses BouncyCastle. */
public class NatsCheck {
    public static void main(String[] arguments) throws Exception {
        NKey key = NKey.createUser(null);
        Files.writeString(
                Path.of("nats.conf"),
                "listen: 127.0.0.1:14222\nauthorization { users: [{nkey: " + new String(key.getPublicKey()) + "}] }\n");
        Process server = new ProcessBuilder("nats-server", "--config", "nats.conf")
                .inheritIO()
                .start();
        try (TestFabric fabric = TestFabric.start()) {
            fabric.addPeer("nats").expose(4222, new InetSocketAddress("127.0.0.1", 14222));
            LocalForward forward = fabric.addPeer("client").forward("nats", 4222);
            var options = Options.builder()
                    .server("nats://" + forward.host() + ":" + forward.port())
                    .ignoreDiscoveredServers()
                    .authHandler(Nats.staticCredentials(null, key.getSeed()))
                    .build();
            try (var connection = Nats.connectReconnectOnConnect(options)) {
                var subscription = connection.subscribe("greetings");
                connection.publish("greetings", "hello".getBytes(StandardCharsets.UTF_8));
                byte[] received =
                        subscription.nextMessage(Duration.ofSeconds(30)).getData();
                System.out.println("result: " + new String(received, StandardCharsets.UTF_8));
            }
        } finally {
            server.destroy();
        }
    }
}

package shop;

import io.javalin.Javalin;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.examples.ClientExample;
import io.wgfabric.javalin.http.FabricPlugin;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.client.FabricClient;
import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Runs a manager, two peers and a client. The arguments are a directory, the API port and the replication port. */
public final class Application {
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        List<String> members = List.of("127.0.0.1:" + arguments[1]);
        try (var manager = EmbeddedManager.builder(directory.resolve("manager"), members, "s".repeat(32))
                .replicationPort(Integer.parseInt(arguments[2]))
                .start()) {
            Javalin server = Javalin.create(config -> config.registerPlugin(new FabricPlugin(manager)));
            try {
                server.start();
                manager.ready().join();
                connectPeers(directory, directory.resolve("manager/operator.json"));
            } finally {
                server.stop();
            }
        } catch (IllegalStateException e) {
            System.out.println(e.getMessage());
        }
    }

    private static void connectPeers(Path directory, Path operatorFile) throws IOException {
        var spec = CreateTokenRequest.builder().uses(2).build();
        String token = FabricClient.open(operatorFile).createToken(spec).value().token();
        try (var db = FabricPeer.builder(directory.resolve("db")).name("db").token(token).start();
                var web = FabricPeer.builder(directory.resolve("web")).name("web").token(token).start();
                var listener = db.listen(5432);
                var outbound = web.connect(db.addresses().get(0).getHostAddress(), 5432);
                var inbound = listener.accept()) {
            System.out.println("db was called by " + db.caller(inbound).orElseThrow().name());
            ClientExample.main(new String[] {operatorFile.toString()});
        }
    }
}

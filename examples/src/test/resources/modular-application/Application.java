package shop;

import io.javalin.Javalin;
import io.wgfabric.api.Fabric;
import io.wgfabric.client.FabricClient;
import io.wgfabric.examples.ClientExample;
import io.wgfabric.javalin.http.FabricPlugin;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.nio.file.Path;

/** Runs a manager, two peers and a client. The arguments are a directory, the API port and the replication port. */
public final class Application {
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        try (var manager = EmbeddedManager.builder(directory.resolve("manager"))
                .self("127.0.0.1:" + arguments[1])
                .withoutListener()
                .replicationPort(Integer.parseInt(arguments[2]))
                .start()) {
            Javalin server = Javalin.create(config -> config.registerPlugin(new FabricPlugin(manager)));
            try {
                server.start();
                connectPeers(directory, directory.resolve("manager/operator.json"));
            } finally {
                server.stop();
            }
        } catch (IllegalStateException e) {
            System.out.println(e.getMessage());
        }
    }

    private static void connectPeers(Path directory, Path operatorFile) throws IOException {
        String token;
        try (Fabric fabric = FabricClient.open(operatorFile)) {
            token = fabric.tokens().issue(options -> options.uses(2)).token();
        }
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

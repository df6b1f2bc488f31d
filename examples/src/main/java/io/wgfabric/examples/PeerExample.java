package io.wgfabric.examples;

import io.wgfabric.api.tokens.TokenApi;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.RemoteNode;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;

/** Connects two Java peers of an embedded manager, without root. The argument is a directory for their data. */
public final class PeerExample {
    private PeerExample() {}

    public static void main(String[] arguments) throws IOException {
        Path managerData = Path.of(arguments[0], "manager");
        Path dbData = Path.of(arguments[0], "db");
        Path webData = Path.of(arguments[0], "web");
        var builder = EmbeddedManager.builder(managerData);
        try (var manager = builder.self("127.0.0.1").start()) {
            TokenApi tokens = manager.as("shop").tokens();
            String dbToken = tokens.issue(token -> token.name("db")).token();
            String webToken = tokens.issue(token -> token.name("web")).token();
            try (var db = FabricPeer.builder(dbData).token(dbToken).start();
                    var web = FabricPeer.builder(webData).token(webToken).start();
                    ServerSocket server = db.listen(5432)) {
                web.connect("db", 5432).close();
                RemoteNode caller = db.caller(server.accept()).orElseThrow();
                System.out.println("Called by " + caller.name());
            }
        }
    }
}

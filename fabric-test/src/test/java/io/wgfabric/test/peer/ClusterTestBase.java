package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.tokens.TokenApi;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.manager.internal.rest.InProcessTransport;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.test.TestFabric;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a cluster with one peer, {@code db}, and a data directory for another. */
@Tag("peer")
@Timeout(180)
abstract class ClusterTestBase {
    TestFabric fabric;
    FabricPeer db;
    Path data;

    @BeforeEach
    void startCluster(@TempDir Path directory) throws IOException {
        data = directory.resolve("data");
        fabric = TestFabric.start();
        db = fabric.addPeer("db", "db");
    }

    @AfterEach
    void stopCluster() throws IOException {
        fabric.close();
    }

    FabricPeer.Builder web(Consumer<TokenApi.Options> token) {
        return FabricPeer.builder(data)
                .name("web")
                .token(fabric.manager().tokens().issue(token).token());
    }

    Optional<Node> node(String name) {
        return InProcessTransport.contextOf(fabric.manager()).fabric().view().node(new NodeName(name));
    }

    CoreServices manager() {
        return InProcessTransport.contextOf(fabric.manager()).api();
    }

    void submit(Actor actor, Command command) {
        manager()
                .fabric()
                .submit(actor, new RequestId(UUID.randomUUID().toString()), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    void submit(Command command) {
        submit(Actor.system("test"), command);
    }

    static void assertStartFails(String expected, FabricPeer.Builder builder) {
        long helpers = ProcessHandle.current().children().count();
        String message = assertThrows(IOException.class, builder::start).toString();
        assertTrue(message.contains(expected), message);
        assertEquals(helpers, ProcessHandle.current().children().count());
    }
}

package io.wgfabric.test.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.tokens.TokenApi;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.protocol.internal.storage.DirectoryLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class InMemoryPeerTest extends ClusterTestBase {
    private FabricPeer.Builder inMemory(Consumer<TokenApi.Options> token) {
        return FabricPeer.builder()
                .name("web")
                .token(fabric.manager().tokens().issue(token).token());
    }

    private static TokenApi.Options ephemeral(TokenApi.Options token) {
        return token.ephemeral(Duration.ofHours(1));
    }

    @Test
    void followsTheClusterWithoutWritingAFileAndLeavesNothingBehind() throws IOException {
        FabricPeer web = fabric.addPeer(inMemory(InMemoryPeerTest::ephemeral));
        Connection.assertConnects(web, db);
        Connection.assertConnects(fabric.addPeer("later"), web);

        Path directory = ProcessResources.temporaryDirectory();
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)));
        try (Stream<Path> files = Files.walk(directory)) {
            assertEquals(
                    List.of(directory.resolve(DirectoryLock.FILE_NAME)),
                    files.filter(file -> Files.isRegularFile(file) && !file.endsWith("fabric-netstack"))
                            .toList());
        }

        web.close();
        assertEquals(Optional.empty(), node("web"));
        assertFalse(Files.exists(directory));
    }

    @Test
    void failedStartLeavesNoNodeAndKeepsATokenThatIsNotEphemeral() throws IOException {
        String token = fabric.manager().tokens().issue().token();
        assertStartFails("needs a token", FabricPeer.builder());
        assertStartFails(
                "needs an ephemeral token", FabricPeer.builder().name("web").token(token));
        assertStartFails(
                "did not come up",
                inMemory(options -> ephemeral(options).needsApproval()).startTimeout(Duration.ZERO));
        assertEquals(Optional.empty(), node("web"));

        fabric.addPeer(FabricPeer.builder(data).name("web").token(token));
    }
}

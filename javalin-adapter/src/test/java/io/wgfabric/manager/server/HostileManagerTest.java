package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.Actor;
import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Command;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.state.CommandEnvelope;
import io.wgfabric.core.state.FeatureLevels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A manager that was taken over proposes what it likes to a leader that was not. */
@Timeout(300)
class HostileManagerTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    private static AuditEntry newest(FabricServer server) {
        List<AuditEntry> audit =
                server.fabric().freshView().toCompletableFuture().join().audit();
        return audit.get(audit.size() - 1);
    }

    private static byte[] revoking(String request, String pretended) {
        return StateCodec.encode(new CommandEnvelope(
                Instant.EPOCH,
                Actor.system("test"),
                new RequestId(request),
                new Command.RevokeToken(TokenId.of(1), false),
                Instant.EPOCH,
                pretended));
    }

    @Test
    void theAuditChainNamesWhoProposed_andNonsenseHaltsNobody() throws Exception {
        try (TestCluster cluster = new TestCluster(root)) {
            FabricServer first = cluster.init("m1");
            FabricServer second = cluster.join("m2", TestCluster.token(first, Role.MGMT, 1));
            await().atMost(PATIENCE)
                    .until(() -> first.fabric().view().cluster().orElseThrow().level() == FeatureLevels.LATEST);
            await().atMost(PATIENCE)
                    .until(() -> first.fabric().log().status().voters().size() == 2
                            && second.fabric().log().status().leader() != null);
            boolean firstLeads = first.fabric().log().status().role() == LogStatus.Role.LEADER;
            FabricServer leader = firstLeads ? first : second;
            FabricServer hostile = firstLeads ? second : first;
            String other = leader.self().id().text();

            hostile.fabric()
                    .log()
                    .append(revoking("forged", other), PATIENCE)
                    .toCompletableFuture()
                    .join();
            AuditEntry entry = newest(leader);
            assertEquals("forged", entry.request().text());
            assertEquals(hostile.self().id().text(), entry.manager());

            byte[] nonsense = "no command".getBytes(StandardCharsets.UTF_8);
            assertThrows(
                    CompletionException.class,
                    () -> hostile.fabric()
                            .log()
                            .append(nonsense, Duration.ofSeconds(2))
                            .toCompletableFuture()
                            .join());
            leader.fabric()
                    .log()
                    .append(revoking("own", other), PATIENCE)
                    .toCompletableFuture()
                    .join();
            assertEquals(other, newest(hostile).manager());
            assertNull(leader.fabric().haltCause());
        }
    }
}

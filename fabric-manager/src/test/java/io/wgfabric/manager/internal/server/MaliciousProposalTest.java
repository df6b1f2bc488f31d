package io.wgfabric.manager.internal.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how an honest leader handles forged and malformed proposals from a compromised manager. */
@Timeout(300)
@Tag("slow")
class MaliciousProposalTest extends ClusterTestBase {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static AuditEntry lastAuditEntry(ManagerServer server) {
        List<AuditEntry> audit =
                server.fabric().freshView().toCompletableFuture().join().audit();
        return audit.get(audit.size() - 1);
    }

    private static byte[] revokeTokenEntry(String requestId, String claimedManager) {
        return CommandCodec.encode(new CommandEnvelope(
                Instant.EPOCH,
                Instant.EPOCH,
                claimedManager,
                Actor.system("test"),
                new RequestId(requestId),
                new RevokeToken(TokenId.of(1), false)));
    }

    private static void append(ManagerServer server, byte[] entry, Duration timeout) {
        server.fabric().log().append(entry, timeout).toCompletableFuture().join();
    }

    @Test
    void auditsRealProposerAndRejectsMalformedEntry() throws Exception {
        ManagerServer first = cluster.init("m1");
        ManagerServer second = cluster.joinManager("m2", first);
        await().atMost(TIMEOUT)
                .until(() -> first.fabric().log().status().voters().size() == 2
                        && second.fabric().log().status().leader() != null);
        boolean firstLeads = first.fabric().log().status().role() == RaftRole.LEADER;
        ManagerServer leader = firstLeads ? first : second;
        ManagerServer attacker = firstLeads ? second : first;
        String leaderId = leader.self().id().text();

        append(attacker, revokeTokenEntry("forged", leaderId), TIMEOUT);
        AuditEntry entry = lastAuditEntry(leader);
        assertEquals("forged", entry.requestId().text());
        assertEquals(attacker.self().id().text(), entry.manager());

        byte[] malformed = "not a command".getBytes(StandardCharsets.UTF_8);
        assertThrows(CompletionException.class, () -> append(attacker, malformed, Duration.ofSeconds(2)));

        append(leader, revokeTokenEntry("own", leaderId), TIMEOUT);
        assertEquals(leaderId, lastAuditEntry(attacker).manager());
        assertNull(leader.fabric().haltCause());
    }
}

package io.wgfabric.core.internal.audit;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AuditVerifierTest {
    @AutoClose
    private final CoreServices embedded =
            CoreServices.inMemory(List.of(Prefix.parse("10.0.0.0/24")), InstantSource.system());

    private List<AuditEntry> entries = List.of();

    @BeforeEach
    void createEntries() {
        for (int i = 0; i < 4; i++) {
            Command command = new RecordRejection("join", ProblemType.TOKEN_EXPIRED, 1);
            embedded.fabric()
                    .submit(Actor.system("test"), new RequestId("r" + i), command)
                    .toCompletableFuture()
                    .join();
        }
        entries = embedded.fabric().view().nodeAudit();
    }

    private static @Nullable String firstError(Bytes start, List<AuditEntry> list) {
        AuditVerifier verifier = new AuditVerifier();
        Bytes previousHash = start;
        for (AuditEntry entry : list) {
            String error = verifier.check(previousHash, entry);
            if (error != null) {
                return error;
            }
            previousHash = entry.hash();
        }
        return null;
    }

    @Test
    void acceptsIntactChain() {
        assertNull(firstError(AuditLogHashChain.INITIAL_HASH, entries));
        assertTrue(entries.size() >= 4);
    }

    @Test
    void acceptsChainWithTruncatedStart() {
        assertNull(firstError(entries.get(0).hash(), entries.subList(1, entries.size())));
    }

    @Test
    void reportsModifiedEntry() {
        AuditEntry e = entries.get(1);
        AuditEntry changed = new AuditEntry(
                e.number(),
                e.nodeLog(),
                e.revision(),
                e.time(),
                e.actor(),
                e.actorName(),
                e.requestId(),
                e.action(),
                e.subject(),
                e.subjectName(),
                e.outcome(),
                Message.text(e.detail() + "!"),
                e.changes(),
                e.omittedValues(),
                e.manager(),
                e.hash());
        List<AuditEntry> altered = new ArrayList<>(entries);
        altered.set(1, changed);

        String error = requireNonNull(firstError(AuditLogHashChain.INITIAL_HASH, altered));
        assertTrue(error.startsWith("entry 2 was modified"), error);
    }

    @Test
    void reportsMissingEntry() {
        List<AuditEntry> gap = new ArrayList<>(entries);
        gap.remove(2);

        assertEquals("audit log has a gap: entry 4 follows entry 2", firstError(AuditLogHashChain.INITIAL_HASH, gap));
    }

    @Test
    void rejectsEntryWithWrongPreviousHash() {
        AuditVerifier verifier = new AuditVerifier();

        assertNull(verifier.check(AuditLogHashChain.INITIAL_HASH, entries.get(0)));
        String error = requireNonNull(verifier.check(AuditLogHashChain.INITIAL_HASH, entries.get(1)));
        assertTrue(error.startsWith("entry 2 does not chain to entry 1"), error);
    }
}

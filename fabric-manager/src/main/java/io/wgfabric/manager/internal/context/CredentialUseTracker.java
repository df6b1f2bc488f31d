package io.wgfabric.manager.internal.context;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Provenance;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.core.internal.identity.IdentityCommands.RecordCredentialUse;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks when operator credentials were last used. The state machine records each change that a credential makes. Reads are
 * recorded at most once per hour, so that a monitoring system does not cause a write with every request. Thread-safe.
 */
public final class CredentialUseTracker {
    private static final Duration RESOLUTION = Duration.ofHours(1);

    private final Map<OperatorId, Instant> unrecorded = new ConcurrentHashMap<>();

    public void record(OperatorId operator, Instant time) {
        unrecorded.put(operator, time);
    }

    /** Returns the credential's provenance, including a use that only this manager knows of. */
    public Provenance provenanceOf(Operator operator) {
        Provenance stored = Objects.requireNonNull(operator.provenance());
        Instant used = unrecorded.get(operator.id());
        return used != null && used.isAfter(lastRecorded(stored)) ? stored.withLastUsed(used) : stored;
    }

    private static Instant lastRecorded(Provenance provenance) {
        return Objects.requireNonNullElse(provenance.lastUsed(), provenance.created());
    }

    /** Submits the uses that are due. */
    public void flush(FabricStateReplica fabric) {
        unrecorded.forEach((id, used) -> {
            Instant recorded = fabric.view()
                    .operator(id)
                    .map(Operator::provenance)
                    .map(CredentialUseTracker::lastRecorded)
                    .orElse(used);
            if (!used.isAfter(recorded)) {
                unrecorded.remove(id, used);
            } else if (fabric.time().isAfter(recorded.plus(RESOLUTION))) {
                var unused = fabric.submit(
                        Actor.system("credentials"),
                        new RequestId("used:" + id + ":" + used),
                        new RecordCredentialUse(id, used));
            }
        });
    }
}

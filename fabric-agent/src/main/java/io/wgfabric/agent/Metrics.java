package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.api.PublicKey;
import io.wgfabric.core.wire.BuildVersion;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gathers the metrics of a node for Prometheus, from what its agent knows anyway. Not thread-safe. */
final class Metrics {
    private final NodeStore store;
    private final String backend;
    private final Hearing hearing;
    private final Reporting reporting;
    private final Supplier<WireGuardKeys> keys;
    private final Supplier<@Nullable ActualNetwork> interfaces;
    private final ByteCounts transfer = new ByteCounts();
    private PublicKey mainKey;
    private long rotations;

    /** @param interfaces as they were seen last; null before the first look */
    Metrics(
            NodeStore store,
            String backend,
            Hearing hearing,
            Reporting reporting,
            Supplier<WireGuardKeys> keys,
            Supplier<@Nullable ActualNetwork> interfaces) {
        this.store = store;
        this.backend = backend;
        this.hearing = hearing;
        this.reporting = reporting;
        this.keys = keys;
        this.interfaces = interfaces;
        mainKey = keys.get().main().publicKey();
    }

    NodeMetrics gather() throws IOException {
        Convergence progress = reporting.progress();
        boolean quarantined = hearing.isQuarantined();
        ActualNetwork actual = interfaces.get();
        return new NodeMetrics(
                BuildVersion.text(),
                backend,
                quarantined,
                quarantined ? Vitals.NONE : progress.vitals(),
                actual == null ? ByteCounts.Sum.NONE : transfer.look(actual),
                progress.applied(),
                store.configuredAt().orElse(null),
                reporting.heard(),
                store.certificate().getNotAfter().toInstant(),
                hearing.refused(),
                rotations(),
                hearing.streams(),
                progress.looked());
    }

    /**
     * Counts the rotations since the agent started. Each one changes the main key once, and takes longer than the time
     * between two calls.
     */
    private long rotations() {
        PublicKey current = keys.get().main().publicKey();
        if (!current.equals(mainKey)) {
            mainKey = current;
            rotations++;
        }
        return rotations;
    }
}

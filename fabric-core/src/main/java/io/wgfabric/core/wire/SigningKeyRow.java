package io.wgfabric.core.wire;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The signing keys of one kind, by generation.
 *
 * @param key {@code token}, {@code config} or {@code authority}
 * @param state {@code at-rest}, {@code next-known} or {@code old-kept}
 * @param since when that state began
 * @param behind for {@code authority} alone: how many nodes are not known to have a certificate of the one that is
 *     used, and would be shut out if the old one were retired now; those that wait or are in quarantine among them
 */
public record SigningKeyRow(
        String key,
        String state,
        int oldest,
        int used,
        int newest,
        Instant since,
        @Nullable Integer behind) {}

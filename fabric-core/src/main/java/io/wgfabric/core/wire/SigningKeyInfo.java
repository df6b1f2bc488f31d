package io.wgfabric.core.wire;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The rotation status of one signing key. The key signs join tokens, netmaps or certificates.
 *
 * @param key {@code token}, {@code config} or {@code authority}
 * @param state {@code at-rest}, {@code next-known} or {@code old-kept}
 * @param since when that state began
 * @param behind for {@code authority} only: the number of nodes, including pending and quarantined ones, that are not
 *     known to have a certificate from the active CA and would be locked out if the old CA were retired now
 */
public record SigningKeyInfo(
        String key,
        String state,
        int oldest,
        int used,
        int newest,
        Instant since,
        @Nullable Integer behind) {}

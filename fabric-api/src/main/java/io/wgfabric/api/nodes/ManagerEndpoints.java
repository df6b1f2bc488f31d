package io.wgfabric.api.nodes;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.schema.AbsentIfEmpty;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The connection details that a manager advertises.
 *
 * @param api the {@code HOST:PORT} of its REST API
 * @param replication the {@code HOST:PORT} for Raft replication
 * @param maxFeatureLevel the highest feature level that its software supports
 * @param encryptionKey the public key with which secrets are encrypted for this manager, as an uncompressed P-256 point (SEC 1
 *     section 2.3.3)
 * @param hostSettings a copy of the settings in its data directory that a replacement needs; absent if it has none
 */
public record ManagerEndpoints(
        String api,
        String replication,
        int maxFeatureLevel,
        Bytes encryptionKey,
        @AbsentIfEmpty SortedMap<String, String> hostSettings) {
    /** The length of a manager's public key, in bytes. */
    public static final int KEY_BYTES = 65;

    private static final int MAX_LENGTH = 260;
    private static final int MAX_SETTINGS_LENGTH = 16_384;

    /** Matches {@code HOST:PORT}, allowing only hosts that are valid in a URI (RFC 3986 section 3.2.2). */
    private static final Pattern HOST_PORT_PATTERN = Pattern.compile(
            "([A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)*|\\[[0-9A-Fa-f:.]+])"
                    + ":[0-9]{1,5}");

    public ManagerEndpoints {
        hostSettings = hostSettings == null
                ? Collections.emptySortedMap()
                : Collections.unmodifiableSortedMap(new TreeMap<>(Map.copyOf(hostSettings)));
        if (String.valueOf(hostSettings).length() > MAX_SETTINGS_LENGTH) {
            throw new IllegalArgumentException(
                    "a manager's host settings must not exceed " + MAX_SETTINGS_LENGTH + " characters");
        }
        checkHostPort(api);
        checkHostPort(replication);
        if (maxFeatureLevel < 1) {
            throw new IllegalArgumentException("a manager's feature level must be at least 1, got " + maxFeatureLevel);
        }
        if (encryptionKey.length() != KEY_BYTES) {
            throw new IllegalArgumentException("manager public key must be " + KEY_BYTES + " bytes");
        }
    }

    /** Creates the details of a manager whose host has the default settings. */
    public ManagerEndpoints(String api, String replication, int maxFeatureLevel, Bytes encryptionKey) {
        this(api, replication, maxFeatureLevel, encryptionKey, Collections.emptySortedMap());
    }

    private static void checkHostPort(String text) {
        if (text.length() > MAX_LENGTH || !HOST_PORT_PATTERN.matcher(text).matches()) {
            throw new IllegalArgumentException(
                    "invalid manager address: expected HOST:PORT with a DNS name or IP address");
        }
    }
}

package io.wgfabric.protocol.internal.crypto;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import java.time.InstantSource;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The public value by which a client without a join token recognizes a cluster. Its text is the cluster ID, a dot and
 * the {@link CaPin} in hexadecimal.
 */
public record ClusterPin(ClusterId cluster, Bytes ca) {
    private static final Pattern PATTERN = Pattern.compile("(c-[0-9a-v]{13})\\.([0-9a-f]{64})");

    /** @throws IllegalArgumentException if the text is not a pin */
    public static ClusterPin parse(String text) {
        Matcher matcher = PATTERN.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("invalid pin; copy it from the web UI or from 'fabric token rules'");
        }
        return new ClusterPin(new ClusterId(matcher.group(1)), Bytes.parseHex(matcher.group(2)));
    }

    /** Returns a trust manager that accepts only the managers of this cluster. */
    public PinnedTrustManager trustManager() {
        return new PinnedTrustManager(cluster, ca, InstantSource.system(), "pin");
    }

    @Override
    public String toString() {
        return cluster + "." + ca.hex();
    }
}

package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import tools.jackson.core.JacksonException;

/**
 * A signed netmap in its wire and storage format. It consists of a full netmap and subsequent deltas, all from one
 * signer.
 *
 * @param base the compact JWS, including the signer's certificate
 * @param deltas each delta's {@link SignedNetmapDelta#line}, in order
 */
public record SignedNetmap(String base, List<String> deltas) {
    public SignedNetmap {
        deltas = List.copyOf(deltas);
    }

    public static SignedNetmap of(String base) {
        return new SignedNetmap(base, List.of());
    }

    /**
     * Returns the netmap's version without checking signatures. The version is read from the newest delta, and is
     * {@link StateVersion#NONE} if no delta has one.
     */
    public StateVersion unverifiedVersion() {
        StateVersion latest = StateVersion.NONE;
        for (String line : deltas) {
            StateVersion version = unverifiedVersion(line);
            latest = latest.isBefore(version) ? version : latest;
        }
        return latest;
    }

    private static StateVersion unverifiedVersion(String line) {
        try {
            return NetmapReader.readDelta(
                            SignedNetmapDelta.parse(line).payload().getBytes(StandardCharsets.UTF_8))
                    .stateVersion();
        } catch (CryptoException | JacksonException e) {
            // Ignore a corrupt line.
            return StateVersion.NONE;
        }
    }
}

package io.wgfabric.client;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.configs.ConfigApi;
import io.wgfabric.api.configs.NodeConfig;
import io.wgfabric.client.internal.configs.DefaultNodeConfig;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.PinnedNetmapVerifier;
import java.time.InstantSource;
import java.util.Objects;

/**
 * Verifies the signed configurations of one node offline, with the checks that an agent applies. It needs only the
 * cluster's CA pin. Thread-safe.
 *
 * <p>A verifier remembers the newest configuration that it has accepted, and follows the rotations of the CA and the
 * signing key that configurations announce. A new verifier cannot recognize an old configuration. To stay protected
 * against replays across a restart, store {@link #caPin} with the last accepted text, and verify that text first.
 */
public final class ConfigVerifier {
    private static final int PIN_BYTES = 32;

    private final NodeId node;
    private PinnedNetmapVerifier signatures;
    private StateVersion latest = StateVersion.NONE;

    /**
     * Creates a verifier that checks the validity of certificates against the system clock.
     *
     * @param caPin the value of {@link ConfigApi#caPin}, obtained over a channel that you trust
     * @throws IllegalArgumentException if the pin is not 32 bytes long
     */
    public ConfigVerifier(Bytes caPin, NodeId node) {
        this(caPin, node, InstantSource.system());
    }

    /** Creates a verifier that uses the given clock, such as a fake clock in a test. */
    public ConfigVerifier(Bytes caPin, NodeId node, InstantSource clock) {
        if (Objects.requireNonNull(caPin, "caPin").length() != PIN_BYTES) {
            throw new IllegalArgumentException("CA pin must be a SHA-256 hash of " + PIN_BYTES + " bytes");
        }
        this.node = Objects.requireNonNull(node, "node");
        signatures = new PinnedNetmapVerifier(caPin, Objects.requireNonNull(clock, "clock"));
    }

    /**
     * Verifies the {@linkplain NodeConfig#signedText text} of a configuration and returns its content. Surrounding white
     * space is ignored. A rejected text leaves this verifier unchanged.
     *
     * @throws FabricException with {@code INVALID} if the text is malformed or altered, is signed by another
     *     cluster or a retired key, is not for this node, or is older than one that this verifier has accepted
     */
    public synchronized NodeConfig verify(String signedText) {
        String compact = Objects.requireNonNull(signedText, "signedText").strip();
        PinnedNetmapVerifier.Result result;
        try {
            result = signatures.verify(compact);
        } catch (CryptoException e) {
            throw rejected(String.valueOf(e.getMessage()));
        }
        Netmap netmap = result.netmap();
        Netmap.Member self = netmap.member(node)
                .filter(member -> netmap.isFor(node) && !member.isDevice())
                .orElseThrow(() -> rejected("it was signed for another node"));
        if (netmap.stateVersion().isBefore(latest)) {
            throw rejected(netmap.stateVersion() + " is older than " + latest + ", which was already accepted");
        }
        signatures = result.next();
        latest = netmap.stateVersion();
        return new DefaultNodeConfig(netmap, self, compact);
    }

    /** Returns the CA pin that verifies the last accepted configuration. It changes when the CA is rotated. */
    public synchronized Bytes caPin() {
        return signatures.pin();
    }

    private FabricException rejected(String cause) {
        return new FabricException(ProblemType.INVALID, "rejected a configuration for node " + node + ": " + cause);
    }
}

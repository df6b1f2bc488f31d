package io.wgfabric.core.internal.replica;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Revision;
import io.wgfabric.core.internal.state.FabricState;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A hash of every command up to a revision, with its outcome. It is derived from the two audit hash chains, so it costs
 * a few lookups in a state of any size and is the same after replaying the log as after restoring a snapshot.
 *
 * <p>A datagram consists of the ASCII text {@code FPR1} and up to {@value #MAX_PER_DATAGRAM} fingerprints, each a
 * revision (8 bytes, big-endian) and a SHA-256 hash.
 */
record HistoryFingerprint(Revision revision, Bytes hash) {
    static final int MAX_PER_DATAGRAM = 64;

    private static final byte[] PREFIX = "FPR1".getBytes(StandardCharsets.US_ASCII);
    private static final int HASH_BYTES = 32;
    private static final int ENCODED_BYTES = Long.BYTES + HASH_BYTES;

    /** Returns the fingerprint at a revision. Empty if the state has not reached it or no longer retains its entries. */
    static Optional<HistoryFingerprint> of(FabricState state, Revision revision) {
        if (state.revision().isBefore(revision)) {
            return Optional.empty();
        }
        return state.audit()
                .hashAt(revision)
                .flatMap(audit -> state.nodeAudit()
                        .hashAt(revision)
                        .map(routine ->
                                new HistoryFingerprint(revision, Bytes.sha256(audit.toArray(), routine.toArray()))));
    }

    static byte[] encode(List<HistoryFingerprint> fingerprints) {
        ByteBuffer out = ByteBuffer.allocate(PREFIX.length + fingerprints.size() * ENCODED_BYTES)
                .put(PREFIX);
        fingerprints.forEach(each -> out.putLong(each.revision.number()).put(each.hash.toArray()));
        return out.array();
    }

    static boolean isFingerprintDatagram(byte[] datagram) {
        return datagram.length >= PREFIX.length && Arrays.equals(datagram, 0, PREFIX.length, PREFIX, 0, PREFIX.length);
    }

    /** Decodes a datagram that has the prefix. Returns an empty list if it is malformed. */
    static List<HistoryFingerprint> decode(byte[] datagram) {
        ByteBuffer in = ByteBuffer.wrap(datagram).position(PREFIX.length);
        if (in.remaining() % ENCODED_BYTES != 0 || in.remaining() > MAX_PER_DATAGRAM * ENCODED_BYTES) {
            return List.of();
        }
        List<HistoryFingerprint> fingerprints = new ArrayList<>();
        while (in.hasRemaining()) {
            long revision = in.getLong();
            if (revision < 0) {
                return List.of();
            }
            byte[] hash = new byte[HASH_BYTES];
            in.get(hash);
            fingerprints.add(new HistoryFingerprint(new Revision(revision), Bytes.of(hash)));
        }
        return List.copyOf(fingerprints);
    }
}

package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.Bytes;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Optional;

/**
 * Ensures that each connectivity check of a peer takes effect at most once, without comparing clocks.
 *
 * <p>The receiver chooses a random nonce, and the sender numbers its checks under that nonce. A check with another
 * nonce, or with a number that was already used, is <em>stale</em>. It only gets a response that states the current
 * nonce and number, with which the real peer repeats it. That costs one round trip when two agents first meet. The window
 * for reordered checks works as in IPsec (RFC 4303 section 3.4.3).
 *
 * <p>Performs no I/O; times are monotonic milliseconds. Not thread-safe.
 */
final class ReplayGuard {
    /** How long a check may trail a later one. Paths differ in delay, but beyond this the check was probably withheld. */
    static final long MAX_REORDER_MILLIS = 2_000;

    private static final SecureRandom RANDOM = new SecureRandom();

    /** The position of a check among those that one agent sends to another. */
    record Sequence(long nonce, long number) {
        static final Sequence NONE = new Sequence(0, 0);

        private static final int BYTES = 2 * Long.BYTES;

        static Optional<Sequence> decode(Bytes bytes) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes.toArray());
            return bytes.length() == BYTES
                    ? Optional.of(new Sequence(buffer.getLong(), buffer.getLong()))
                    : Optional.empty();
        }

        byte[] encode() {
            return ByteBuffer.allocate(BYTES).putLong(nonce).putLong(number).array();
        }
    }

    private Sequence sent = Sequence.NONE;
    private Sequence received = new Sequence(RANDOM.nextLong(), 0);

    /** Bit N is set if the check N places before {@link #received} may still arrive. */
    private long missing;

    private long missingSince;

    Sequence nextToSend() {
        sent = new Sequence(sent.nonce(), sent.number() + 1);
        return sent;
    }

    /** Returns this end's nonce and the highest number that it has accepted. */
    Sequence lastReceived() {
        return received;
    }

    /** Continues after the peer's {@link #lastReceived}, which must come from a message that is not stale. */
    void continueAfter(Sequence acknowledged) {
        if (acknowledged.nonce() != sent.nonce() || acknowledged.number() > sent.number()) {
            sent = acknowledged;
        }
    }

    /** Records a check, and returns false if it is stale. */
    boolean accept(Sequence check, long now) {
        if (check.nonce() != received.nonce() || check.number() <= 0) {
            return false;
        }
        if (missing == 0 || now - missingSince > MAX_REORDER_MILLIS) {
            missing = 0;
            missingSince = now;
        }
        long ahead = check.number() - received.number();
        if (ahead > 0) {
            long skipped = ahead < Long.SIZE ? (missing << ahead) | ((1L << ahead) - 1) : -1L;
            missing = skipped & ~1L;
            received = check;
            return true;
        }
        long bit = -ahead < Long.SIZE ? missing & (1L << -ahead) : 0;
        missing &= ~bit;
        return bit != 0;
    }
}

package io.wgfabric.jgroups.internal.storage;

import io.wgfabric.jgroups.internal.membership.Generation;
import java.nio.ByteBuffer;

/**
 * The state after all entries up to an index have been applied.
 *
 * @param term the term of the entry at {@code index}
 * @param generation the generation that continues the log after {@code index}. If that entry is a stop entry, this is
 *     the generation that it starts: compaction removes the entry, so a restart would otherwise revive the old voters
 * @param state the state of the replica
 */
@SuppressWarnings("ArrayRecordComponent")
public record Snapshot(long index, long term, Generation generation, byte[] state) {
    /** Returns the content of the snapshot file, which is one {@linkplain Frames frame}. */
    byte[] encode() {
        byte[] voters = generation.encode();
        return Frames.finish(Frames.allocate(2 * Long.BYTES + Integer.BYTES + voters.length + state.length)
                .putLong(index)
                .putLong(term)
                .putInt(voters.length)
                .put(voters)
                .put(state));
    }

    static Snapshot decode(ByteBuffer payload) {
        long index = payload.getLong();
        long term = payload.getLong();
        byte[] voters = new byte[payload.getInt()];
        payload.get(voters);
        byte[] state = new byte[payload.remaining()];
        payload.get(state);
        return new Snapshot(index, term, Generation.decode(voters), state);
    }
}

package io.wgfabric.raft.consensus;

/** The source of randomness for election timeouts. */
@FunctionalInterface
public interface ElectionJitterSource {
    /** Returns a random number from 0 (inclusive) to {@code bound} (exclusive). */
    long nextLong(long bound);
}

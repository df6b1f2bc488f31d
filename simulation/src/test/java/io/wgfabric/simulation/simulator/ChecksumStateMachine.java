package io.wgfabric.simulation.simulator;

import java.nio.ByteBuffer;
import java.util.function.Supplier;

/** A minimal replica that only hashes the applied commands. The hash makes divergence cheap to detect. */
final class ChecksumStateMachine implements SimulatedReplica {
    private final String member;
    private final RaftSafetyChecker checker;
    private long index;
    private long digest;

    ChecksumStateMachine(String member, RaftSafetyChecker checker) {
        this.member = member;
        this.checker = checker;
    }

    @Override
    public byte[] apply(long entryIndex, byte[] command) {
        long hash = digest * 31 + entryIndex;
        for (byte b : command) {
            hash = hash * 31 + b;
        }
        index = entryIndex;
        digest = hash;
        checker.checkApplied(member, entryIndex, command, digest);
        return command;
    }

    @Override
    public Supplier<byte[]> snapshot() {
        byte[] bytes = ByteBuffer.allocate(16).putLong(index).putLong(digest).array();
        return () -> bytes;
    }

    @Override
    public void restore(byte[] snapshot) {
        ByteBuffer in = ByteBuffer.wrap(snapshot);
        index = in.getLong();
        digest = in.getLong();
        checker.checkRestored(member, index, digest);
    }

    @Override
    public long digest() {
        return digest;
    }
}

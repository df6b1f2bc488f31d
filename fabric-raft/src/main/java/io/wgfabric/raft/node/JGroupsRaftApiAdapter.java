package io.wgfabric.raft.node;

import io.wgfabric.core.log.RaftMemberStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Implements the operations of the jgroups-raft {@code RAFT} API by delegating to a {@link RaftNode}. */
final class JGroupsRaftApiAdapter implements FabricRaftProtocol.Backend {
    private static final byte[] EMPTY_RESULT = {};
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    private final RaftNode node;
    private final RaftBackgroundThreads engine;

    JGroupsRaftApiAdapter(RaftNode node, RaftBackgroundThreads engine) {
        this.node = node;
        this.engine = engine;
    }

    @Override
    public RaftMemberStatus status() {
        return node.status();
    }

    @Override
    public long lastAppended() {
        RaftLoop.RaftCoreStatus state = engine.publishedState();
        return state == null ? 0 : state.lastIndex();
    }

    @Override
    public long logSize() {
        RaftLoop.RaftCoreStatus state = engine.publishedState();
        return state == null ? 0 : state.lastIndex() - state.baseIndex();
    }

    @Override
    public CompletableFuture<byte[]> append(byte[] command) {
        return node.append(command, CALL_TIMEOUT).thenApply(JGroupsRaftApiAdapter::unwrapNull);
    }

    /** Converts the placeholder for a null state machine result back to null. */
    @SuppressWarnings({"ReferenceEquality", "NullAway"})
    private static byte[] unwrapNull(byte[] result) {
        return result == JGroupsStateMachineAdapter.NULL_RESULT ? null : result;
    }

    @Override
    public CompletableFuture<byte[]> addVoter(String id) {
        return node.addVoter(id, CALL_TIMEOUT).thenApply(unused -> EMPTY_RESULT);
    }

    @Override
    public CompletableFuture<byte[]> removeVoter(String id) {
        return node.removeVoter(id, CALL_TIMEOUT).thenApply(unused -> EMPTY_RESULT);
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        return node.snapshot();
    }
}

package io.wgfabric.simulation.world;

import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.state.FabricState;
import io.wgfabric.core.state.FabricStateMachine;
import java.util.function.Supplier;

/** The real machine and codec, used as in {@code ReplicatedFabric}. */
final class FabricReplica implements WorldReplica {
    private final String member;
    private final FabricCallers fabric;
    private final RaftChecker raft;
    private FabricState state = FabricState.empty();

    FabricReplica(String member, FabricCallers fabric, RaftChecker raft) {
        this.member = member;
        this.fabric = fabric;
        this.raft = raft;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        FabricCallers.Decoded decoded = fabric.decode(command);
        FabricStateMachine.ApplyResult result =
                FabricStateMachine.apply(state, decoded.envelope(), decoded.fingerprint());
        byte[] answer = fabric.checker().applied(index, decoded.envelope(), state, result);
        state = result.state();
        raft.applied(member, index, command, digest());
        return answer;
    }

    @Override
    public Supplier<byte[]> snapshot() {
        FabricState now = state;
        return () -> StateCodec.encode(now);
    }

    @Override
    public void restore(byte[] snapshot) {
        state = StateCodec.decodeState(snapshot);
        fabric.checker().restored(member, state);
    }

    /** Returns a hash of the audit chains, which are hashes over all that was ever applied. */
    @Override
    public long digest() {
        return (state.audit().lastHash().hashCode() * 31L
                                + state.routineAudit().lastHash().hashCode())
                        * 31L
                + state.revision().number();
    }

    @Override
    public FabricState state() {
        return state;
    }
}

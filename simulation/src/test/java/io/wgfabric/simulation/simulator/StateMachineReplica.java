package io.wgfabric.simulation.simulator;

import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.state.FabricStateMachine;
import io.wgfabric.core.state.model.FabricState;
import java.util.function.Supplier;

/** A simulated replica that runs the real state machine and codec in the same way as {@code FabricStateReplica}. */
final class StateMachineReplica implements SimulatedReplica {
    private final String member;
    private final StateMachineWorkload workload;
    private final RaftSafetyChecker raft;
    private FabricState state = FabricState.empty();

    StateMachineReplica(String member, StateMachineWorkload workload, RaftSafetyChecker raft) {
        this.member = member;
        this.workload = workload;
        this.raft = raft;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        StateMachineWorkload.DecodedCommand decoded = workload.decode(command);
        FabricStateMachine.ApplyResult result =
                FabricStateMachine.apply(state, decoded.envelope(), decoded.fingerprint());
        byte[] response = workload.checker.checkApplied(index, decoded.envelope(), state, result);
        state = result.state();
        raft.checkApplied(member, index, command, digest());
        return response;
    }

    @Override
    public Supplier<byte[]> snapshot() {
        FabricState current = state;
        return () -> StateCodec.encode(current);
    }

    @Override
    public void restore(byte[] snapshot) {
        state = StateCodec.decodeState(snapshot);
        workload.checker.checkRestored(member, state);
    }

    /** Returns a hash of the state. It is derived from the audit log hash chains, which cover every applied command. */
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

package io.wgfabric.core.internal.machine;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.core.internal.replica.CommandProcessor;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.ApplyResult;
import io.wgfabric.core.internal.state.FabricState;
import java.util.function.Supplier;

/** Rebuilds the state from a stored snapshot and log for inspection, without joining the cluster. Not thread-safe. */
public final class OfflineStateLoader implements ReplicatedStateMachine {
    private static final CommandProcessor PROCESSOR = new FabricCommandProcessor();

    private FabricState state = FabricState.empty();

    public static FabricStateView viewOf(FabricState state) {
        return new ReplicatedStateView(state);
    }

    public FabricStateView view() {
        return viewOf(state);
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        ApplyResult result = PROCESSOR.apply(state, command);
        state = result.state();
        return StateCodec.encode(result.outcome());
    }

    @Override
    public Supplier<byte[]> snapshot() {
        FabricState current = state;
        return () -> StateCodec.encode(current);
    }

    @Override
    public void restore(byte[] snapshot) {
        state = StateCodec.decodeState(snapshot);
    }

    @Override
    public void onHalt(Throwable cause) {
        throw new IllegalStateException("cannot rebuild the cluster state from the stored Raft log", cause);
    }
}

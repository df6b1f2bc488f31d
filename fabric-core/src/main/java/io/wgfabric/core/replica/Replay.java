package io.wgfabric.core.replica;

import io.wgfabric.api.FabricView;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.log.Replica;
import io.wgfabric.core.state.Envelope;
import io.wgfabric.core.state.Machine;
import io.wgfabric.core.state.State;
import java.util.function.Supplier;

/** Makes a state from what is stored, to look at; it takes part in nothing. Used by one thread. */
public final class Replay implements Replica {
    private State state = State.empty();

    public static FabricView of(State state) {
        return new StateView(state);
    }

    public FabricView view() {
        return of(state);
    }

    /** Applies a command of the log to a state. */
    static Machine.Result step(State before, byte[] command) {
        Envelope envelope = StateCodec.decodeEnvelope(command);
        return Machine.apply(before, envelope, StateCodec.fingerprint(envelope));
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        Machine.Result result = step(state, command);
        state = result.state();
        return StateCodec.encode(result.outcome());
    }

    @Override
    public Supplier<byte[]> snapshot() {
        State now = state;
        return () -> StateCodec.encode(now);
    }

    @Override
    public void restore(byte[] snapshot) {
        state = StateCodec.decodeState(snapshot);
    }

    @Override
    public void onHalt(Throwable cause) {
        throw new IllegalStateException("nothing runs here", cause);
    }
}

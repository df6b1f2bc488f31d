package io.wgfabric.core.internal.machine;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Authorizer;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.replica.CommandProcessor;
import io.wgfabric.core.internal.state.ApplyResult;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.FabricState;
import org.jspecify.annotations.Nullable;

/** Processes the commands in the {@link CommandRegistry}. */
final class FabricCommandProcessor implements CommandProcessor {
    @Override
    public byte[] encode(CommandEnvelope envelope) {
        return CommandCodec.encode(envelope);
    }

    @Override
    public CommandEnvelope decode(byte[] entry) {
        return CommandCodec.decode(entry);
    }

    @Override
    public ApplyResult apply(FabricState state, byte[] entry) {
        CommandEnvelope envelope = decode(entry);
        return FabricStateMachine.apply(state, envelope, CommandCodec.fingerprint(envelope));
    }

    @Override
    public Authorizer.@Nullable AuthorizationRequest authorizationRequest(
            FabricStateView view, Actor actor, Command command) {
        return CommandRegistry.authorizationRequest(view, actor, command);
    }
}

package io.wgfabric.core.internal.state;

import io.wgfabric.core.internal.command.CommandOutcome;

/** The new state and the outcome after applying one command. */
public record ApplyResult(FabricState state, CommandOutcome outcome) {}

package io.wgfabric.simulation.lab;

import io.wgfabric.javalin.cli.CommandProvider;

/** Adds {@code lab} to the {@code fabric} command. */
public final class LabCommands implements CommandProvider {
    @Override
    public Class<?> command() {
        return LabCommand.class;
    }
}

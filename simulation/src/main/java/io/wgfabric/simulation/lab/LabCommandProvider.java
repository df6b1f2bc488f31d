package io.wgfabric.simulation.lab;

import io.wgfabric.cli.CommandProvider;

/** Registers the {@code lab} subcommand with the {@code fabric} CLI. */
public final class LabCommandProvider implements CommandProvider {
    @Override
    public Class<?> command() {
        return LabCommand.class;
    }
}

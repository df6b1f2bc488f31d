package io.wgfabric.simulation.lab;

import io.wgfabric.cli.CommandProvider;

/** Registers {@code fabric lab}, which runs a local demo cluster, as a CLI subcommand. */
public final class LabCommandProvider implements CommandProvider {
    @Override
    public Class<?> command() {
        return LabCommand.class;
    }
}

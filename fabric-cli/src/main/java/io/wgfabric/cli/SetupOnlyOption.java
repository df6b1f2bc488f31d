package io.wgfabric.cli;

import picocli.CommandLine.Option;

/** The {@code --setup-only} option, which lets a script set up a node that a service manager then runs. */
final class SetupOnlyOption {
    @Option(
            names = "--setup-only",
            description = "Set up this node and exit. Start it later with systemd or the 'run' subcommand.")
    private boolean enabled;

    boolean isEnabled() {
        return enabled;
    }
}

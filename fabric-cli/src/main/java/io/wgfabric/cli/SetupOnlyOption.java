package io.wgfabric.cli;

import picocli.CommandLine.Option;

/** The {@code --setup-only} option. It sets up a node without running it, for example for systemd to start. */
final class SetupOnlyOption {
    @Option(
            names = "--setup-only",
            description = "Set up this node and exit. Start it later with systemd or the 'run' subcommand.")
    private boolean enabled;

    boolean isEnabled() {
        return enabled;
    }
}

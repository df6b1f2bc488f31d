package io.wgfabric.cli;

import picocli.CommandLine.Option;

/** A CLI option to configure a node without starting it. A service manager such as systemd starts it later. */
final class SetupOnlyOption {
    @Option(
            names = "--setup-only",
            description = "Set up this node and exit. Start it later with systemd or the 'run' subcommand.")
    private boolean enabled;

    boolean isEnabled() {
        return enabled;
    }
}

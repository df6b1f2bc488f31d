package io.wgfabric.cli;

import picocli.CommandLine.Option;

/** The {@code --setup-only} option, which lets a script set up a node that a service manager then runs. */
final class SetupOnlyOption {
    @Option(
            names = "--setup-only",
            description = "Exit once this node is a cluster member. Start it later with 'run' or systemd.")
    private boolean enabled;

    boolean isEnabled() {
        return enabled;
    }
}

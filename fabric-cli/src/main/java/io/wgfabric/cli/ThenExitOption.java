package io.wgfabric.cli;

import picocli.CommandLine.Option;

/** The {@code --then-exit} option, which lets a script set up a node that a service manager then runs. */
final class ThenExitOption {
    @Option(
            names = "--then-exit",
            description = "Exit once this node is a cluster member. Start it later with 'run' or systemd.")
    private boolean enabled;

    boolean isEnabled() {
        return enabled;
    }
}

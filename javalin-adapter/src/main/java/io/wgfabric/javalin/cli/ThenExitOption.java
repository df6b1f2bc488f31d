package io.wgfabric.javalin.cli;

import picocli.CommandLine.Option;

/** The {@code --then-exit} option, which lets a script set up a node that a service manager then runs. */
final class ThenExitOption {
    @Option(
            names = "--then-exit",
            description = "End once this node is a member, and leave it to 'run' or to systemd to serve.")
    private boolean enabled;

    boolean isEnabled() {
        return enabled;
    }
}

package io.wgfabric.javalin.cli;

import picocli.CommandLine.Option;

/** The option with which a script begins a node that something else runs. */
final class ExitOption {
    @Option(
            names = "--then-exit",
            description = "End once this node is a member, and leave it to 'run' or to systemd to serve.")
    private boolean given;

    boolean isGiven() {
        return given;
    }
}

package io.wgfabric.lab;

import io.wgfabric.cli.SubcommandProvider;

/** Registers {@code fabric lab}, which runs a local demo cluster, as a CLI subcommand. */
public final class DemoClusterCommandProvider implements SubcommandProvider {
    @Override
    public Class<?> command() {
        return DemoClusterCommand.class;
    }
}

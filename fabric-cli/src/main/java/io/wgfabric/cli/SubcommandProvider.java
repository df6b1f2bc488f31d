package io.wgfabric.cli;

/**
 * Service interface through which another module adds a subcommand to {@code fabric}. Loaded by
 * {@link java.util.ServiceLoader}.
 */
public interface SubcommandProvider {

    /** Returns the subcommand's class, which must be annotated with picocli's {@code @Command}. */
    Class<?> command();
}

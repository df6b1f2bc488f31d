package io.wgfabric.cli;

/** Lets another module add a subcommand to {@code fabric} through {@link java.util.ServiceLoader}. */
public interface SubcommandProvider {

    /** Returns the subcommand's class, which must be annotated with picocli's {@code @Command}. */
    Class<?> command();
}

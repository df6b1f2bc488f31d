package io.wgfabric.javalin.cli;

/**
 * Adds a subcommand to {@code fabric} from another module, found by {@link java.util.ServiceLoader}.
 */
public interface CommandProvider {

    /** Returns a class with picocli's {@code @Command}, which has the subcommand's name. */
    Class<?> command();
}

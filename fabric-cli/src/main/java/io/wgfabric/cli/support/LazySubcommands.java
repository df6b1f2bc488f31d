package io.wgfabric.cli.support;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares a command's subcommands, in help order. Picocli's own attribute loads all of them at every start, whereas
 * {@code LazySubcommandLoader} loads only the one that is invoked.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface LazySubcommands {
    Class<?>[] value();
}

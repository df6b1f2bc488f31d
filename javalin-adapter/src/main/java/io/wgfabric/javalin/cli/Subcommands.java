package io.wgfabric.javalin.cli;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the subcommands of a command, in the order of its help. Picocli's own attribute reads the options of all of
 * them at each start; {@link CommandTree} reads those of the one that was typed.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@interface Subcommands {
    Class<?>[] value();
}

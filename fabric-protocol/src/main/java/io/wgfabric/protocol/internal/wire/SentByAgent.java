package io.wgfabric.protocol.internal.wire;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a request body that agents send. A manager ignores unknown fields in it, because the agent may run a newer
 * release. In any other body, an unknown field is probably a typing error, and is rejected.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface SentByAgent {}

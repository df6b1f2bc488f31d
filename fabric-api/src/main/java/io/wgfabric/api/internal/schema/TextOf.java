package io.wgfabric.api.internal.schema;

import io.wgfabric.api.common.TextEnum;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a string that holds the {@link TextEnum#text} of an enum constant. The OpenAPI document lists the values. The
 * Java type is a string so that a client can read a value that a newer manager has added.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface TextOf {
    Class<? extends TextEnum> value();
}

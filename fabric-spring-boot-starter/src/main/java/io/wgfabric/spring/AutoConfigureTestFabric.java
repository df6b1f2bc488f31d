package io.wgfabric.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.test.context.ContextCustomizerFactories;

/**
 * Makes the application of a {@code @SpringBootTest} a peer of a {@link io.wgfabric.test.TestFabric}, which the test
 * can inject to add other peers. It replaces the application's token, name and data directory. Requires {@code
 * fabric-test} and {@code fabric-manager}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ContextCustomizerFactories(TestFabricContextCustomizer.Factory.class)
public @interface AutoConfigureTestFabric {
    /** The application's node name. */
    String name() default "app";

    /** The application's tags. The services in {@code fabric.peer.services} are created for the first one. */
    String[] tags() default "app";
}

package io.wgfabric.spring;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.Environment;

/** Recognizes the runs of an application that must not touch a real cluster. */
final class RunMode {
    /** Spring Boot sets this property in each {@code @SpringBootTest}. */
    private static final String TEST_PROPERTY =
            "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

    private RunMode() {}

    /** A training run for a class cache creates all beans, and halts without starting or destroying any. */
    static boolean isTrainingRun() {
        return DefaultLifecycleProcessor.ON_REFRESH_VALUE.equalsIgnoreCase(
                SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME));
    }

    static boolean isTest(Environment environment) {
        return environment.containsProperty(TEST_PROPERTY);
    }

    /** Returns whether the peer stays outside the cluster. */
    static boolean isDetached(Environment environment) {
        return isTrainingRun()
                || Binder.get(environment)
                        .bind("fabric.peer.detached", Boolean.class)
                        .orElseGet(() -> isTest(environment));
    }
}

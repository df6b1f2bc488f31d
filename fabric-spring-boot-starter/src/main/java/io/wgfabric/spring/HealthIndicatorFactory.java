package io.wgfabric.spring;

import static io.wgfabric.spring.BootCompatibility.call;

import java.util.Map;
import java.util.function.Supplier;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.core.env.Environment;

/** Creates a health indicator for either Spring Boot 3.5 or 4. It is down while its details contain a problem. */
record HealthIndicatorFactory(Supplier<Map<String, String>> details) implements FactoryBean<Object> {
    static final String PROBLEM = "problem";

    /** Returns whether the application has Actuator, and has not disabled the named indicator. */
    static boolean isEnabled(Environment environment, String name) {
        boolean byDefault = environment.getProperty("management.health.defaults.enabled", Boolean.class, true);
        return BootCompatibility.HEALTH_INDICATOR.isPresent()
                && environment.getProperty("management.health." + name + ".enabled", Boolean.class, byDefault);
    }

    @Override
    public Class<?> getObjectType() {
        return BootCompatibility.HEALTH_INDICATOR.orElseThrow();
    }

    @Override
    public Object getObject() {
        return BootCompatibility.implement(getObjectType(), arguments -> {
            Map<String, String> current = details.get();
            Object builder = call(BootCompatibility.HEALTH.orElseThrow(), current.containsKey(PROBLEM) ? "down" : "up");
            return call(call(builder, "withDetails", current), "build");
        });
    }
}

package io.wgfabric.spring;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.support.ArgumentConvertingMethodInvoker;
import org.springframework.util.ClassUtils;

/** Uses the few types that Spring Boot 4 has moved to other packages, so that one jar also works on Spring Boot 3.5. */
final class BootCompatibility {
    static final Optional<Class<?>> TOMCAT_FACTORY =
            find("tomcat", "web.embedded.tomcat", "ConfigurableTomcatWebServerFactory");
    static final Optional<Class<?>> CONNECTOR_CUSTOMIZER =
            find("tomcat", "web.embedded.tomcat", "TomcatConnectorCustomizer");
    static final Optional<Class<?>> HEALTH = find("health.contributor", "actuate.health", "Health");
    static final Optional<Class<?>> HEALTH_INDICATOR = find("health.contributor", "actuate.health", "HealthIndicator");

    private BootCompatibility() {}

    private static Optional<Class<?>> find(String boot4Package, String boot3Package, String simpleName) {
        ClassLoader loader = BootCompatibility.class.getClassLoader();
        return Stream.of(boot4Package, boot3Package)
                .map(name -> "org.springframework.boot." + name + "." + simpleName)
                .filter(name -> ClassUtils.isPresent(name, loader))
                .findFirst()
                .map(name -> ClassUtils.resolveClassName(name, loader));
    }

    /** Calls a public method, which is static if the target is a class. Returns the target if there is no result. */
    static Object call(Object target, String method, Object... arguments) {
        var invoker = new ArgumentConvertingMethodInvoker();
        if (target instanceof Class<?> type) {
            invoker.setTargetClass(type);
        } else {
            invoker.setTargetObject(target);
        }
        invoker.setTargetMethod(method);
        invoker.setArguments(arguments);
        try {
            invoker.prepare();
            return Objects.requireNonNullElse(invoker.invoke(), target);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Cannot call " + method + "; use Spring Boot 3.5 or 4", e);
        }
    }

    /** Implements a functional interface with a function of its arguments. */
    @SuppressWarnings("ReferenceEquality") // A proxy has no state to compare.
    static Object implement(Class<?> type, Function<Object[], Object> function) {
        return Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> switch (method.getName()) {
                    case "equals" -> proxy == arguments[0];
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "toString" -> type.getName();
                    default ->
                        method.isDefault()
                                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                                : function.apply(arguments);
                });
    }
}

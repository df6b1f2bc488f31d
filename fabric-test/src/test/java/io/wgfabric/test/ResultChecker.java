package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.Fabric;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Fails a test if the API returns a null collection, at any depth of a result. */
final class ResultChecker {
    private ResultChecker() {}

    static Fabric wrap(Fabric fabric) {
        return (Fabric) wrap(Fabric.class, fabric);
    }

    private static Object wrap(Class<?> api, Object target) {
        return Proxy.newProxyInstance(api.getClassLoader(), new Class<?>[] {api}, (proxy, method, arguments) -> {
            Object result;
            try {
                result = method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw Objects.requireNonNull(e.getCause());
            }
            Class<?> type = method.getReturnType();
            if (type == Fabric.class || type.getSimpleName().endsWith("Api")) {
                return wrap(type, result);
            }
            check(method.getName() + "()", type, result);
            return result;
        });
    }

    static boolean isCollection(Class<?> type) {
        return Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type) || type == Optional.class;
    }

    private static void check(String path, Class<?> type, @Nullable Object value) throws ReflectiveOperationException {
        assertFalse(value == null && isCollection(type), () -> path + " is null");
        if (value instanceof Collection<?> items) {
            for (Object item : items) {
                check(path + "[]", Object.class, item);
            }
        } else if (value instanceof Map<?, ?> map) {
            check(path, Collection.class, map.values());
        } else if (value instanceof Record) {
            for (RecordComponent component : value.getClass().getRecordComponents()) {
                check(
                        path + "." + component.getName(),
                        component.getType(),
                        component.getAccessor().invoke(value));
            }
        }
    }
}

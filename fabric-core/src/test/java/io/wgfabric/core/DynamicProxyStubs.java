package io.wgfabric.core;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/** Implements an interface with a lambda, for tests that need only a few of its methods. */
public final class DynamicProxyStubs {
    private DynamicProxyStubs() {}

    public static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}

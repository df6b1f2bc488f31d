package io.wgfabric.raft.scenario;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Set;
import org.jgroups.protocols.raft.Log;

/** Wraps a jgroups-raft log and calls an interceptor before every disk write. */
final class WriteInterceptingRaftLog {

    /** Called before each disk write; throwing an exception prevents the write. */
    interface WriteInterceptor {
        void beforeWrite();

        void beforeAppend();
    }

    private static final Set<String> WRITES = Set.of(
            "currentTerm",
            "votedFor",
            "commitIndex",
            "setSnapshot",
            "append",
            "truncate",
            "reinitializeTo",
            "deleteAllEntriesStartingFrom");

    private WriteInterceptingRaftLog() {}

    static Log wrap(Log delegate, WriteInterceptor interceptor) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("append")) {
                interceptor.beforeAppend();
            }
            if (WRITES.contains(method.getName()) && method.getParameterCount() > 0) { // getters share the names
                interceptor.beforeWrite();
            }
            try {
                Object result = method.invoke(delegate, arguments);
                return method.getReturnType() == Log.class ? proxy : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (Log) Proxy.newProxyInstance(Log.class.getClassLoader(), new Class<?>[] {Log.class}, handler);
    }
}

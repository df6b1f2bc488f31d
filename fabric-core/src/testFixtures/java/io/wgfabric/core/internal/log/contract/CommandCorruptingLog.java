package io.wgfabric.core.internal.log.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import java.lang.reflect.Proxy;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Makes one member apply different commands than the others. */
final class CommandCorruptingLog {
    private CommandCorruptingLog() {}

    /** Returns a log that passes the text of each committed command through a function before applying it. */
    static ReplicatedLog wrap(ReplicatedLog log, UnaryOperator<String> corruption) {
        return intercept(
                ReplicatedLog.class,
                log,
                "start",
                arguments -> arguments[0] = intercept(
                        ReplicatedStateMachine.class,
                        (ReplicatedStateMachine) arguments[0],
                        "apply",
                        entry -> entry[1] = corruption
                                .apply(new String((byte[]) entry[1], UTF_8))
                                .getBytes(UTF_8)));
    }

    private static <T> T intercept(Class<T> type, T target, String methodName, Consumer<Object[]> editArguments) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals(methodName)) {
                        editArguments.accept(arguments);
                    }
                    return method.invoke(target, arguments);
                }));
    }
}

package io.wgfabric.core.internal.presence;

import static io.wgfabric.core.DynamicProxyStubs.stub;

import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLog;
import java.util.function.Consumer;

final class ReplicatedLogStub {
    private ReplicatedLogStub() {}

    static ReplicatedLog create(Consumer<byte[]> datagrams) {
        ReplicatedLog delegate = new InMemoryReplicatedLog();
        return stub(ReplicatedLog.class, (proxy, method, arguments) -> {
            if (!method.getName().equals("broadcast")) {
                return method.invoke(delegate, arguments);
            }
            datagrams.accept((byte[]) arguments[0]);
            return null;
        });
    }
}

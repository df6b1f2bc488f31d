package io.wgfabric.core.presence;

import static io.wgfabric.core.Stubs.stub;

import io.wgfabric.core.log.InMemoryReplicatedLog;
import io.wgfabric.core.log.ReplicatedLog;
import java.util.function.Consumer;

/** Creates in-memory replicated logs that pass broadcast datagrams to a test instead of sending them. */
final class BroadcastCapturingLog {
    private BroadcastCapturingLog() {}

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

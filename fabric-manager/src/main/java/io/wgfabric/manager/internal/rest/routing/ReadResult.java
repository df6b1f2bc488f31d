package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The result of reading the cluster state. It is stale if no quorum has confirmed that it is the latest. */
public record ReadResult(FabricStateView view, boolean stale) {
    /** How long a read waits for a quorum before it falls back to the local state. */
    private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(2);

    /** Reads the state without counting against any caller. A handler normally uses {@link RestExchange#read}. */
    public static ReadResult latest(FabricStateReplica fabric) {
        try {
            FabricStateView view =
                    fabric.freshView().toCompletableFuture().get(QUORUM_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            return new ReadResult(view, fabric.haltCause() != null);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            return new ReadResult(fabric.view(), true);
        }
    }

    /** Returns this manager's copy, which counts as stale only while the manager knows no leader. */
    public static ReadResult local(FabricStateReplica fabric) {
        return new ReadResult(fabric.view(), fabric.log().status().leader() == null);
    }

    public @Nullable Boolean staleFlag() {
        return stale ? Boolean.TRUE : null;
    }

    /** Returns the state for a caller that waits for a change, which a stale state may lack. */
    public FabricStateView confirmedView() {
        if (stale) {
            throw ProblemDetailsException.unavailable("no quorum has confirmed this manager's state; retry");
        }
        return view;
    }
}

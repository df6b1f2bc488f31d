package io.wgfabric.core.internal.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.Operator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/** Test helpers that copy a cluster state with one part replaced. */
public final class ClusterStateFixtures {
    private ClusterStateFixtures() {}

    public static StateTransaction transaction(FabricState state) {
        return new StateTransaction(state, state.revision(), state.time(), Actor.system("test"));
    }

    static FabricState modify(FabricState state, Consumer<StateTransaction> change) {
        StateTransaction tx = transaction(state);
        change.accept(tx);
        return tx.toState(state.requests(), state.audit(), state.nodeAudit());
    }

    public static FabricState with(FabricState state, TreePMap<String, Bytes> secrets) {
        return modify(state, tx -> tx.secrets = secrets);
    }

    public static FabricState with(FabricState state, Operator operator) {
        return modify(state, tx -> tx.operators = tx.operators.plus(operator.id(), operator));
    }

    public static FabricState with(FabricState state, IdempotencyTable requests) {
        return transaction(state).toState(requests, state.audit(), state.nodeAudit());
    }

    public static FabricState with(FabricState state, @Nullable Cluster cluster, AuditLogHashChain audit) {
        return transaction(modify(state, tx -> tx.cluster = cluster))
                .toState(state.requests(), audit, state.nodeAudit());
    }

    /**
     * Copies the revision, time, request results and audit log from {@code before} into a copy of {@code after}. Even a
     * rejected command changes these fields.
     */
    public static FabricState withoutBookkeeping(FabricState after, FabricState before) {
        return new StateTransaction(after, before.revision(), before.time(), Actor.system("test"))
                .toState(before.requests(), before.audit(), before.nodeAudit());
    }
}

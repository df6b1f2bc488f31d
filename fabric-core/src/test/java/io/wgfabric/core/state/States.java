package io.wgfabric.core.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Operator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/** Makes states that differ from another one in a part. */
public final class States {
    private States() {}

    static Draft draft(State state) {
        return new Draft(state, state.revision(), state.time(), Actor.system("test"));
    }

    static State changed(State state, Consumer<Draft> change) {
        Draft draft = draft(state);
        change.accept(draft);
        return draft.toState(state.requests(), state.audit(), state.routine());
    }

    static State with(State state, TreePMap<String, Bytes> secrets) {
        return changed(state, draft -> draft.secrets = secrets);
    }

    static State with(State state, Operator operator) {
        return changed(state, draft -> draft.operators = draft.operators.plus(operator.id(), operator));
    }

    static State with(State state, RequestTable requests) {
        return draft(state).toState(requests, state.audit(), state.routine());
    }

    public static State with(State state, @Nullable Cluster cluster, AuditChain audit) {
        return draft(changed(state, draft -> draft.cluster = cluster))
                .toState(state.requests(), audit, state.routine());
    }

    /** Returns the state after a command, but with all that even a refused command changes taken from before it. */
    public static State asIfUnasked(State after, State before) {
        return new Draft(after, before.revision(), before.time(), Actor.system("test"))
                .toState(before.requests(), before.audit(), after.routine());
    }
}

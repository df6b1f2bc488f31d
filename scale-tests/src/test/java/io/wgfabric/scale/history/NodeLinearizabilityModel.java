package io.wgfabric.scale.history;

import org.jspecify.annotations.Nullable;

/** A sequential model of a node's lifecycle, in which removal is permanent. */
public final class NodeLinearizabilityModel
        implements LinearizabilityModel<
                NodeLinearizabilityModel.State, NodeLinearizabilityModel.Request, NodeLinearizabilityModel.Response> {

    public enum State {
        ABSENT,
        ACTIVE,
        QUARANTINED,
        REMOVED
    }

    public enum Request {
        JOIN,
        QUARANTINE,
        RELEASE,
        REMOVE,
        READ
    }

    public enum Response {
        OK,
        WRONG_STATE,
        NOT_FOUND,
        READ_ACTIVE,
        READ_QUARANTINED
    }

    @Override
    public State initial() {
        return State.ABSENT;
    }

    @Override
    public @Nullable State step(State state, Request input, @Nullable Response output) {
        Response expected = expectedResponse(state, input);
        if (output != null && output != expected) {
            return null;
        }
        return expected == Response.OK ? nextState(input) : state;
    }

    private static Response expectedResponse(State state, Request input) {
        boolean member = state == State.ACTIVE || state == State.QUARANTINED;
        return switch (input) {
            case JOIN -> state == State.ABSENT ? Response.OK : Response.WRONG_STATE;
            case REMOVE -> member ? Response.OK : Response.NOT_FOUND;
            case QUARANTINE ->
                !member ? Response.NOT_FOUND : state == State.ACTIVE ? Response.OK : Response.WRONG_STATE;
            case RELEASE ->
                !member ? Response.NOT_FOUND : state == State.QUARANTINED ? Response.OK : Response.WRONG_STATE;
            case READ ->
                !member ? Response.NOT_FOUND : state == State.ACTIVE ? Response.READ_ACTIVE : Response.READ_QUARANTINED;
        };
    }

    private static State nextState(Request input) {
        return switch (input) {
            case JOIN, RELEASE -> State.ACTIVE;
            case QUARANTINE -> State.QUARANTINED;
            case REMOVE -> State.REMOVED;
            case READ ->
                throw new IllegalArgumentException(
                        "cannot compute the next node state for a READ request: a read does not change the state");
        };
    }
}

package io.wgfabric.simulation.history;

import org.jspecify.annotations.Nullable;

/** A model of a node from its join on: once removed it never comes back. */
public final class NodeLife implements Model<NodeLife.State, NodeLife.Ask, NodeLife.Answer> {

    /** The state of a node. */
    public enum State {
        ABSENT,
        ACTIVE,
        QUARANTINED,
        REMOVED
    }

    /** A request about a node. */
    public enum Ask {
        JOIN,
        QUARANTINE,
        RELEASE,
        REMOVE,
        LOOK
    }

    /** The answer to a request. */
    public enum Answer {
        DONE,
        WRONG_STATE,
        UNKNOWN,
        SEEN_ACTIVE,
        SEEN_QUARANTINED
    }

    @Override
    public State initial() {
        return State.ABSENT;
    }

    @Override
    public @Nullable State step(State state, Ask input, @Nullable Answer output) {
        Answer right = answer(state, input);
        if (output != null && output != right) {
            return null;
        }
        return right == Answer.DONE ? after(input) : state;
    }

    private static Answer answer(State state, Ask input) {
        boolean member = state == State.ACTIVE || state == State.QUARANTINED;
        return switch (input) {
            case JOIN -> state == State.ABSENT ? Answer.DONE : Answer.WRONG_STATE;
            case REMOVE -> member ? Answer.DONE : Answer.UNKNOWN;
            case QUARANTINE -> !member ? Answer.UNKNOWN : state == State.ACTIVE ? Answer.DONE : Answer.WRONG_STATE;
            case RELEASE -> !member ? Answer.UNKNOWN : state == State.QUARANTINED ? Answer.DONE : Answer.WRONG_STATE;
            case LOOK ->
                !member ? Answer.UNKNOWN : state == State.ACTIVE ? Answer.SEEN_ACTIVE : Answer.SEEN_QUARANTINED;
        };
    }

    private static State after(Ask input) {
        return switch (input) {
            case JOIN, RELEASE -> State.ACTIVE;
            case QUARANTINE -> State.QUARANTINED;
            case REMOVE -> State.REMOVED;
            case LOOK -> throw new IllegalArgumentException("a look changes nothing");
        };
    }
}

package io.wgfabric.scale.history;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A sequential model of a local user. A removal ends all of the user's nodes and tokens at once, and a restore brings
 * none back. The response to a write is its outcome in the audit log, and that to a read is from {@link #describe}.
 */
public final class UserLinearizabilityModel
        implements LinearizabilityModel<UserLinearizabilityModel.State, UserLinearizabilityModel.Request, String> {
    public static final String ACCEPTED = "accepted";

    public record State(boolean removed, String group, Set<String> usableTokens, int nodes) {}

    public enum Action {
        CREATE_TOKEN,
        JOIN,
        SET_GROUP,
        REMOVE,
        RESTORE,
        READ
    }

    /** {@code argument} names a token or a group. A new token also puts the user in the group of the same name. */
    public record Request(Action action, String argument) {}

    private record Transition(String response, State next) {}

    public static String describe(boolean removed, String group, int nodes) {
        return "removed=" + removed + " group=" + group + " nodes=" + nodes;
    }

    @Override
    public State initial() {
        return new State(false, "", Set.of(), 0);
    }

    @Override
    public @Nullable State step(State state, Request input, @Nullable String output) {
        Transition transition = apply(state, input.action(), input.argument());
        return LinearizabilityModel.matches(output, transition.response()) ? transition.next() : null;
    }

    private static Transition apply(State state, Action action, String argument) {
        Set<String> tokens = state.usableTokens();
        return switch (action) {
            case CREATE_TOKEN ->
                state.removed()
                        ? new Transition("not-allowed", state)
                        : accept(
                                false,
                                argument,
                                Stream.concat(tokens.stream(), Stream.of(argument))
                                        .collect(Collectors.toSet()),
                                state.nodes());
            case JOIN ->
                tokens.contains(argument)
                        ? accept(false, state.group(), tokens, state.nodes() + 1)
                        : new Transition("token-revoked", state);
            case SET_GROUP -> accept(state.removed(), argument, tokens, state.nodes());
            case REMOVE -> accept(true, state.group(), Set.of(), 0);
            case RESTORE -> accept(false, state.group(), tokens, state.nodes());
            case READ -> new Transition(describe(state.removed(), state.group(), state.nodes()), state);
        };
    }

    private static Transition accept(boolean removed, String group, Set<String> tokens, int nodes) {
        return new Transition(ACCEPTED, new State(removed, group, tokens, nodes));
    }
}

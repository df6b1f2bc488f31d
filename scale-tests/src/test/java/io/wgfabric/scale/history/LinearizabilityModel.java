package io.wgfabric.scale.history;

import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an object, against which a concurrent history is checked.
 *
 * @param <S> the state type, which must be immutable and implement {@code equals} and {@code hashCode}
 */
public interface LinearizabilityModel<S, I, O> {

    S initial();

    /**
     * Applies one operation to a state.
     *
     * @param output the observed response, or null if it is unknown, in which case any response is allowed
     * @return the next state, or null if the response is not possible in this state
     */
    @Nullable S step(S state, I input, @Nullable O output);

    /** Returns whether an observed response matches the expected one. An unknown (null) response always matches. */
    static boolean matches(@Nullable Object observed, Object expected) {
        return observed == null || observed.equals(expected);
    }
}

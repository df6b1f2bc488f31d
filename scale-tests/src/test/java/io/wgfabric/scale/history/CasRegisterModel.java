package io.wgfabric.scale.history;

import static io.wgfabric.scale.history.LinearizabilityModel.matches;

import org.jspecify.annotations.Nullable;

/** A sequential model of a register that supports read, write and compare-and-set. */
final class CasRegisterModel
        implements LinearizabilityModel<Long, CasRegisterModel.Request, CasRegisterModel.Response> {

    public sealed interface Request {}

    public record Read() implements Request {}

    public record Write(long value) implements Request {}

    /** Writes {@code value} if the register holds {@code expected}. */
    public record CompareAndSet(long expected, long value) implements Request {}

    public sealed interface Response {}

    public record ReadResult(long value) implements Response {}

    public record WriteResult(boolean succeeded) implements Response {}

    @Override
    public Long initial() {
        return 0L;
    }

    @Override
    public @Nullable Long step(Long state, Request input, @Nullable Response output) {
        if (input instanceof Write write) {
            return matches(output, new WriteResult(true)) ? write.value() : null;
        }
        if (input instanceof CompareAndSet cas) {
            boolean succeeded = state == cas.expected();
            Long next = succeeded ? (Long) cas.value() : state;
            return matches(output, new WriteResult(succeeded)) ? next : null;
        }
        return matches(output, new ReadResult(state)) ? state : null;
    }
}

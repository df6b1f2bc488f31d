package io.wgfabric.scale.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.scale.history.IpamLinearizabilityModel.Acquire;
import io.wgfabric.scale.history.IpamLinearizabilityModel.CurrentHolder;
import io.wgfabric.scale.history.IpamLinearizabilityModel.Rejection;
import io.wgfabric.scale.history.IpamLinearizabilityModel.Release;
import io.wgfabric.scale.history.LinearizabilityResult.Linearizable;
import io.wgfabric.scale.history.LinearizabilityResult.NotLinearizable;
import io.wgfabric.scale.history.NodeLinearizabilityModel.Request;
import io.wgfabric.scale.history.NodeLinearizabilityModel.Response;
import io.wgfabric.scale.history.TokenLinearizabilityModel.Create;
import io.wgfabric.scale.history.TokenLinearizabilityModel.OtherRejection;
import io.wgfabric.scale.history.TokenLinearizabilityModel.Read;
import io.wgfabric.scale.history.TokenLinearizabilityModel.ReadResult;
import io.wgfabric.scale.history.TokenLinearizabilityModel.Revoke;
import io.wgfabric.scale.history.TokenLinearizabilityModel.TokenExhausted;
import io.wgfabric.scale.history.TokenLinearizabilityModel.TokenRevoked;
import io.wgfabric.scale.history.TokenLinearizabilityModel.Use;
import io.wgfabric.scale.history.UserLinearizabilityModel.Action;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests the models that the linearizability checker uses. They cover tokens, address leases, the node lifecycle and
 * idempotency.
 */
final class LinearizabilityModelsTest {
    private static final long BUDGET = 100_000;

    private static final TokenLinearizabilityModel.Response OK = new TokenLinearizabilityModel.Ok();
    private static final TokenLinearizabilityModel TOKEN = new TokenLinearizabilityModel();
    private static final IpamLinearizabilityModel LEASE = new IpamLinearizabilityModel();
    private static final NodeLinearizabilityModel NODE = new NodeLinearizabilityModel();

    private static <I, O> RecordedOperation<I, O> op(long invoked, long returned, I request, O response) {
        return RecordedOperation.of("p" + invoked, invoked, returned, request, response);
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static <S, I, O> void assertAccepts(
            LinearizabilityModel<S, I, O> model, RecordedOperation<I, O>... history) {
        assertInstanceOf(Linearizable.class, LinearizabilityChecker.check(model, List.of(history), BUDGET));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static <S, I, O> void assertRejects(
            LinearizabilityModel<S, I, O> model, RecordedOperation<I, O>... history) {
        assertInstanceOf(NotLinearizable.class, LinearizabilityChecker.check(model, List.of(history), BUDGET));
    }

    @Test
    void tokenAllowsJoinsUpToUseLimit() {
        assertAccepts(
                TOKEN,
                op(0, 1, new Create(2), OK),
                op(2, 20, new Use("a"), OK),
                op(2, 20, new Use("b"), new TokenExhausted()),
                op(2, 20, new Use("c"), OK),
                op(30, 31, new Read(), new ReadResult(2, false)));
    }

    @Test
    void rejectsTokenUseBeyondLimit() {
        assertRejects(TOKEN, op(0, 1, new Create(1), OK), op(2, 20, new Use("a"), OK), op(2, 20, new Use("b"), OK));
    }

    @Test
    void retryReturnsOriginalResponseWithoutConsumingUse() {
        assertAccepts(
                TOKEN,
                op(0, 1, new Create(1), OK),
                op(2, 3, new Use("a"), OK),
                op(4, 5, new Use("a"), OK),
                op(6, 7, new Read(), new ReadResult(1, false)));
        assertRejects(
                TOKEN,
                op(0, 1, new Create(2), OK),
                op(2, 3, new Use("a"), OK),
                op(4, 5, new Use("a"), OK),
                op(6, 7, new Read(), new ReadResult(2, false)));
        assertRejects(
                TOKEN,
                op(0, 1, new Create(1), OK),
                op(2, 3, new Use("a"), OK),
                op(4, 5, new Use("a"), new TokenExhausted()));
    }

    @Test
    void rejectsExhaustedResponseWhileUsesRemain() {
        assertRejects(TOKEN, op(0, 1, new Create(1), OK), op(2, 3, new Use("a"), new TokenExhausted()));
    }

    @Test
    void revokedTokenAllowsNoJoins() {
        assertAccepts(
                TOKEN,
                op(0, 1, new Create(5), OK),
                op(2, 10, new Revoke(), OK),
                op(2, 10, new Use("a"), OK),
                op(11, 12, new Use("b"), new TokenRevoked()));
        assertRejects(TOKEN, op(0, 1, new Create(5), OK), op(2, 3, new Revoke(), OK), op(4, 5, new Use("a"), OK));
    }

    @Test
    void unrelatedRejectionRequiresValidTokenAndConsumesNoUse() {
        assertAccepts(
                TOKEN,
                op(0, 1, new Create(1), OK),
                op(2, 3, new Use("a"), new OtherRejection()),
                op(4, 5, new Use("b"), OK));
        assertRejects(
                TOKEN,
                op(0, 1, new Create(1), OK),
                op(2, 3, new Use("b"), OK),
                op(4, 5, new Use("a"), new OtherRejection()));
    }

    @Test
    void indeterminateTokenUseCountsAtMostOnce() {
        RecordedOperation<TokenLinearizabilityModel.Request, TokenLinearizabilityModel.Response> timedOutUse =
                RecordedOperation.indeterminate("p", 2, new Use("a"));
        assertAccepts(TOKEN, op(0, 1, new Create(2), OK), timedOutUse, op(4, 5, new Read(), new ReadResult(0, false)));
        assertAccepts(TOKEN, op(0, 1, new Create(2), OK), timedOutUse, op(4, 5, new Read(), new ReadResult(1, false)));
        assertRejects(TOKEN, op(0, 1, new Create(2), OK), timedOutUse, op(4, 5, new Read(), new ReadResult(2, false)));
    }

    @Test
    void rejectsDecreasingUseCount() {
        assertRejects(
                TOKEN,
                op(0, 1, new Create(2), OK),
                op(2, 20, new Use("a"), OK),
                op(3, 4, new Read(), new ReadResult(1, false)),
                op(5, 6, new Read(), new ReadResult(0, false)));
    }

    @Test
    void addressHasAtMostOneHolder() {
        assertAccepts(
                LEASE,
                op(0, 10, new Acquire("a"), new IpamLinearizabilityModel.Ok()),
                op(0, 10, new Acquire("b"), new Rejection()),
                op(11, 12, new IpamLinearizabilityModel.Read(), new CurrentHolder("a")));
        assertRejects(
                LEASE,
                op(0, 10, new Acquire("a"), new IpamLinearizabilityModel.Ok()),
                op(0, 10, new Acquire("b"), new IpamLinearizabilityModel.Ok()));
    }

    @Test
    void releasedAddressEntersCooldown() {
        assertAccepts(
                LEASE,
                op(0, 1, new Acquire("a"), new IpamLinearizabilityModel.Ok()),
                op(2, 3, new Release("a"), new IpamLinearizabilityModel.Ok()),
                op(4, 5, new Acquire("b"), new Rejection()),
                op(6, 7, new IpamLinearizabilityModel.Read(), new CurrentHolder(null)));
        assertRejects(
                LEASE,
                op(0, 1, new Acquire("a"), new IpamLinearizabilityModel.Ok()),
                op(2, 3, new Release("a"), new IpamLinearizabilityModel.Ok()),
                op(4, 5, new Acquire("b"), new IpamLinearizabilityModel.Ok()));
    }

    @Test
    void acquiringFreeAddressMustSucceed() {
        assertRejects(LEASE, op(0, 1, new Acquire("a"), new Rejection()));
    }

    @Test
    void nodeRemovalIsPermanent() {
        RecordedOperation<Request, Response> join = op(0, 1, Request.JOIN, Response.OK);
        RecordedOperation<Request, Response> remove = op(2, 10, Request.REMOVE, Response.OK);
        assertAccepts(NODE, join, remove, op(3, 4, Request.QUARANTINE, Response.OK));
        assertAccepts(NODE, join, remove, op(11, 12, Request.RELEASE, Response.NOT_FOUND));
        assertRejects(NODE, join, remove, op(11, 12, Request.READ, Response.READ_ACTIVE));
        assertRejects(NODE, join, remove, op(11, 12, Request.REMOVE, Response.OK));
    }

    @Test
    void concurrentQuarantinesCannotBothSucceed() {
        assertRejects(
                NODE,
                op(0, 1, Request.JOIN, Response.OK),
                op(2, 9, Request.QUARANTINE, Response.OK),
                op(2, 9, Request.QUARANTINE, Response.OK));
    }

    @Test
    void sameRequestIdYieldsSameResponse() {
        LinearizabilityModel<String, String, String> model = new IdempotencyLinearizabilityModel();
        RecordedOperation<String, String> first = RecordedOperation.of("a", 0, 10, "r", "done");
        assertAccepts(
                model,
                first,
                RecordedOperation.of("b", 5, 6, "r", "done"),
                RecordedOperation.indeterminate("c", 7, "r"));
        assertRejects(model, first, RecordedOperation.of("b", 5, 6, "r", "refused"));
    }

    @Test
    void restoredUserGetsNoNodeOrTokenBack() {
        var model = new UserLinearizabilityModel();
        var state = model.initial();
        for (Action action : List.of(Action.CREATE_TOKEN, Action.JOIN, Action.REMOVE, Action.RESTORE)) {
            state = Objects.requireNonNull(
                    model.step(state, new UserLinearizabilityModel.Request(action, "t"), "accepted"));
        }
        var read = new UserLinearizabilityModel.Request(Action.READ, "");
        assertNull(model.step(state, new UserLinearizabilityModel.Request(Action.JOIN, "t"), "accepted"));
        assertNull(model.step(state, read, UserLinearizabilityModel.describe(false, "t", 1)));
        assertEquals(state, model.step(state, read, UserLinearizabilityModel.describe(false, "t", 0)));
    }
}

package io.wgfabric.simulation.history;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.wgfabric.simulation.history.JoinTokenModel.Create;
import io.wgfabric.simulation.history.JoinTokenModel.OtherRejection;
import io.wgfabric.simulation.history.JoinTokenModel.Read;
import io.wgfabric.simulation.history.JoinTokenModel.ReadResult;
import io.wgfabric.simulation.history.JoinTokenModel.Revoke;
import io.wgfabric.simulation.history.JoinTokenModel.TokenExhausted;
import io.wgfabric.simulation.history.JoinTokenModel.TokenRevoked;
import io.wgfabric.simulation.history.JoinTokenModel.Use;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which histories the token, address lease, node lifecycle and idempotency models accept. */
final class SequentialModelsTest {
    private static final long BUDGET = 100_000;

    private static Operation<JoinTokenModel.Request, JoinTokenModel.Response> token(
            long invoked, long returned, JoinTokenModel.Request request, JoinTokenModel.Response response) {
        return Operation.of("p" + invoked, invoked, returned, request, response);
    }

    private static final JoinTokenModel.Response OK = new JoinTokenModel.Ok();

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static void token(
            boolean linearizable, Operation<JoinTokenModel.Request, JoinTokenModel.Response>... history) {
        assertResult(linearizable, LinearizabilityChecker.check(new JoinTokenModel(), List.of(history), BUDGET));
    }

    private static void assertResult(boolean linearizable, LinearizabilityResult<?, ?> result) {
        Class<?> expectedType =
                linearizable ? LinearizabilityResult.Linearizable.class : LinearizabilityResult.NotLinearizable.class;
        assertInstanceOf(expectedType, result);
    }

    @Test
    void tokenAllowsJoinsUpToUseLimit() {
        token(
                true,
                token(0, 1, new Create(2), OK),
                token(2, 20, new Use("a"), OK),
                token(2, 20, new Use("b"), new TokenExhausted()),
                token(2, 20, new Use("c"), OK),
                token(30, 31, new Read(), new ReadResult(2, false)));
    }

    @Test
    void rejectsTokenUseBeyondLimit() {
        token(false, token(0, 1, new Create(1), OK), token(2, 20, new Use("a"), OK), token(2, 20, new Use("b"), OK));
    }

    @Test
    void retryReturnsOriginalResponseWithoutConsumingUse() {
        token(
                true,
                token(0, 1, new Create(1), OK),
                token(2, 3, new Use("a"), OK),
                token(4, 5, new Use("a"), OK),
                token(6, 7, new Read(), new ReadResult(1, false)));
        token(
                false,
                token(0, 1, new Create(2), OK),
                token(2, 3, new Use("a"), OK),
                token(4, 5, new Use("a"), OK),
                token(6, 7, new Read(), new ReadResult(2, false)));
        token(
                false,
                token(0, 1, new Create(1), OK),
                token(2, 3, new Use("a"), OK),
                token(4, 5, new Use("a"), new TokenExhausted()));
    }

    @Test
    void rejectsExhaustedResponseWhileUsesRemain() {
        token(false, token(0, 1, new Create(1), OK), token(2, 3, new Use("a"), new TokenExhausted()));
    }

    @Test
    void revokedTokenAllowsNoJoins() {
        token(
                true,
                token(0, 1, new Create(5), OK),
                token(2, 10, new Revoke(), OK),
                token(2, 10, new Use("a"), OK),
                token(11, 12, new Use("b"), new TokenRevoked()));
        token(false, token(0, 1, new Create(5), OK), token(2, 3, new Revoke(), OK), token(4, 5, new Use("a"), OK));
    }

    @Test
    void unrelatedRejectionRequiresValidTokenAndConsumesNoUse() {
        token(
                true,
                token(0, 1, new Create(1), OK),
                token(2, 3, new Use("a"), new OtherRejection()),
                token(4, 5, new Use("b"), OK));
        token(
                false,
                token(0, 1, new Create(1), OK),
                token(2, 3, new Use("b"), OK),
                token(4, 5, new Use("a"), new OtherRejection()));
    }

    @Test
    void indeterminateTokenUseCountsAtMostOnce() {
        Operation<JoinTokenModel.Request, JoinTokenModel.Response> timedOutUse =
                Operation.indeterminate("p", 2, new Use("a"));
        token(true, token(0, 1, new Create(2), OK), timedOutUse, token(4, 5, new Read(), new ReadResult(0, false)));
        token(true, token(0, 1, new Create(2), OK), timedOutUse, token(4, 5, new Read(), new ReadResult(1, false)));
        token(false, token(0, 1, new Create(2), OK), timedOutUse, token(4, 5, new Read(), new ReadResult(2, false)));
    }

    @Test
    void rejectsDecreasingUseCount() {
        token(
                false,
                token(0, 1, new Create(2), OK),
                token(2, 20, new Use("a"), OK),
                token(3, 4, new Read(), new ReadResult(1, false)),
                token(5, 6, new Read(), new ReadResult(0, false)));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static void lease(
            boolean linearizable, Operation<AddressLeaseModel.Request, AddressLeaseModel.Response>... history) {
        assertResult(linearizable, LinearizabilityChecker.check(new AddressLeaseModel(), List.of(history), BUDGET));
    }

    private static Operation<AddressLeaseModel.Request, AddressLeaseModel.Response> lease(
            long invoked, long returned, AddressLeaseModel.Request request, AddressLeaseModel.Response response) {
        return Operation.of("p" + invoked, invoked, returned, request, response);
    }

    @Test
    void addressHasAtMostOneHolder() {
        lease(
                true,
                lease(0, 10, new AddressLeaseModel.Acquire("a"), new AddressLeaseModel.Ok()),
                lease(0, 10, new AddressLeaseModel.Acquire("b"), new AddressLeaseModel.Rejection()),
                lease(11, 12, new AddressLeaseModel.Read(), new AddressLeaseModel.CurrentHolder("a")));
        lease(
                false,
                lease(0, 10, new AddressLeaseModel.Acquire("a"), new AddressLeaseModel.Ok()),
                lease(0, 10, new AddressLeaseModel.Acquire("b"), new AddressLeaseModel.Ok()));
    }

    @Test
    void releasedAddressEntersCooldown() {
        lease(
                true,
                lease(0, 1, new AddressLeaseModel.Acquire("a"), new AddressLeaseModel.Ok()),
                lease(2, 3, new AddressLeaseModel.Release("a"), new AddressLeaseModel.Ok()),
                lease(4, 5, new AddressLeaseModel.Acquire("b"), new AddressLeaseModel.Rejection()),
                lease(6, 7, new AddressLeaseModel.Read(), new AddressLeaseModel.CurrentHolder(null)));
        lease(
                false,
                lease(0, 1, new AddressLeaseModel.Acquire("a"), new AddressLeaseModel.Ok()),
                lease(2, 3, new AddressLeaseModel.Release("a"), new AddressLeaseModel.Ok()),
                lease(4, 5, new AddressLeaseModel.Acquire("b"), new AddressLeaseModel.Ok()));
    }

    @Test
    void acquiringFreeAddressMustSucceed() {
        lease(false, lease(0, 1, new AddressLeaseModel.Acquire("a"), new AddressLeaseModel.Rejection()));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static void node(
            boolean linearizable, Operation<NodeLifecycleModel.Request, NodeLifecycleModel.Response>... history) {
        assertResult(linearizable, LinearizabilityChecker.check(new NodeLifecycleModel(), List.of(history), BUDGET));
    }

    private static Operation<NodeLifecycleModel.Request, NodeLifecycleModel.Response> node(
            long invoked, long returned, NodeLifecycleModel.Request request, NodeLifecycleModel.Response response) {
        return Operation.of("p" + invoked, invoked, returned, request, response);
    }

    @Test
    void nodeRemovalIsPermanent() {
        Operation<NodeLifecycleModel.Request, NodeLifecycleModel.Response> join =
                node(0, 1, NodeLifecycleModel.Request.JOIN, NodeLifecycleModel.Response.OK);
        Operation<NodeLifecycleModel.Request, NodeLifecycleModel.Response> remove =
                node(2, 10, NodeLifecycleModel.Request.REMOVE, NodeLifecycleModel.Response.OK);
        node(true, join, remove, node(3, 4, NodeLifecycleModel.Request.QUARANTINE, NodeLifecycleModel.Response.OK));
        node(
                true,
                join,
                remove,
                node(11, 12, NodeLifecycleModel.Request.RELEASE, NodeLifecycleModel.Response.NOT_FOUND));
        node(
                false,
                join,
                remove,
                node(11, 12, NodeLifecycleModel.Request.READ, NodeLifecycleModel.Response.READ_ACTIVE));
        node(false, join, remove, node(11, 12, NodeLifecycleModel.Request.REMOVE, NodeLifecycleModel.Response.OK));
    }

    @Test
    void concurrentQuarantinesCannotBothSucceed() {
        node(
                false,
                node(0, 1, NodeLifecycleModel.Request.JOIN, NodeLifecycleModel.Response.OK),
                node(2, 9, NodeLifecycleModel.Request.QUARANTINE, NodeLifecycleModel.Response.OK),
                node(2, 9, NodeLifecycleModel.Request.QUARANTINE, NodeLifecycleModel.Response.OK));
    }

    @Test
    void sameRequestIdYieldsSameResponse() {
        SequentialModel<String, String, String> model = new IdempotencyModel();
        assertResult(
                true,
                LinearizabilityChecker.check(
                        model,
                        List.of(
                                Operation.of("a", 0, 10, "r", "done"),
                                Operation.of("b", 5, 6, "r", "done"),
                                Operation.indeterminate("c", 7, "r")),
                        BUDGET));
        assertResult(
                false,
                LinearizabilityChecker.check(
                        model,
                        List.of(Operation.of("a", 0, 10, "r", "done"), Operation.of("b", 5, 6, "r", "refused")),
                        BUDGET));
    }
}

package io.wgfabric.core.internal.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.machine.FabricStateMachine;
import io.wgfabric.core.internal.state.IdempotencyTable.RequestKey;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class IdempotencyTableTest {
    private static final Instant START = TestStateMachine.START;
    private static final Bytes FINGERPRINT = Bytes.of(new byte[32]);

    private static RequestKey key(int number) {
        return new RequestKey(Actor.Kind.PEER, "p", new RequestId("r" + number));
    }

    /** Adds results for the request numbers from {@code from} (inclusive) to {@code to} (exclusive). */
    private static IdempotencyTable addOutcomes(IdempotencyTable table, int from, int to, Instant time) {
        IdempotencyTable result = table;
        for (int i = from; i < to; i++) {
            CommandOutcome outcome = new CommandOutcome.Accepted(new Revision(i + 1), List.of());
            result = result.plus(key(i), FINGERPRINT, outcome, time);
        }
        return result;
    }

    @Test
    void evictsOutcomesOnlyAfterRetentionPeriod() {
        int count = ClusterLimits.MIN_RETAINED_OUTCOMES + 5_000;
        IdempotencyTable table = addOutcomes(IdempotencyTable.empty(), 0, count, START);
        assertEquals(count, table.order().size());
        assertNotNull(table.find(key(0)));

        Instant justBeforeExpiry = START.plus(ClusterLimits.OUTCOME_RETENTION).minusMillis(1);
        assertNotNull(addOutcomes(table, count, count + 1, justBeforeExpiry).find(key(0)));

        Instant later = START.plus(ClusterLimits.OUTCOME_RETENTION);
        IdempotencyTable shrinking = addOutcomes(table, count, count + 1, later);
        assertNull(shrinking.find(key(0)));
        assertNull(shrinking.find(key(1)), "each insert must evict two expired outcomes");
        assertNotNull(shrinking.find(key(2)));
        IdempotencyTable shrunk = addOutcomes(table, count, count + 6_000, later);
        assertEquals(ClusterLimits.MIN_RETAINED_OUTCOMES, shrunk.order().size());
        assertEquals(shrunk.order().size(), shrunk.outcomes().size());
    }

    @Test
    void retainsMinimumNumberOfOutcomes() {
        IdempotencyTable table = addOutcomes(IdempotencyTable.empty(), 0, 1, START);
        assertNotNull(table.find(key(0)));
        Instant muchLater = START.plus(ClusterLimits.OUTCOME_RETENTION.multipliedBy(99));
        IdempotencyTable later = addOutcomes(table, 1, ClusterLimits.MIN_RETAINED_OUTCOMES, muchLater);
        assertNotNull(later.find(key(0)));
    }

    @Test
    @Tag("slow")
    void fullTableRejectsNewCommandsButServesRetries() {
        TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
        CommandEnvelope first = TestStateMachine.envelope(
                START, TestStateMachine.SYSTEM, new RequestId("first"), machine.createToken(1, NodeRole.PEER, 1));
        CommandOutcome firstOutcome = machine.apply(first);
        int firstIndex = 1_000;
        IdempotencyTable full = addOutcomes(
                machine.state.requests(), firstIndex, firstIndex + ClusterLimits.MAX_RETAINED_OUTCOMES - 2, START);
        FabricState before = ClusterStateFixtures.with(machine.state, full);
        assertEquals(ClusterLimits.MAX_RETAINED_OUTCOMES, full.order().size());

        CommandEnvelope second = TestStateMachine.envelope(
                START, TestStateMachine.SYSTEM, new RequestId("second"), machine.createToken(2, NodeRole.PEER, 1));
        ApplyResult rejected = apply(before, second);
        assertSame(ProblemType.TOO_MANY_REQUESTS, TestStateMachine.reasonOf(rejected.outcome()));
        assertSame(before, rejected.state(), "the state must be unchanged so that the request ID can be retried");
        assertEquals(firstOutcome, apply(before, first).outcome());

        CommandEnvelope later = TestStateMachine.envelope(
                START.plus(ClusterLimits.OUTCOME_RETENTION),
                TestStateMachine.SYSTEM,
                second.requestId(),
                second.command());
        assertInstanceOf(CommandOutcome.Accepted.class, apply(before, later).outcome());
    }

    private static ApplyResult apply(FabricState state, CommandEnvelope envelope) {
        return FabricStateMachine.apply(state, envelope, CommandCodec.fingerprint(envelope));
    }
}

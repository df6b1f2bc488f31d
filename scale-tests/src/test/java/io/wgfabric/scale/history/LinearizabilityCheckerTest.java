package io.wgfabric.scale.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.history.CasRegisterModel.CompareAndSet;
import io.wgfabric.scale.history.CasRegisterModel.Read;
import io.wgfabric.scale.history.CasRegisterModel.ReadResult;
import io.wgfabric.scale.history.CasRegisterModel.Request;
import io.wgfabric.scale.history.CasRegisterModel.Response;
import io.wgfabric.scale.history.CasRegisterModel.Write;
import io.wgfabric.scale.history.CasRegisterModel.WriteResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LinearizabilityCheckerTest {
    private static final long BUDGET = 100_000;

    private static RecordedOperation<Request, Response> write(String process, long invoked, long returned, long value) {
        return RecordedOperation.of(process, invoked, returned, new Write(value), new WriteResult(true));
    }

    private static RecordedOperation<Request, Response> read(String process, long invoked, long returned, long value) {
        return RecordedOperation.of(process, invoked, returned, new Read(), new ReadResult(value));
    }

    private static RecordedOperation<Request, Response> cas(
            String process, long invoked, long returned, long expected, long value, boolean succeeded) {
        return RecordedOperation.of(
                process, invoked, returned, new CompareAndSet(expected, value), new WriteResult(succeeded));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static LinearizabilityResult<Request, Response> check(RecordedOperation<Request, Response>... history) {
        return check(List.of(history), BUDGET);
    }

    private static LinearizabilityResult<Request, Response> check(
            List<RecordedOperation<Request, Response>> history, long budget) {
        return LinearizabilityChecker.check(new CasRegisterModel(), history, budget);
    }

    @SafeVarargs
    private static void assertLinearizable(RecordedOperation<Request, Response>... history) {
        assertInstanceOf(LinearizabilityResult.Linearizable.class, check(history));
    }

    @SafeVarargs
    private static void assertNotLinearizable(RecordedOperation<Request, Response>... history) {
        assertInstanceOf(LinearizabilityResult.NotLinearizable.class, check(history));
    }

    @Test
    void acceptsEmptyHistory() {
        assertLinearizable();
    }

    @Test
    void acceptsSequentialHistory() {
        assertLinearizable(write("a", 0, 1, 7), read("b", 2, 3, 7), write("a", 4, 5, 8), read("b", 6, 7, 8));
    }

    @Test
    void readConcurrentWithWriteMaySeeEitherValue() {
        assertLinearizable(write("a", 0, 10, 7), read("b", 1, 2, 0), read("c", 3, 4, 7));
        assertLinearizable(write("a", 0, 10, 7), read("b", 1, 2, 7));
    }

    @Test
    void concurrentWritesMayTakeEffectInAnyOrder() {
        assertLinearizable(write("a", 0, 10, 1), write("b", 0, 10, 2), read("c", 11, 12, 1));
        assertLinearizable(write("a", 0, 10, 1), write("b", 0, 10, 2), read("c", 11, 12, 2));
    }

    @Test
    void indeterminateWriteMayTakeEffectLateOrNever() {
        RecordedOperation<Request, Response> timedOutWrite = RecordedOperation.indeterminate("a", 0, new Write(7));
        assertLinearizable(timedOutWrite, read("b", 1, 2, 0), read("b", 3, 4, 7));
        assertLinearizable(timedOutWrite, read("b", 1, 2, 0), read("b", 3, 4, 0));
    }

    @Test
    void treatsEqualTimestampsAsConcurrent() {
        assertLinearizable(write("a", 0, 5, 7), read("b", 5, 6, 0));
    }

    @Test
    void acceptsConcurrentCasWithValidOrder() {
        assertLinearizable(cas("a", 0, 10, 0, 1, true), cas("b", 0, 10, 1, 2, true), read("c", 11, 12, 2));
    }

    @Test
    void rejectsStaleRead() {
        assertNotLinearizable(write("a", 0, 1, 7), read("b", 2, 3, 0));
    }

    @Test
    void rejectsReadOfUnwrittenValue() {
        assertNotLinearizable(write("a", 0, 1, 7), read("b", 0, 1, 8));
    }

    @Test
    void rejectsLostUpdate() {
        assertNotLinearizable(cas("a", 0, 10, 0, 1, true), cas("b", 0, 10, 0, 2, true));
    }

    @Test
    void rejectsNonMonotonicReads() {
        assertNotLinearizable(write("a", 0, 10, 7), read("b", 1, 2, 7), read("c", 3, 4, 0));
    }

    @Test
    void rejectsNonMonotonicReadsOfIndeterminateWrite() {
        assertNotLinearizable(
                RecordedOperation.indeterminate("a", 0, new Write(7)), read("b", 1, 2, 7), read("c", 3, 4, 0));
    }

    @Test
    void rejectsReadOfIndeterminateWriteBeforeInvocation() {
        assertNotLinearizable(read("b", 0, 1, 7), RecordedOperation.indeterminate("a", 2, new Write(7)));
    }

    @Test
    void rejectsReadersThatDisagreeOnWriteOrder() {
        assertNotLinearizable(
                write("a", 0, 100, 1),
                write("b", 0, 100, 2),
                read("c", 10, 11, 1),
                read("c", 20, 21, 2),
                read("d", 30, 31, 1));
    }

    @Test
    void rejectsRealTimeOrderViolation() {
        assertNotLinearizable(write("a", 0, 1, 1), write("b", 2, 3, 2), read("c", 4, 5, 1));
    }

    @Test
    void rejectsFailedCasOnMatchingValue() {
        assertNotLinearizable(write("a", 0, 1, 1), cas("b", 2, 3, 1, 2, false));
    }

    @Test
    void rejectsSuccessfulCasOnMismatchedValue() {
        assertNotLinearizable(write("a", 0, 1, 1), cas("b", 2, 3, 5, 2, true));
    }

    @Test
    void indeterminateWriteCannotTakeEffectTwice() {
        assertNotLinearizable(
                RecordedOperation.indeterminate("a", 0, new Write(7)),
                read("b", 1, 2, 7),
                write("c", 3, 4, 8),
                read("b", 5, 6, 8),
                read("b", 7, 8, 7));
    }

    @Test
    void violationReportsLongestPrefixAndBlockedOperations() {
        RecordedOperation<Request, Response> first = write("a", 0, 1, 7);
        RecordedOperation<Request, Response> stale = read("b", 2, 3, 0);
        LinearizabilityResult<Request, Response> result = check(first, stale);
        assertEquals(new LinearizabilityResult.NotLinearizable<>(List.of(first), List.of(stale)), result);
    }

    @Test
    void returnedLinearizationSatisfiesModel() {
        Random random = new Random(5);
        for (int round = 0; round < 200; round++) {
            var result = check(RandomHistoryGenerator.generate(random, 4, 30), BUDGET);
            List<RecordedOperation<Request, Response>> order =
                    ((LinearizabilityResult.Linearizable<Request, Response>) result).order();
            CasRegisterModel model = new CasRegisterModel();
            Long state = model.initial();
            for (RecordedOperation<Request, Response> operation : order) {
                state = model.step(state, operation.input(), operation.output());
                assertTrue(state != null, operation.toString());
            }
        }
    }

    @Test
    void resultIsInconclusiveWhenBudgetIsExhausted() {
        List<RecordedOperation<Request, Response>> history = new ArrayList<>();
        for (int i = 1; i <= 40; i++) {
            history.add(write("w" + i, 0, 1_000, i));
        }
        history.add(read("r", 1_001, 1_002, 99));
        assertInstanceOf(LinearizabilityResult.Inconclusive.class, check(history, 10_000));
    }

    @Test
    void checksLongLowConcurrencyHistoryWithinBudget() {
        List<RecordedOperation<Request, Response>> history = RandomHistoryGenerator.generate(new Random(1), 6, 20_000);
        assertInstanceOf(LinearizabilityResult.Linearizable.class, check(history, 10_000_000));
    }

    @Test
    void checksEachKeyIndependently() {
        OperationHistory<Map.Entry<String, Request>, Response> history = new OperationHistory<>();
        history.add(RecordedOperation.of("a", 0, 1, Map.entry("x", new Write(1)), new WriteResult(true)));
        history.add(RecordedOperation.of("a", 2, 3, Map.entry("y", new Read()), new ReadResult(0)));
        history.add(RecordedOperation.of("b", 4, 5, Map.entry("x", new Read()), new ReadResult(0)));
        LinearizabilityModel<Long, Map.Entry<String, Request>, Response> model = new LinearizabilityModel<>() {
            private final CasRegisterModel register = new CasRegisterModel();

            @Override
            public Long initial() {
                return register.initial();
            }

            @Override
            public @Nullable Long step(Long state, Map.Entry<String, Request> input, @Nullable Response output) {
                return register.step(state, input.getValue(), output);
            }
        };
        Map<String, LinearizabilityResult<Map.Entry<String, Request>, Response>> results =
                LinearizabilityChecker.checkPerKey(model, history, Map.Entry::getKey, BUDGET);
        assertInstanceOf(LinearizabilityResult.NotLinearizable.class, results.get("x"));
        assertInstanceOf(LinearizabilityResult.Linearizable.class, results.get("y"));
    }

    @Test
    void operationRejectsInconsistentReturnTimeOrOutput() {
        assertThrows(IllegalArgumentException.class, () -> RecordedOperation.of("a", 5, 4, "in", "out"));
        assertThrows(
                IllegalArgumentException.class,
                () -> RecordedOperation.of("a", 5, RecordedOperation.NEVER, "in", "out"));
        assertThrows(IllegalArgumentException.class, () -> new RecordedOperation<>("a", 5, 6, "in", null));
    }

    @Test
    void agreesWithBruteForceChecker() {
        Random random = new Random(20_261_123);
        int violations = 0;
        for (int round = 0; round < 4_000; round++) {
            List<RecordedOperation<Request, Response>> history = RandomHistoryGenerator.generate(random, 3, 6);
            if (random.nextBoolean()) {
                history = RandomHistoryGenerator.mutate(random, history);
            }
            boolean linearizable = BruteForceLinearizabilityChecker.isLinearizable(new CasRegisterModel(), history);
            boolean accepted = check(history, BUDGET) instanceof LinearizabilityResult.Linearizable;
            assertEquals(linearizable, accepted, "round " + round + ": " + history);
            violations += linearizable ? 0 : 1;
        }
        assertTrue(violations > 300, "too few non-linearizable histories for a meaningful comparison: " + violations);
    }

    @Test
    void acceptsValidHistoriesAndRejectsNonEquivalentMutations() {
        Random random = new Random(77);
        int rejected = 0;
        for (int round = 0; round < 500; round++) {
            List<RecordedOperation<Request, Response>> history = RandomHistoryGenerator.generate(random, 4, 9);
            assertInstanceOf(LinearizabilityResult.Linearizable.class, check(history, BUDGET));
            List<RecordedOperation<Request, Response>> mutated = RandomHistoryGenerator.mutate(random, history);
            if (check(mutated, BUDGET) instanceof LinearizabilityResult.NotLinearizable) {
                rejected++;
            } else {
                assertTrue(
                        BruteForceLinearizabilityChecker.isLinearizable(new CasRegisterModel(), mutated),
                        mutated.toString());
            }
        }
        assertTrue(rejected > 250, "only " + rejected + " of 500 mutated histories were rejected");
    }
}

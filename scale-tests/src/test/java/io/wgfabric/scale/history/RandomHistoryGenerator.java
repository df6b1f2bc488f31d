package io.wgfabric.scale.history;

import io.wgfabric.scale.history.CasRegisterModel.CompareAndSet;
import io.wgfabric.scale.history.CasRegisterModel.Read;
import io.wgfabric.scale.history.CasRegisterModel.ReadResult;
import io.wgfabric.scale.history.CasRegisterModel.Request;
import io.wgfabric.scale.history.CasRegisterModel.Response;
import io.wgfabric.scale.history.CasRegisterModel.Write;
import io.wgfabric.scale.history.CasRegisterModel.WriteResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates random linearizable histories of a compare-and-set register with concurrent clients. */
final class RandomHistoryGenerator {
    private static final int VALUES = 4;

    private RandomHistoryGenerator() {}

    /**
     * Generates a random linearizable history. Each operation takes effect at a distinct time between its invocation
     * and its return.
     */
    static List<RecordedOperation<Request, Response>> generate(Random random, int processes, int count) {
        List<RecordedOperation<Request, Response>> history = new ArrayList<>();
        long[] idleAt = new long[processes];
        boolean[] crashed = new boolean[processes];
        long value = 0;
        long linearizationPoint = 0;
        for (int i = 0; i < count; i++) {
            int process = random.nextInt(processes);
            if (crashed[process]) {
                continue;
            }
            linearizationPoint += 1 + random.nextInt(10);
            if (idleAt[process] > linearizationPoint) {
                linearizationPoint = idleAt[process] + 1;
            }
            long invoked = Math.max(idleAt[process], linearizationPoint - random.nextInt(30));
            long returned = linearizationPoint + random.nextInt(30);
            idleAt[process] = returned + 1;
            Request request = randomRequest(random);
            Response response = responseTo(value, request);
            value = nextValue(value, request);
            String name = "p" + process;
            // One in eight operations gets no response, after which its process may stop.
            if (random.nextInt(8) == 0) {
                history.add(RecordedOperation.indeterminate(name, invoked, request));
                crashed[process] = random.nextInt(3) == 0;
            } else {
                history.add(RecordedOperation.of(name, invoked, returned, request, response));
            }
        }
        return history;
    }

    private static Request randomRequest(Random random) {
        return switch (random.nextInt(3)) {
            case 0 -> new Write(1 + random.nextInt(VALUES));
            case 1 -> new CompareAndSet(random.nextInt(VALUES), 1 + random.nextInt(VALUES));
            default -> new Read();
        };
    }

    private static Response responseTo(long value, Request request) {
        if (request instanceof CompareAndSet cas) {
            return new WriteResult(cas.expected() == value);
        }
        return request instanceof Write ? new WriteResult(true) : new ReadResult(value);
    }

    private static long nextValue(long value, Request request) {
        if (request instanceof Write write) {
            return write.value();
        }
        return request instanceof CompareAndSet cas && cas.expected() == value ? cas.value() : value;
    }

    static List<RecordedOperation<Request, Response>> mutate(
            Random random, List<RecordedOperation<Request, Response>> history) {
        List<RecordedOperation<Request, Response>> mutated = new ArrayList<>(history);
        List<Integer> mutableIndexes = new ArrayList<>();
        for (int i = 0; i < history.size(); i++) {
            if (!history.get(i).isIndeterminate() && !(history.get(i).input() instanceof Write)) {
                mutableIndexes.add(i);
            }
        }
        if (mutableIndexes.isEmpty()) {
            return mutated;
        }
        int index = mutableIndexes.get(random.nextInt(mutableIndexes.size()));
        RecordedOperation<Request, Response> original = history.get(index);
        Response newResponse = original.output() instanceof WriteResult result
                ? new WriteResult(!result.succeeded())
                : new ReadResult((original.output() instanceof ReadResult result
                                ? result.value() + 1 + random.nextInt(VALUES)
                                : 0)
                        % (VALUES + 1));
        String process = original.process();
        mutated.set(
                index,
                RecordedOperation.of(process, original.invoked(), original.returned(), original.input(), newResponse));
        return mutated;
    }
}

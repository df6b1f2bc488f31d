package io.wgfabric.scale.bench;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.manager.internal.server.InMemoryManager;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Measures whether creating or removing a tenant gets slower with the number of tenants. It creates 10,000 tenants through
 * the Java API of an in-memory cluster and removes them again, so the times include no disk or network. Each figure is the
 * median of the 100 calls around that point.
 *
 * <p>Options: {@code rounds} (default 3) and {@code warmup}, the number of rounds to discard (default 1).
 */
public final class TenantBenchmark {
    private static final int TENANTS = 10_000;
    private static final int WINDOW = 100;
    private static final List<Prefix> POOLS = List.of(Prefix.parse("10.0.0.0/16"));

    private TenantBenchmark() {}

    public static void main(String[] arguments) {
        for (int round = 1 - BenchmarkRun.intOption("warmup", 1);
                round <= BenchmarkRun.intOption("rounds", 3);
                round++) {
            try (Fabric fabric = new InMemoryManager(POOLS, InstantSource.system(), null).as("benchmark")) {
                fabric.policy().set(AccessPolicy.EMPTY.allow("tenant:*", "tag:api", "tcp/443"));
                List<Double> creations = measureMicros(fabric.tenants()::create);
                List<Double> removals = measureMicros(fabric.tenants()::remove);
                if (!fabric.tenants().list().isEmpty()) {
                    throw new IllegalStateException("some tenants were not removed");
                }
                if (round > 0) {
                    report("Create", creations);
                    report("Remove", removals);
                }
            }
        }
    }

    private static List<Double> measureMicros(Consumer<String> operation) {
        List<Double> micros = new ArrayList<>();
        for (int number = 1; number <= TENANTS; number++) {
            String name = "customer-" + number;
            long start = System.nanoTime();
            operation.accept(name);
            micros.add((System.nanoTime() - start) / 1e3);
        }
        return micros;
    }

    private static void report(String operation, List<Double> micros) {
        double hundredth = BenchmarkRun.median(micros.subList(WINDOW / 2, WINDOW / 2 + WINDOW));
        double last = BenchmarkRun.median(micros.subList(TENANTS - WINDOW, TENANTS));
        BenchmarkRun.print(
                "%s the 100th tenant: %.0f us; the 10,000th: %.0f us; ratio %.2f",
                operation, hundredth, last, last / hundredth);
    }
}

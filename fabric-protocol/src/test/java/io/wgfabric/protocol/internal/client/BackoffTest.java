package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.Lease;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackoffTest {
    private final Backoff backoff = new Backoff();

    private static ControlPlaneException response(ProblemType type, String retryAfter) {
        return ControlPlaneException.fromResponse(
                "m1:7443",
                503,
                HttpHeaders.of(Map.of("Retry-After", List.of(retryAfter)), (name, value) -> true),
                Json.write(Map.of("type", type.slug())));
    }

    private static void assertSpreadsOver(Duration from, Duration to, Supplier<Duration> delays) {
        LongSummaryStatistics millis = Stream.generate(delays)
                .skip(20)
                .limit(1_000)
                .mapToLong(Duration::toMillis)
                .summaryStatistics();
        long tolerance = to.minus(from).toMillis() / 10;
        assertTrue(
                millis.getMin() >= from.toMillis() && millis.getMin() < from.toMillis() + tolerance, millis::toString);
        assertTrue(millis.getMax() <= to.toMillis() && millis.getMax() > to.toMillis() - tolerance, millis::toString);
    }

    @ParameterizedTest
    @CsvSource({"OVERLOADED", "NODE_QUARANTINED"})
    void backsOffFurtherOnlyWhileTheCauseLasts(ProblemType cause) {
        assertSpreadsOver(Duration.ZERO, Duration.ofSeconds(30), () -> backoff.next(response(cause, "0")));
        assertSpreadsOver(Duration.ZERO, Duration.ofSeconds(4), backoff::next);
        backoff.reset();
        assertTrue(backoff.next().toMillis() < 200);
    }

    @ParameterizedTest
    @CsvSource({"7, 7", "86400, 30", "-1, 0", "soon, 0"})
    void waitsForBoundedRetryAfter(String header, int seconds) {
        assertSpreadsOver(
                Duration.ofSeconds(seconds),
                Duration.ofSeconds(seconds + 4),
                () -> backoff.next(response(ProblemType.NO_MAJORITY, header)));
    }

    @Test
    void largeClusterSpreadsOnlyRepeatedAttemptsWidely() {
        var refused = new ControlPlaneException(ControlPlaneException.UNREACHABLE, "unreachable", "refused");
        Lease lease = Lease.forCluster(10_000);
        assertSpreadsOver(Duration.ZERO, Duration.ofSeconds(25), () -> new Backoff().next(lease));
        assertSpreadsOver(Duration.ZERO, Duration.ofSeconds(100), () -> backoff.next(refused, lease));
    }
}

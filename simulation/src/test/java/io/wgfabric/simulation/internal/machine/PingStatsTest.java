package io.wgfabric.simulation.internal.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.simulation.PingStats;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PingStatsTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
        no loss when every ping gets a reply        | 0 1 2        | 3 | 0 | 0
        counts gaps and finds the longest           | 0 2 -1 5 6 7 | 8 | 3 | 2
        skipped sequence numbers count as lost      | 0 3 4        | 5 | 2 | 2
        trailing timeouts count as lost             | 0 1 -2 -3 -4 | 5 | 3 | 3
        duplicate and late replies count once       | 0 2 1 1      | 3 | 0 | 0
        ignores unrelated lines                     | killed       | 0 | 0 | 0
        """)
    void parsesFpingOutput(String description, String sequenceNumbers, int sent, int lost, int longestGap) {
        String output = Stream.of(sequenceNumbers.split(" ", -1))
                .map(number -> number.startsWith("-")
                        ? "[" + number.substring(1) + "], timed out (0.03 avg, 40% loss)"
                        : "[" + number + "], 64 bytes, 0.045 ms (0.045 avg, 0% loss)")
                .collect(Collectors.joining("\n10.120.0.5 : ", "10.120.0.5 : ", "\n"));
        assertEquals(
                new PingStats(sent, lost, ContinuousPing.DEFAULT_INTERVAL.multipliedBy(longestGap)),
                FpingParser.parse(output, ContinuousPing.DEFAULT_INTERVAL),
                description);
    }
}

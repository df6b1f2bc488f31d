package io.wgfabric.simulation.internal.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProcessResourceUsageTest {
    @Test
    void parsesProcStatusAndStat() {
        String output = """
                Name:\tjava
                Umask:\t0022
                Pid:\t9
                VmRSS:\t   61440 kB
                RssAnon:\t   40960 kB
                RssFile:\t   20480 kB
                Name:\tcat
                Pid:\t30
                VmRSS:\t     512 kB
                9 (java) S 1 9 9 0 -1 4194560 10325 0 12 0 120 35 4 2 20 0 21 0 700123 2000000 15360 18446744073709551615
                31 (late) S 1 9 9 0 -1 4194560 10325 0 12 0 120 35 0 0 20 0 21 0 700123 2000000 15360 18446744073709551615
                """;
        assertEquals(
                List.of(new ProcessResourceUsage("java", 61_440, 40_960, Duration.ofMillis(1_610))),
                ProcessResourceUsage.parse(output));
    }
}

package io.wgfabric.scale.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.simulation.machine.TestClusterException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchmarkResultDiffTest {
    @TempDir
    private Path directory;

    private Path writeFile(String name, String json) throws IOException {
        return Files.writeString(directory.resolve(name), json);
    }

    @Test
    void comparesMatchingMetricsSideBySide() throws IOException {
        Path before = writeFile("before", """
                {"machine": "2 cores", "starts": [1, 3, 50],
                 "rates": [{"system": "ours", "rate": 100}, {"system": "other", "rate": 10}], "gone": 1}
                """);
        Path after = writeFile("after", """
                {"machine": "8 cores", "starts": [6],
                 "rates": [{"system": "other", "rate": 20}, {"system": "ours", "rate": 50}], "fresh": 1}
                """);

        assertEquals(
                List.of(
                        List.of("figure", "before", "after", "after / before"),
                        List.of("starts", "3.00", "6.00", "2.00"),
                        List.of("rates ours rate", "100", "50.0", "0.500"),
                        List.of("rates other rate", "10.0", "20.0", "2.00")),
                BenchmarkResultDiff.table(before, after).rows());
    }

    @Test
    void rejectsResultsOfDifferentBenchmarks() throws IOException {
        Path startupResults = writeFile("one", "{\"starts\": [1]}");
        Path joinResults = writeFile("other", "{\"joins\": [1]}");
        assertThrows(TestClusterException.class, () -> BenchmarkResultDiff.table(startupResults, joinResults));
    }
}

package io.wgfabric.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class HeapGrowthCollectorTest {
    private static final long MAX_HEAP_BYTES = 32 << 20;

    @Test
    void heapFollowsTheLiveData() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-Xms12m",
                        "-Xmn2m",
                        "-Xmx1g",
                        "-XX:MinHeapFreeRatio=10",
                        "-XX:MaxHeapFreeRatio=20",
                        "-XX:-ShrinkHeapInSteps",
                        "-cp",
                        System.getProperty("java.class.path"),
                        GarbageProducer.class.getName())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
    }

    /** Allocates 100 MiB, of which 4 MiB are live at a time: too many for the young generation. */
    static final class GarbageProducer {
        private static final byte[][] LIVE = new byte[4096][];

        private GarbageProducer() {}

        public static void main(String[] arguments) {
            new HeapGrowthCollector(Duration.ofMillis(50)).start();
            for (int i = 0; i < 100 * 1024; i++) {
                LIVE[i % LIVE.length] = new byte[1024];
            }
            await().atMost(Duration.ofMinutes(1))
                    .until(Runtime.getRuntime()::totalMemory, size -> size < MAX_HEAP_BYTES);
        }
    }
}

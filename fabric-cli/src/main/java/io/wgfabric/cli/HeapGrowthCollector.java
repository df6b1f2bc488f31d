package io.wgfabric.cli;

import java.time.Duration;

/**
 * Requests a full garbage collection whenever the heap has grown, so that a node's memory follows its live data.
 *
 * <p>The serial collector collects the old generation only once the heap has reached its limit, which for a manager is
 * half of the machine's memory. The collection resizes the heap by the launcher's {@code MinHeapFreeRatio} and
 * {@code MaxHeapFreeRatio}, so the next one is due only after more growth.
 */
final class HeapGrowthCollector extends Thread {
    /** The launcher sets this property where it is needed. Any other collector would be paused for no benefit. */
    private static final String ENABLED_PROPERTY = "fabric.heap.collectOnGrowth";

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private final Duration interval;
    private long collectedSize = Runtime.getRuntime().totalMemory();

    HeapGrowthCollector(Duration interval) {
        super("fabric-heap");
        this.interval = interval;
        setDaemon(true);
    }

    static void startIfEnabled() {
        if (Boolean.getBoolean(ENABLED_PROPERTY)) {
            new HeapGrowthCollector(CHECK_INTERVAL).start();
        }
    }

    @Override
    public void run() {
        Runtime runtime = Runtime.getRuntime();
        try {
            while (true) {
                Thread.sleep(interval.toMillis());
                if (runtime.totalMemory() > collectedSize) {
                    runtime.gc();
                    collectedSize = runtime.totalMemory();
                }
            }
        } catch (InterruptedException e) {
            interrupt();
        }
    }
}

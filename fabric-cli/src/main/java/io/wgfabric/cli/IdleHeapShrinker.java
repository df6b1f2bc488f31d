package io.wgfabric.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Returns the unused heap of an idle manager to the operating system. The serial collector resizes the heap only in a
 * full collection, and by one pair of ratios. The launcher sets ratios that grow the heap generously under load, and
 * this class runs a collection with tight ones once the load is over.
 */
final class IdleHeapShrinker {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(15);

    /** The allocation per check interval below which the process counts as idle. */
    private static final long MAX_IDLE_ALLOCATION_BYTES = 32 << 20;

    /** The largest old generation that is collected. A longer pause could make a Raft leader lose its role. */
    private static final long MAX_OLD_BYTES = 48 << 20;

    /** The number of checks between two collections, so that intermittent load causes few of them. */
    private static final int MIN_CHECKS_BETWEEN = 8;

    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";

    /** The heap of a JVM. Sizes are in bytes. */
    interface Heap {
        long committed();

        long used();

        long oldGenerationUsed();

        long collectionCount();

        void shrink();
    }

    private final Heap heap;
    private long lastUsed;
    private long lastCollectionCount;
    private long shrunkSize;
    private int checksToSkip;

    IdleHeapShrinker(Heap heap) {
        this.heap = heap;
        lastUsed = heap.used();
        lastCollectionCount = heap.collectionCount();
    }

    /** Starts watching the heap of this process. Does nothing with any collector but the serial one. */
    static void start() {
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            if (pool.getName().equals("Tenured Gen")) {
                IdleHeapShrinker shrinker = new IdleHeapShrinker(new SerialHeap(pool));
                long seconds = CHECK_INTERVAL.toSeconds();
                var unused = Executors.newSingleThreadScheduledExecutor(task -> {
                            Thread thread = new Thread(task, "fabric-heap");
                            thread.setDaemon(true);
                            return thread;
                        })
                        .scheduleWithFixedDelay(shrinker::check, seconds, seconds, TimeUnit.SECONDS);
            }
        }
    }

    /** Shrinks the heap if it has grown and little was allocated since the last call. */
    void check() {
        // A collection hides how much was allocated.
        boolean idle =
                heap.collectionCount() == lastCollectionCount && heap.used() - lastUsed < MAX_IDLE_ALLOCATION_BYTES;
        if (checksToSkip > 0) {
            checksToSkip--;
        } else if (idle && heap.committed() > shrunkSize && heap.oldGenerationUsed() < MAX_OLD_BYTES) {
            heap.shrink();
            shrunkSize = heap.committed();
            checksToSkip = MIN_CHECKS_BETWEEN;
        }
        lastUsed = heap.used();
        lastCollectionCount = heap.collectionCount();
    }

    private record SerialHeap(MemoryPoolMXBean oldGeneration) implements Heap {
        @Override
        public long committed() {
            return Runtime.getRuntime().totalMemory();
        }

        @Override
        public long used() {
            return committed() - Runtime.getRuntime().freeMemory();
        }

        @Override
        public long oldGenerationUsed() {
            return oldGeneration.getUsage().getUsed();
        }

        @Override
        public long collectionCount() {
            return ManagementFactory.getGarbageCollectorMXBeans().stream()
                    .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                    .sum();
        }

        @Override
        public void shrink() {
            HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            String minFree = jvm.getVMOption(MIN_FREE).getValue();
            String maxFree = jvm.getVMOption(MAX_FREE).getValue();
            // The JVM rejects a minimum above the maximum, hence the order.
            jvm.setVMOption(MIN_FREE, "10");
            jvm.setVMOption(MAX_FREE, "10");
            ManagementFactory.getMemoryMXBean().gc();
            jvm.setVMOption(MAX_FREE, maxFree);
            jvm.setVMOption(MIN_FREE, minFree);
        }
    }
}

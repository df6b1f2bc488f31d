package io.wgfabric.simulation.simulator;

import java.util.Arrays;

/** An order-sensitive 64-bit hash of all simulation events. Two runs of one seed must produce the same hash. */
final class SimulationTraceHasher {
    private long hash = 0xcbf29ce484222325L;

    void add(long value) {
        hash = Long.rotateLeft((hash ^ value) * 0x9e3779b97f4a7c15L, 29);
    }

    void add(byte[] bytes) {
        add(bytes.length);
        add(Arrays.hashCode(bytes));
    }

    void add(String text) {
        add(text.hashCode()); // String.hashCode is the same on every JVM
    }

    long hash() {
        return hash;
    }
}

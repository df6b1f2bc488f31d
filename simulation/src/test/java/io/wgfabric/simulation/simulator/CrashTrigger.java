package io.wgfabric.simulation.simulator;

/** Crashes a simulated process after a given number of disk writes, syncs and message sends. */
final class CrashTrigger {
    private int remaining;

    void arm(int count) {
        remaining = count;
    }

    void countDown() {
        if (remaining > 0 && --remaining == 0) {
            throw new SimulatedCrashError();
        }
    }
}

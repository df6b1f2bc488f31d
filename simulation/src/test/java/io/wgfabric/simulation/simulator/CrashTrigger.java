package io.wgfabric.simulation.simulator;

/** Crashes a simulated process just before its n-th disk write, sync or message send. */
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

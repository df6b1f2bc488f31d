package io.wgfabric.jgroups.internal.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class StallDetectorTest {
    private final StallDetector detector = new StallDetector();

    private boolean isStalledAfterChecks(Runnable betweenChecks) {
        for (int i = 0; i <= StallDetector.CHECKS; i++) {
            betweenChecks.run();
            detector.check();
        }
        return detector.isStalled();
    }

    @Test
    void onlyAStepWithoutProgressIsAStall() {
        assertFalse(isStalledAfterChecks(() -> {}), "an idle thread");
        detector.setWatching(true);
        assertFalse(isStalledAfterChecks(detector::advance), "a long step that applies entries");
        assertTrue(isStalledAfterChecks(() -> {}));
        detector.setWatching(false);
        assertTrue(detector.check());
        assertFalse(detector.isStalled());
    }
}

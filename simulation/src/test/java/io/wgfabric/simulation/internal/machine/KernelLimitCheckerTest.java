package io.wgfabric.simulation.internal.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class KernelLimitCheckerTest {
    private static final Map<String, Integer> DEFAULT_LIMITS =
            Map.of("net.ipv4.neigh.default.gc_thresh3", 1024, "fs.inotify.max_user_instances", 128);

    @Test
    void noWarningsForSmallClusterOrUnknownLimits() {
        assertEquals(List.of(), KernelLimitChecker.warningsFor(32, DEFAULT_LIMITS));
        assertEquals(List.of(), KernelLimitChecker.warningsFor(1_000, Map.of()));
    }

    @Test
    void warningNamesLimitAndSysctlCommand() {
        assertEquals(
                List.of(
                        "100 nodes need 9900 neighbor table entries, but" + " the kernel limit is 1024. Run: sysctl -w"
                                + " net.ipv4.neigh.default.gc_thresh3=19800",
                        "100 nodes run 200 wireguard-go processes during key"
                                + " rotation, but the inotify instance limit is"
                                + " 128. Run: sysctl -w fs.inotify.max_user_instances=432"),
                KernelLimitChecker.warningsFor(100, DEFAULT_LIMITS));
    }
}

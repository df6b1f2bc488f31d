package io.wgfabric.scale.report;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;

/** Describes the hardware and software of the test machine, as context for its measurements. */
final class SystemInfo {
    private static final String GROUP = "machine";
    private static final double GIB = 1 << 30;

    private SystemInfo() {}

    static List<ReportEntry> entries() {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        return List.of(
                ReportEntry.of(GROUP, "CPUs", Runtime.getRuntime().availableProcessors(), ""),
                ReportEntry.of(GROUP, "memory", system.getTotalMemorySize() / GIB, "GiB"),
                ReportEntry.of(GROUP, "system", system.getName() + " " + system.getVersion() + " " + system.getArch()),
                ReportEntry.of(GROUP, "Java", Runtime.version().toString()));
    }
}

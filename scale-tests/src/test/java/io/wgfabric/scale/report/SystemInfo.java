package io.wgfabric.scale.report;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Describes the hardware and software of the test machine, as context for its measurements. */
final class SystemInfo {
    static final String GROUP = "machine";
    private static final double GIB = 1 << 30;

    private SystemInfo() {}

    static List<ReportEntry> entries() {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        return List.of(
                ReportEntry.of(GROUP, "CPU model", cpuModel()),
                ReportEntry.of(GROUP, "CPUs", Runtime.getRuntime().availableProcessors(), ""),
                ReportEntry.of(GROUP, "memory", system.getTotalMemorySize() / GIB, "GiB"),
                ReportEntry.of(GROUP, "OS", system.getName() + " " + system.getVersion() + " " + system.getArch()),
                ReportEntry.of(GROUP, "Java", Runtime.version().toString()));
    }

    private static String cpuModel() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"))) {
            return lines.filter(line -> line.startsWith("model name"))
                    .map(line -> line.substring(line.indexOf(':') + 1).strip())
                    .findFirst()
                    .orElse("unknown");
        } catch (IOException notLinux) {
            return "unknown";
        }
    }
}

package io.wgfabric.scale.agents;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Limits a process to half a CPU with a control group of version 1 or 2. Requires root. */
final class CpuQuota implements AutoCloseable {
    private static final Path UNIFIED = Path.of("/sys/fs/cgroup");
    private static final String PERIOD_MICROS = "20000";
    private static final String QUOTA_MICROS = "10000";

    private final ProcessHandle process;
    private final Path group;

    CpuQuota(ProcessHandle process) throws IOException {
        this.process = process;
        boolean isUnified = Files.exists(UNIFIED.resolve("cgroup.controllers"));
        group = Files.createDirectory(
                (isUnified ? UNIFIED : UNIFIED.resolve("cpu")).resolve("wgfabric-" + process.pid()));
        if (isUnified) {
            Files.writeString(group.resolve("cpu.max"), QUOTA_MICROS + " " + PERIOD_MICROS);
        } else {
            Files.writeString(group.resolve("cpu.cfs_period_us"), PERIOD_MICROS);
            Files.writeString(group.resolve("cpu.cfs_quota_us"), QUOTA_MICROS);
        }
        Files.writeString(group.resolve("cgroup.procs"), Long.toString(process.pid()));
    }

    @Override
    public void close() throws IOException {
        if (process.isAlive()) {
            Files.writeString(group.resolveSibling("cgroup.procs"), Long.toString(process.pid()));
        }
        Files.delete(group);
    }
}

package io.wgfabric.cli.doctor;

import java.util.Optional;

/** The effective user ID of a process, and whether it has {@code CAP_NET_ADMIN} to create network interfaces. */
record ProcessPrivileges(long uid, boolean netAdmin) {
    private static final int CAP_NET_ADMIN_BIT = 12;

    /** Parses the contents of {@code /proc/self/status}; see proc_pid_status(5). */
    static ProcessPrivileges parse(String status) {
        // The line lists the real, effective, saved and file system user IDs.
        long uid = field(status, "Uid:")
                .map(text -> Long.parseLong(text.split("\\s+", -1)[1]))
                .orElse(-1L);
        boolean netAdmin = field(status, "CapEff:")
                .map(text -> (Long.parseUnsignedLong(text, 16) >>> CAP_NET_ADMIN_BIT & 1) == 1)
                .orElse(uid == 0);
        return new ProcessPrivileges(uid, netAdmin);
    }

    private static Optional<String> field(String status, String name) {
        return status.lines()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(name.length()).strip())
                .findFirst();
    }
}

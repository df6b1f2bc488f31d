package io.wgfabric.scale.chaos;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/**
 * Injects disk faults into managers. Each manager gets a small ext4 disk on a loop device. Tests can fill the
 * disk, freeze it, roll it back, or make it fail and become read-only. Each disk is mounted only in its manager's mount
 * namespace, so no other process keeps a failed disk busy. Requires root and e2fsprogs.
 */
public final class DiskFaultInjector {
    /**
     * A script that mounts the disk and then execs the process under test. It retries because the kernel may still hold
     * the disk after the previous process exits. It mounts read-write first because a failed file system must replay
     * its journal, which a read-only loop device prevents.
     */
    private static final String MOUNT_SCRIPT =
            "n=0; until mount -o loop,errors=remount-ro \"$1\" \"$2\"; do n=$((n + 1)); [ $n -lt 100 ] || exit 9;"
                    + " sleep 0.1; done; [ \"$0\" = rw ] || mount -o remount,ro \"$2\"; shift 2; exec \"$@\"";

    private DiskFaultInjector() {}

    private static String image(NamespaceTestHost host) {
        return host.disk() + ".img";
    }

    /**
     * Creates an empty 24 MiB disk with no blocks reserved for root. Call this before starting the process under test.
     */
    public static void createDisk(NamespaceTestHost host) {
        createDisk(host, 24);
    }

    /** Like {@link #createDisk(NamespaceTestHost)}. The host's current wrapper command stays in effect. */
    public static void createDisk(NamespaceTestHost host, int mebibytes) {
        host.sh("truncate -s ${2}M $1", image(host), mebibytes);
        format(host);
        host.setWrapper(ExternalCommandRunner.args(mountCommand(host, true), host.wrapper()));
    }

    /** Erases the disk of a host whose processes are stopped. */
    static void format(NamespaceTestHost host) {
        awaitDetached(host);
        host.sh("mkfs.ext4 -q -F -m 0 $1", image(host));
    }

    /**
     * Runs an action while every write to the disk of a running process blocks. No signal ends a process that is
     * blocked like that, so a helper thaws the disk whenever its input closes, even if this JVM is killed.
     */
    static void whileFrozen(NamespaceTestHost host, Runnable action) {
        String script = "exec 3<\"$0\"; fsfreeze -f /dev/fd/3 || exit; echo frozen; cat; fsfreeze -u /dev/fd/3";
        try {
            Process holder = new ProcessBuilder(
                            "setsid",
                            "sh",
                            "-c",
                            script,
                            host.hostPath(host.disk()).toString())
                    .redirectErrorStream(true)
                    .start();
            String reply = holder.inputReader(StandardCharsets.UTF_8).readLine();
            if (!"frozen".equals(reply)) {
                throw new TestClusterException("cannot freeze the disk of " + host + ": " + reply);
            }
            try {
                action.run();
            } finally {
                holder.getOutputStream().close();
                holder.onExit().join();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Copies the disk of a running process, as a hypervisor does. The copy replaces the previous one. */
    static void takeSnapshot(NamespaceTestHost host) {
        whileFrozen(host, () -> host.sh("cp --sparse=always $1 $1.snapshot", image(host)));
    }

    /** Puts the disk of a host whose processes are stopped back to its snapshot. */
    static void rollBack(NamespaceTestHost host) {
        awaitDetached(host);
        host.sh("cp --sparse=always $1.snapshot $1", image(host));
    }

    /** Sets whether a host's disk is writable. Takes effect when the host's process next starts. */
    public static void setWritable(NamespaceTestHost host, boolean writable) {
        host.setWrapper(mountCommand(host, writable));
    }

    private static List<String> mountCommand(NamespaceTestHost host, boolean writable) {
        return ExternalCommandRunner.args("sh", "-c", MOUNT_SCRIPT, writable ? "rw" : "ro", image(host), host.disk());
    }

    public static void fill(NamespaceTestHost host) {
        host.sh("for size in 64k 1k 1; do dd if=/dev/zero bs=$size || :; done >$1/ballast", host.hostPath(host.disk()));
    }

    /** Frees the space used by {@link #fill}. Call this before the next start. */
    public static void freeSpace(NamespaceTestHost host) {
        awaitDetached(host);
        host.sh("\"$@\"", mountCommand(host, true), "rm", host.disk().resolve("ballast"));
    }

    /** Triggers a file system error, after which the kernel rejects all writes. */
    public static void injectError(NamespaceTestHost host) {
        String device = host.sh("basename $(losetup -n -O NAME -j $1)", image(host));
        TestFileUtils.write(Path.of("/sys/fs/ext4", device, "trigger_fs_error"), "1");
    }

    /** Runs e2fsck and makes the disk writable again. The host's processes must be stopped. */
    public static void repair(NamespaceTestHost host) {
        awaitDetached(host);
        // Exit statuses 1 and 2 mean that errors were corrected; see e2fsck(8).
        host.sh("e2fsck -f -y $1 || [ $? -le 2 ]", image(host));
        setWritable(host, true);
    }

    /** Waits until the kernel has released the disk and detached its loop device. */
    private static void awaitDetached(NamespaceTestHost host) {
        Await.until(
                "the loop device of " + host + " to be detached",
                () -> host.sh("losetup -j $1", image(host)).isEmpty());
    }
}

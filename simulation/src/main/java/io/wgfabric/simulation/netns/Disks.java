package io.wgfabric.simulation.netns;

import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import java.nio.file.Path;
import java.util.List;

/**
 * Small disks of their own for managers: ext4 in a file, through a loop device, so that they can be filled, and can
 * fail the way a real one does, which is to become read-only. Each is mounted in its manager's mount namespace alone
 * and goes with it: no other process keeps a failed one busy. Needs root and e2fsprogs.
 */
public final class Disks {
    /**
     * The shell command that mounts a disk, and becomes the program. Right after the end of the last one the kernel may
     * still hold the disk; and what has failed has a journal to play back, which a loop device that is read-only itself
     * would not let it do.
     */
    private static final String MOUNT =
            "n=0; until mount -o loop,errors=remount-ro \"$1\" \"$2\"; do n=$((n + 1)); [ $n -lt 100 ] || exit 9;"
                    + " sleep 0.1; done; [ \"$0\" = rw ] || mount -o remount,ro \"$2\"; shift 2; exec \"$@\"";

    private Disks() {}

    private static String image(LabHost host) {
        return host.disk() + ".img";
    }

    /** Gives a machine an empty disk of 24 MiB, before its program runs; nothing of it is kept for root. */
    public static void make(LabHost host) {
        host.sh("truncate -s 24M $1; mkfs.ext4 -q -m 0 $1", image(host));
        writable(host, true);
    }

    /** Sets whether the disk is writable from the next start on. */
    public static void writable(LabHost host, boolean yes) {
        host.setWrapper(mounting(host, yes));
    }

    private static List<String> mounting(LabHost host, boolean writable) {
        return Shell.args("sh", "-c", MOUNT, writable ? "rw" : "ro", image(host), host.disk());
    }

    /** Fills a disk to the last byte. */
    public static void fill(LabHost host) {
        host.sh("for size in 64k 1k 1; do dd if=/dev/zero bs=$size || :; done >$1/ballast", host.hostPath(host.disk()));
    }

    /** Undoes {@link #fill}, before the next start. */
    public static void free(LabHost host) {
        awaitFree(host);
        host.sh("\"$@\"", mounting(host, true), "rm", host.disk().resolve("ballast"));
    }

    /** Lets the file system meet an error of its own, after which the kernel allows no more writing. */
    public static void fail(LabHost host) {
        String device = host.sh("basename $(losetup -n -O NAME -j $1)", image(host));
        TestFiles.write(Path.of("/sys/fs/ext4", device, "trigger_fs_error"), "1");
    }

    /** Checks a disk, and makes it writable again; nothing may run there. */
    public static void repair(LabHost host) {
        awaitFree(host);
        // Status 1 and 2 say that errors were corrected, see e2fsck(8).
        host.sh("e2fsck -f -y $1 || [ $? -le 2 ]", image(host));
        writable(host, true);
    }

    /** Waits until the kernel gives up the loop device, as it does once it has let go of the disk. */
    private static void awaitFree(LabHost host) {
        Await.until(
                "the disk of " + host + " is free",
                () -> host.sh("losetup -j $1", image(host)).isEmpty());
    }
}

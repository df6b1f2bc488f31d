package io.wgfabric.raft.scenario;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** A small tmpfs mount for disk-full tests. Requires root. */
final class DiskFullTestMount implements AutoCloseable {
    static final int PAGE_BYTES = 4096;
    private static final String SIZE = "512k";

    private final Path directory;

    private DiskFullTestMount(Path directory) {
        this.directory = directory;
    }

    static DiskFullTestMount mount(Path directory) throws IOException {
        Files.createDirectories(directory);
        boolean mounted = run("mount", "-t", "tmpfs", "-o", "size=" + SIZE, "none", directory.toString());
        if (!mounted) {
            throw new IOException("cannot mount a tmpfs at " + directory + ": run this test as root");
        }
        return new DiskFullTestMount(directory);
    }

    private static boolean run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).inheritIO().start();
        try {
            return process.waitFor(10, TimeUnit.SECONDS) && process.exitValue() == 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    void fill() throws IOException {
        try (OutputStream out = Files.newOutputStream(filler())) {
            for (int i = 0; i < 1000; i++) {
                out.write(new byte[PAGE_BYTES]);
            }
        } catch (IOException expected) {
            return;
        }
        throw new IOException("failed to fill the tmpfs at " + directory);
    }

    void free() throws IOException {
        Files.delete(filler());
    }

    private Path filler() {
        return directory.resolve("filler");
    }

    @Override
    public void close() throws IOException {
        if (!run("umount", "--lazy", directory.toString())) {
            throw new IOException("failed to unmount " + directory);
        }
    }
}

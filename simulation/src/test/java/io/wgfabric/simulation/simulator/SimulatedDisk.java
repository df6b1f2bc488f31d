package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.wal.RaftFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A simulated directory that models the page cache separately from stable storage. A process crash loses nothing. A
 * power failure may lose any page that was not forced, leaving its old contents, zeros or data from another file. As on
 * Linux, a failed force stores nothing but marks the pages clean. As in a journaling file system, only a prefix of the
 * unsynced directory changes (create, rename, delete) survives a power failure, and a failed sync loses none of them.
 */
final class SimulatedDisk implements RaftFileSystem {
    private static final int PAGE_BYTES = 64;

    /** The state of one simulated file. Holds the cached contents, the durable contents and the dirty range. */
    private static final class Inode {
        byte[] cached = new byte[256];
        int size;
        byte[] stored = new byte[0];
        int storedSize;
        int dirtyFrom = Integer.MAX_VALUE;
        int dirtyTo;

        void write(int offset, ByteBuffer bytes, int count) {
            if (offset + count > cached.length) {
                cached = Arrays.copyOf(cached, Math.max(2 * cached.length, offset + count));
            }
            bytes.get(cached, offset, count);
            size = Math.max(size, offset + count);
            dirtyFrom = Math.min(dirtyFrom, offset);
            dirtyTo = Math.max(dirtyTo, offset + count);
        }

        void force() {
            if (isDirty()) {
                store(dirtyFrom, dirtyTo);
                storedSize = Math.max(storedSize, dirtyTo);
                markClean();
            }
        }

        boolean isDirty() {
            return dirtyFrom < dirtyTo;
        }

        private void store(int from, int to) {
            if (to > stored.length) {
                stored = Arrays.copyOf(stored, cached.length);
            }
            System.arraycopy(cached, from, stored, from, to - from);
        }

        void markClean() {
            dirtyFrom = Integer.MAX_VALUE;
            dirtyTo = 0;
        }

        void losePower(SplittableRandom random) {
            if (isDirty()) {
                tear(random);
            }
            cached = Arrays.copyOf(stored, Math.max(256, stored.length));
            size = storedSize;
            markClean();
        }

        private void tear(SplittableRandom random) {
            int lossQuarters = random.nextInt(5); // on average, this many of every four pages are lost
            boolean garbage = random.nextInt(4) == 0;
            int end = random.nextBoolean() ? dirtyTo : dirtyFrom + random.nextInt(dirtyTo - dirtyFrom + 1);
            stored = Arrays.copyOf(stored, Math.max(stored.length, end));
            int next;
            for (int from = dirtyFrom; from < end; from = next) {
                next = Math.min(end, (from / PAGE_BYTES + 1) * PAGE_BYTES);
                if (random.nextInt(4) >= lossQuarters) {
                    store(from, next);
                } else if (garbage) {
                    for (int i = Math.max(from, storedSize); i < next; i++) {
                        stored[i] = (byte) random.nextInt();
                    }
                }
            }
            storedSize = Math.max(storedSize, end);
        }
    }

    /** A directory change that is not yet synced to disk. It creates, deletes or renames a file. */
    private record DirectoryChange(String removedName, String addedName, Inode file) {}

    private final String name;
    private final CrashTrigger crashTrigger;
    private final SimulationTraceHasher trace;
    private TreeMap<String, Inode> entries = new TreeMap<>();
    private TreeMap<String, Inode> syncedEntries = new TreeMap<>();
    private final List<DirectoryChange> pendingChanges = new ArrayList<>();
    private int failureCountdown;

    SimulatedDisk(String name, CrashTrigger crashTrigger, SimulationTraceHasher trace) {
        this.name = name;
        this.crashTrigger = crashTrigger;
        this.trace = trace;
    }

    /** Makes the n-th modifying operation from now fail, as on a full or faulty disk. */
    void failAt(int n) {
        failureCountdown = n;
    }

    void losePower(SplittableRandom random) {
        int survivingChanges = random.nextInt(pendingChanges.size() + 1);
        TreeMap<String, Inode> recovered = syncedEntries;
        for (DirectoryChange change : pendingChanges.subList(0, survivingChanges)) {
            recovered.remove(change.removedName());
            if (!change.addedName().isEmpty()) {
                recovered.put(change.addedName(), change.file());
            }
        }
        pendingChanges.clear();
        recovered.values().forEach(file -> file.losePower(random));
        entries = recovered;
        syncedEntries = new TreeMap<>(recovered);
        failureCountdown = 0;
    }

    /** Runs before each modifying operation and injects any scheduled crash or I/O error. */
    private void beforeWrite(int opcode, String file) throws SimulatedDiskException {
        crashTrigger.countDown();
        trace.add(opcode);
        trace.add(file);
        if (failureCountdown > 0 && --failureCountdown == 0) {
            throw new SimulatedDiskException(name + "/" + file + ": input/output error");
        }
    }

    private Inode find(String file) throws NoSuchFileException {
        Inode inode = entries.get(file);
        if (inode == null) {
            throw new NoSuchFileException(name + "/" + file);
        }
        return inode;
    }

    @Override
    public List<String> list() {
        return new ArrayList<>(entries.keySet());
    }

    @Override
    public boolean exists(String file) {
        return entries.containsKey(file);
    }

    @Override
    public long size(String file) throws IOException {
        return find(file).size;
    }

    @Override
    public long freeBytes() {
        return Long.MAX_VALUE;
    }

    @Override
    public byte[] read(String file) throws IOException {
        Inode inode = find(file);
        return Arrays.copyOf(inode.cached, inode.size);
    }

    @Override
    public void read(String file, long position, ByteBuffer into) throws IOException {
        Inode inode = find(file);
        int count = (int) Math.min(into.remaining(), inode.size - position);
        if (count > 0) {
            into.put(inode.cached, (int) position, count);
        }
    }

    @Override
    public File create(String file) throws IOException {
        beforeWrite(1, file);
        if (entries.containsKey(file)) {
            throw new FileAlreadyExistsException(name + "/" + file);
        }
        Inode inode = new Inode();
        entries.put(file, inode);
        pendingChanges.add(new DirectoryChange("", file, inode));
        return new OpenFile(file, inode, 0);
    }

    @Override
    public File open(String file, long position) throws IOException {
        return new OpenFile(file, find(file), (int) position);
    }

    private final class OpenFile implements File {
        private final String file;
        private final Inode inode;
        private int position;

        OpenFile(String file, Inode inode, int position) {
            this.file = file;
            this.inode = inode;
            this.position = position;
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            int count = bytes.remaining();
            writeTrailer(bytes);
            position += count;
        }

        @Override
        public void writeTrailer(ByteBuffer bytes) throws IOException {
            int count = bytes.remaining();
            try {
                beforeWrite(2, file);
            } catch (SimulatedDiskException e) {
                inode.write(position, bytes, count / 2);
                throw e;
            }
            inode.write(position, bytes, count);
        }

        @Override
        public void force(boolean metadata) throws IOException {
            try {
                beforeWrite(4, file);
            } catch (SimulatedDiskException e) {
                inode.markClean();
                throw e;
            }
            inode.force();
        }

        @Override
        public void close() {
            // Nothing to release.
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        beforeWrite(5, to);
        Inode inode = find(from);
        entries.remove(from);
        entries.put(to, inode);
        pendingChanges.add(new DirectoryChange(from, to, inode));
    }

    @Override
    public void delete(String file) throws IOException {
        beforeWrite(6, file);
        Inode inode = find(file);
        entries.remove(file);
        pendingChanges.add(new DirectoryChange(file, "", inode));
    }

    @Override
    public void sync() throws IOException {
        beforeWrite(7, "");
        if (!pendingChanges.isEmpty()) {
            pendingChanges.clear();
            syncedEntries = new TreeMap<>(entries);
        }
    }

    @Override
    public void close() {
        // Nothing to release.
    }

    @Override
    public String toString() {
        return name;
    }
}

package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.wal.Disk;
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
 * A simulated directory that keeps the cache apart from the disk. A killed process loses nothing of it; a power failure
 * takes what was not forced: of that, any page may be there or not, and in place of a missing one is what was there
 * before, zeros, or what another file left. A force that fails stores nothing, but the cache takes the data for stored,
 * as Linux does. Of the changes of names since the last sync (made, changed, removed) only the first few survive a
 * power failure, as in a file system with a journal; for the same reason a sync that fails loses no name.
 */
final class SimulatedDisk implements Disk {
    /** The bytes of a page: few, so that one append has several pages. */
    private static final int PAGE = 64;

    /**
     * A file's bytes: what can be read, what is on the disk, and between which positions the cache knows a difference.
     */
    private static final class Inode {
        byte[] cached = new byte[256];
        int size;
        byte[] stored = new byte[0];
        int storedSize;
        int dirtyFrom = Integer.MAX_VALUE;
        int dirtyTo;

        void write(int at, ByteBuffer bytes, int count) {
            if (at + count > cached.length) {
                cached = Arrays.copyOf(cached, Math.max(2 * cached.length, at + count));
            }
            bytes.get(cached, at, count);
            size = Math.max(size, at + count);
            dirtyFrom = Math.min(dirtyFrom, at);
            dirtyTo = Math.max(dirtyTo, at + count);
        }

        void force() {
            if (isDirty()) {
                store(dirtyFrom, dirtyTo);
                storedSize = Math.max(storedSize, dirtyTo);
                forget();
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

        /** Marks all data as stored. */
        void forget() {
            dirtyFrom = Integer.MAX_VALUE;
            dirtyTo = 0;
        }

        void losePower(SplittableRandom random) {
            if (isDirty()) {
                tear(random);
            }
            cached = Arrays.copyOf(stored, Math.max(256, stored.length));
            size = storedSize;
            forget();
        }

        private void tear(SplittableRandom random) {
            int missing = random.nextInt(5); // of four pages
            boolean strange = random.nextInt(4) == 0;
            int end = random.nextBoolean() ? dirtyTo : dirtyFrom + random.nextInt(dirtyTo - dirtyFrom + 1);
            stored = Arrays.copyOf(stored, Math.max(stored.length, end));
            int next;
            for (int from = dirtyFrom; from < end; from = next) {
                next = Math.min(end, (from / PAGE + 1) * PAGE);
                if (random.nextInt(4) >= missing) {
                    store(from, next);
                } else if (strange) {
                    for (int i = Math.max(from, storedSize); i < next; i++) {
                        stored[i] = (byte) random.nextInt();
                    }
                }
            }
            storedSize = Math.max(storedSize, end);
        }
    }

    /** A change of the names that is not synced: a file gets a name, or a name is removed. */
    private record Renaming(String gone, String made, Inode file) {}

    private final String name;
    private final Fuse fuse;
    private final Trace trace;
    private TreeMap<String, Inode> names = new TreeMap<>();
    private TreeMap<String, Inode> synced = new TreeMap<>();
    private final List<Renaming> pending = new ArrayList<>();
    private int failIn;
    private int forces;

    SimulatedDisk(String name, Fuse fuse, Trace trace) {
        this.name = name;
        this.fuse = fuse;
        this.trace = trace;
    }

    /** Makes the n-th change from now fail, as on a disk that is full or broken. */
    void failIn(int changes) {
        failIn = changes;
    }

    int forces() {
        return forces;
    }

    /** Simulates a power failure: random numbers decide what is left of the data that was not forced. */
    void losePower(SplittableRandom random) {
        int kept = random.nextInt(pending.size() + 1);
        TreeMap<String, Inode> left = synced;
        for (Renaming change : pending.subList(0, kept)) {
            left.remove(change.gone());
            if (!change.made().isEmpty()) {
                left.put(change.made(), change.file());
            }
        }
        pending.clear();
        left.values().forEach(file -> file.losePower(random));
        names = left;
        synced = new TreeMap<>(left);
        failIn = 0;
    }

    /** Runs before each change: the process may end here, or the disk may refuse. */
    private void change(int what, String file) throws DiskError {
        fuse.burn();
        trace.add(what);
        trace.add(file);
        if (failIn > 0 && --failIn == 0) {
            throw new DiskError(name + "/" + file + ": input/output error");
        }
    }

    private Inode find(String file) throws NoSuchFileException {
        Inode found = names.get(file);
        if (found == null) {
            throw new NoSuchFileException(name + "/" + file);
        }
        return found;
    }

    @Override
    public List<String> list() {
        return new ArrayList<>(names.keySet());
    }

    @Override
    public boolean exists(String file) {
        return names.containsKey(file);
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
        Inode found = find(file);
        return Arrays.copyOf(found.cached, found.size);
    }

    @Override
    public void read(String file, long position, ByteBuffer into) throws IOException {
        Inode found = find(file);
        int count = (int) Math.min(into.remaining(), found.size - position);
        if (count > 0) {
            into.put(found.cached, (int) position, count);
        }
    }

    @Override
    public File create(String file) throws IOException {
        change(1, file);
        if (names.containsKey(file)) {
            throw new FileAlreadyExistsException(name + "/" + file);
        }
        Inode made = new Inode();
        names.put(file, made);
        pending.add(new Renaming("", file, made));
        return new OpenFile(file, made, 0);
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
                change(2, file);
            } catch (DiskError full) {
                inode.write(position, bytes, count / 2);
                throw full;
            }
            inode.write(position, bytes, count);
        }

        @Override
        public void force(boolean metadata) throws IOException {
            try {
                change(4, file);
            } catch (DiskError lost) {
                inode.forget();
                throw lost;
            }
            forces++;
            inode.force();
        }

        @Override
        public void close() {
            // nothing is held
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        change(5, to);
        Inode moved = find(from);
        names.remove(from);
        names.put(to, moved);
        pending.add(new Renaming(from, to, moved));
    }

    @Override
    public void delete(String file) throws IOException {
        change(6, file);
        Inode gone = find(file);
        names.remove(file);
        pending.add(new Renaming(file, "", gone));
    }

    @Override
    public void sync() throws IOException {
        change(7, "");
        if (!pending.isEmpty()) {
            pending.clear();
            synced = new TreeMap<>(names);
        }
    }

    @Override
    public void close() {
        // nothing is held
    }

    @Override
    public String toString() {
        return name;
    }
}

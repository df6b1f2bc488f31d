package io.wgfabric.raft.wal;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.wgfabric.core.storage.DirectoryLock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** A {@link RaftFileSystem} backed by a file system directory, which is locked exclusively while open. */
final class LocalRaftFileSystem implements RaftFileSystem {
    private final Path directory;
    private final DirectoryLock lock;

    private LocalRaftFileSystem(Path directory, DirectoryLock lock) {
        this.directory = directory;
        this.lock = lock;
    }

    static LocalRaftFileSystem open(Path directory) throws IOException {
        Files.createDirectories(directory);
        DirectoryLock lock = DirectoryLock.tryAcquire(directory)
                .orElseThrow(() -> new IOException(
                        directory + " is already in use; give each Raft member its own data directory"));
        return new LocalRaftFileSystem(directory, lock);
    }

    @Override
    public List<String> list() throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            files.forEach(file -> names.add(String.valueOf(file.getFileName())));
        }
        names.sort(null);
        return names;
    }

    @Override
    public boolean exists(String name) {
        return Files.exists(directory.resolve(name));
    }

    @Override
    public long size(String name) throws IOException {
        return Files.size(directory.resolve(name));
    }

    @Override
    public long freeBytes() throws IOException {
        // Files.getFileStore fails in a chroot whose root is not a mount point. File reports every error as 0 bytes.
        if (directory.toFile().getTotalSpace() == 0) {
            throw new IOException("cannot read the free disk space of " + directory);
        }
        return directory.toFile().getUsableSpace();
    }

    @Override
    public byte[] read(String name) throws IOException {
        return Files.readAllBytes(directory.resolve(name));
    }

    @Override
    public void read(String name, long position, ByteBuffer buffer) throws IOException {
        try (FileChannel channel = FileChannel.open(directory.resolve(name), StandardOpenOption.READ)) {
            long offset = position;
            int count = 0;
            while (buffer.hasRemaining() && count >= 0) {
                count = channel.read(buffer, offset);
                offset += count;
            }
        }
    }

    @Override
    public File create(String name) throws IOException {
        return new ChannelFile(
                FileChannel.open(directory.resolve(name), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
    }

    @Override
    public File open(String name, long position) throws IOException {
        return new ChannelFile(FileChannel.open(directory.resolve(name), StandardOpenOption.WRITE)
                .position(position));
    }

    private record ChannelFile(FileChannel channel) implements File {
        @Override
        public void write(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        }

        @Override
        public void writeTrailer(ByteBuffer bytes) throws IOException {
            long offset = channel.position();
            while (bytes.hasRemaining()) {
                offset += channel.write(bytes, offset);
            }
        }

        @Override
        public void force(boolean metadata) throws IOException {
            channel.force(metadata);
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(directory.resolve(from), directory.resolve(to), ATOMIC_MOVE, REPLACE_EXISTING);
    }

    @Override
    public void delete(String name) throws IOException {
        Files.delete(directory.resolve(name));
    }

    @Override
    public void sync() throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }

    @Override
    public String toString() {
        return directory.toString();
    }
}

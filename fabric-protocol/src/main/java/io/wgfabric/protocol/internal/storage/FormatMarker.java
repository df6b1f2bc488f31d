package io.wgfabric.protocol.internal.storage;

import io.wgfabric.protocol.internal.StorageFormat;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import tools.jackson.core.JacksonException;

/**
 * The files that state the {@link StorageFormat} of a data directory. Those of a manager's node also cover the manager's
 * other files and its Raft log.
 */
public final class FormatMarker {
    /** The content of {@code format.json}. It can get no other field, which 0.2.0 would report as corruption. */
    private record Format(int version) {}

    private final NodeDataDirectory directory;

    public FormatMarker(NodeDataDirectory directory) {
        this.directory = directory;
    }

    /** Returns the number of the directory's format. Throws if this build cannot read that format. */
    public int requireReadable() throws IOException {
        if (!directory.exists(NodeDataFileName.FORMAT)) {
            throw new IOException(directory.resolve(NodeDataFileName.FORMAT)
                    + " is missing; if the data directory was copied, copy all of it");
        }
        int format = read(NodeDataFileName.FORMAT, Format.class)
                .orElseThrow(() -> new IOException(directory.resolve(NodeDataFileName.FORMAT)
                        + " names no known format; use the version that wrote it, or put a copy of that file back"))
                .version();
        String release = read(NodeDataFileName.RELEASE, StorageFormat.class)
                .filter(stored -> stored.format() == format)
                .map(StorageFormat::release)
                .orElse(null);
        Optional<String> problem = new StorageFormat(format, release).findIncompatibility();
        if (problem.isPresent()) {
            throw new IOException(directory.path() + " " + problem.get());
        }
        return format;
    }

    /** Marks the directory with the current format. Earlier releases refuse it from then on. */
    public void markCurrent() throws IOException {
        directory.write(NodeDataFileName.RELEASE, StorageFormat.CURRENT);
        directory.write(NodeDataFileName.FORMAT, new Format(StorageFormat.CURRENT.format()));
    }

    private <T> Optional<T> read(NodeDataFileName file, Class<T> type) throws IOException {
        try {
            return Optional.of(Json.readTolerant(directory.readBytes(file), type));
        } catch (NoSuchFileException | JacksonException e) {
            return Optional.empty();
        }
    }
}

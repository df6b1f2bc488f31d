package io.wgfabric.cli.support;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A file that a command reads. The path {@code -} means standard input, which can be read only once. */
public record InputFile(Path path) {
    public boolean isStandardInput() {
        return path.toString().equals("-");
    }

    /** Opens the file, or throws an exception whose message names it. */
    public InputStream open() throws IOException {
        if (isStandardInput()) {
            return System.in;
        }
        if (Files.isDirectory(path)) {
            throw new IOException(path + " is a directory; specify a file");
        }
        try {
            return Files.newInputStream(path);
        } catch (NoSuchFileException e) {
            throw new IOException("file not found: " + path, e);
        } catch (AccessDeniedException e) {
            throw new IOException("cannot read " + path + ": permission denied; run as its owner", e);
        }
    }

    /** Returns the contents, or throws if they exceed {@code maxBytes}. The limit also applies to pipes. */
    public byte[] read(int maxBytes) throws IOException {
        try (InputStream in = open()) {
            byte[] bytes = in.readNBytes(maxBytes + 1);
            if (bytes.length > maxBytes) {
                throw new IOException(this + " is larger than " + (maxBytes >> 10) + " KiB");
            }
            return bytes;
        }
    }

    /** Returns the name of the file for messages. */
    @Override
    public String toString() {
        return isStandardInput() ? "standard input" : path.toString();
    }
}

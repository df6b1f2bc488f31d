package io.wgfabric.scale.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads the files of a source tree. It does not use Git, so that the tests also run in a source archive. */
final class RepositoryFiles {
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private RepositoryFiles() {}

    /** Returns the files below a directory in sorted order, without build output and the state of tools. */
    static List<Path> list(Path directory) {
        try (Stream<Path> children = Files.list(directory)) {
            return children.sorted()
                    .flatMap(child -> !Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS)
                            ? Stream.of(child).filter(Files::isRegularFile)
                            : isSourceDirectory(name(child)) ? list(child).stream() : Stream.empty())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isSourceDirectory(String name) {
        return name.startsWith(".") ? name.equals(".ci") || name.equals(".github") : !name.equals("target");
    }

    static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    /** Returns the text of a file. Bytes that are not UTF-8 are replaced, so binary files can be searched too. */
    static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

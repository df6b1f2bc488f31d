package io.wgfabric.javalin.cli;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.OperatorFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps the operator's files of several clusters by name, and the name of the one that is used by default. Only their
 * owner can enter the folders and read the files.
 */
final class Contexts {
    private static final String NAME = "[a-z0-9][a-z0-9._-]{0,63}";
    private static final String ENDING = ".json";
    private static final int MOST = 1_000;

    private final Path files;
    private final Path current;

    /** @param home a folder, which may not exist yet */
    Contexts(Path home) {
        files = home.resolve("contexts");
        current = home.resolve("current-context");
    }

    /**
     * Returns the contexts of the current user, from the folder {@code FABRIC_HOME} or else {@code ~/.config/fabric}.
     */
    static Contexts ofUser() {
        String named = System.getProperty("fabric.home", System.getenv("FABRIC_HOME"));
        return new Contexts(
                named == null || named.isEmpty()
                        ? Path.of(System.getProperty("user.home", "/"), ".config", "fabric")
                        : Path.of(named));
    }

    /** A context's name and file. */
    record Entry(String name, Path file, boolean isCurrent) {}

    List<Entry> list() throws IOException {
        if (!Files.isDirectory(files)) {
            return List.of();
        }
        String used = current().orElse("");
        try (Stream<Path> found = Files.list(files)) {
            return found.map(path -> String.valueOf(path.getFileName()))
                    .filter(name -> name.endsWith(ENDING))
                    .map(name -> name.substring(0, name.length() - ENDING.length()))
                    .filter(name -> name.matches(NAME))
                    .sorted()
                    .limit(MOST)
                    .map(name -> new Entry(name, path(name), name.equals(used)))
                    .toList();
        }
    }

    /** Returns the name of the context that is used by default. */
    Optional<String> current() throws IOException {
        try {
            return Optional.of(Files.readString(current, StandardCharsets.UTF_8).strip());
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the file of the context that is used by default.
     *
     * @throws IOException if it is gone
     */
    Optional<Path> currentFile() throws IOException {
        Optional<String> name = current();
        return name.isEmpty() ? Optional.empty() : Optional.of(require(name.get()));
    }

    /**
     * Returns the file that a word on the command line means: the file with that path if it exists, else the context of
     * that name.
     */
    Path named(String word) {
        Path file = Path.of(word);
        boolean known = !Files.exists(file) && word.matches(NAME) && Files.exists(path(word));
        return known ? path(word) : file;
    }

    /**
     * Keeps a copy of an operator's file; the first is used from then on.
     *
     * @throws IOException if the file is not an operator's file, or the name is taken
     */
    void add(String name, Path file) throws IOException {
        Path kept = path(requireName(name));
        if (Files.exists(kept)) {
            throw new IOException("there is a context " + name + " already; 'fabric context remove " + name
                    + "' it, or choose another name");
        }
        OperatorFile operator = OperatorFile.read(file);
        AtomicFiles.createDirectory(files);
        AtomicFiles.write(kept, Json.mapper().writeValueAsBytes(operator));
        if (current().isEmpty()) {
            use(name);
        }
    }

    /**
     * Returns the file for a person's sign-in, which may take the place of an earlier one.
     *
     * @throws IOException if an operator's credential has this name
     */
    Path placeOfPerson(String name) throws IOException {
        Path kept = path(requireName(name));
        if (Files.exists(kept) && OperatorFile.read(kept).signIn() == null) {
            throw new IOException("context " + name + " has an operator's credential; choose another name with --as");
        }
        AtomicFiles.createDirectory(files);
        return kept;
    }

    void use(String name) throws IOException {
        var unused = require(name);
        AtomicFiles.write(current, (name + "\n").getBytes(StandardCharsets.UTF_8));
    }

    void remove(String name) throws IOException {
        Path file = require(name);
        if (current().filter(name::equals).isPresent()) {
            Files.delete(current);
        }
        Files.delete(file);
    }

    Path require(String name) throws IOException {
        Path file = path(requireName(name));
        if (!Files.exists(file)) {
            throw new IOException("there is no context " + name + "; 'fabric context list' shows which there are");
        }
        return file;
    }

    private Path path(String name) {
        return files.resolve(name + ENDING);
    }

    private static String requireName(String name) {
        if (!name.matches(NAME)) {
            throw new IllegalArgumentException(
                    "a context's name is 1 to 64 characters of a-z 0-9 . _ -, a letter or digit first");
        }
        return name;
    }
}

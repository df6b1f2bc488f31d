package io.wgfabric.cli.support;

import io.wgfabric.core.codec.Json;
import io.wgfabric.core.storage.AtomicFiles;
import io.wgfabric.manager.storage.OperatorCredentialFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stores the CLI's contexts (named operator credential files) and which one is selected. The files and directories are
 * accessible only to their owner.
 */
public final class CliContextStore {
    private static final String NAME_PATTERN = "[a-z0-9][a-z0-9._-]{0,63}";
    private static final String EXTENSION = ".json";
    private static final int MAX_CONTEXTS = 1_000;

    private final Path directory;
    private final Path currentNameFile;

    CliContextStore(Path home) {
        directory = home.resolve("contexts");
        currentNameFile = home.resolve("current-context");
    }

    /** Returns the current user's store, in {@code FABRIC_HOME} or else {@code ~/.config/fabric}. */
    public static CliContextStore forCurrentUser() {
        String configured = System.getProperty("fabric.home", System.getenv("FABRIC_HOME"));
        return new CliContextStore(
                configured == null || configured.isEmpty()
                        ? Path.of(System.getProperty("user.home", "/"), ".config", "fabric")
                        : Path.of(configured));
    }

    public record Entry(String name, Path file, boolean isCurrent) {}

    public List<Entry> list() throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        String currentName = current().orElse("");
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.map(path -> String.valueOf(path.getFileName()))
                    .filter(name -> name.endsWith(EXTENSION))
                    .map(name -> name.substring(0, name.length() - EXTENSION.length()))
                    .filter(name -> name.matches(NAME_PATTERN))
                    .sorted()
                    .limit(MAX_CONTEXTS)
                    .map(name -> new Entry(name, path(name), name.equals(currentName)))
                    .toList();
        }
    }

    public Optional<String> current() throws IOException {
        try {
            return Optional.of(
                    Files.readString(currentNameFile, StandardCharsets.UTF_8).strip());
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    Optional<Path> currentFile() throws IOException {
        Optional<String> name = current();
        return name.isEmpty() ? Optional.empty() : Optional.of(require(name.get()));
    }

    /** Resolves a {@code --context} argument: an existing file takes precedence over a context of that name. */
    Path resolve(String pathOrName) {
        Path file = Path.of(pathOrName);
        boolean isContext = !Files.exists(file) && pathOrName.matches(NAME_PATTERN) && Files.exists(path(pathOrName));
        return isContext ? path(pathOrName) : file;
    }

    /** Saves a copy of an operator credential file under a new name, and selects it if no context is selected. */
    public void add(String name, Path file) throws IOException {
        Path target = path(validateName(name));
        if (Files.exists(target)) {
            throw new IOException("context " + name + " already exists; run 'fabric context remove " + name
                    + "' or choose another name");
        }
        OperatorCredentialFile operator = OperatorCredentialFile.read(file);
        AtomicFiles.createDirectory(directory);
        AtomicFiles.write(target, Json.mapper().writeValueAsBytes(operator));
        if (current().isEmpty()) {
            use(name);
        }
    }

    /** Returns the file for a user's OpenID Connect sign-in. Fails if the context holds an operator credential. */
    public Path userCredentialFile(String name) throws IOException {
        Path target = path(validateName(name));
        if (Files.exists(target) && OperatorCredentialFile.read(target).signIn() == null) {
            throw new IOException("context " + name + " holds an operator credential; choose another name with --as");
        }
        AtomicFiles.createDirectory(directory);
        return target;
    }

    public void use(String name) throws IOException {
        var unused = require(name);
        AtomicFiles.write(currentNameFile, (name + "\n").getBytes(StandardCharsets.UTF_8));
    }

    public void remove(String name) throws IOException {
        Path file = require(name);
        if (current().filter(name::equals).isPresent()) {
            Files.delete(currentNameFile);
        }
        Files.delete(file);
    }

    public Path require(String name) throws IOException {
        Path file = path(validateName(name));
        if (!Files.exists(file)) {
            throw new IOException("context " + name + " not found; see 'fabric context list'");
        }
        return file;
    }

    private Path path(String name) {
        return directory.resolve(name + EXTENSION);
    }

    private static String validateName(String name) {
        if (!name.matches(NAME_PATTERN)) {
            throw new IllegalArgumentException(
                    "context name must be 1 to 64 characters from a-z 0-9 . _ - and start with a letter or digit");
        }
        return name;
    }
}

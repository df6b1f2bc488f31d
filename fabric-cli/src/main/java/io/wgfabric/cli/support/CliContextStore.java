package io.wgfabric.cli.support;

import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.storage.AtomicFiles;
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
    private static final int MAX_CREDENTIAL_BYTES = 1 << 20;
    private static final String NAME_PATTERN = "[a-z0-9][a-z0-9._-]{0,63}";
    private static final String EXTENSION = ".json";
    private static final int MAX_CONTEXTS = 1_000;

    private final Path directory;
    private final Path currentNameFile;

    CliContextStore(Path home) {
        directory = home.resolve("contexts");
        currentNameFile = home.resolve("current-context");
    }

    /**
     * Returns the current user's store of CLI credentials. It is in {@code FABRIC_HOME}, by default {@code
     * ~/.config/fabric}.
     */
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

    /**
     * Returns the credential file for a {@code --context} argument. The argument is tried as a path first, then as the
     * name of a saved credential.
     */
    Path resolve(String pathOrName) {
        Path file = Path.of(pathOrName);
        boolean isContext = !Files.exists(file) && pathOrName.matches(NAME_PATTERN) && Files.exists(path(pathOrName));
        return isContext ? path(pathOrName) : file;
    }

    /**
     * Saves a copy of a credential file under a name. This CLI context becomes the default if there is no default yet.
     *
     * @param managers the addresses to use instead of those in the file, as {@code HOST:PORT}; empty to keep those
     */
    public void add(String name, InputFile file, List<String> managers) throws IOException {
        Path target = path(validateName(name));
        if (Files.exists(target)) {
            throw new IOException("context " + name
                    + " already exists; choose another name or run 'fabric context remove " + name + "'");
        }
        OperatorCredentialFile operator = file.isStandardInput()
                ? OperatorCredentialFile.parse(file.read(MAX_CREDENTIAL_BYTES), file.toString())
                : OperatorCredentialFile.read(file.path());
        AtomicFiles.createDirectory(directory);
        AtomicFiles.write(
                target,
                Json.mapper().writeValueAsBytes(managers.isEmpty() ? operator : operator.withManagers(managers)));
        if (current().isEmpty()) {
            use(name);
        }
    }

    /**
     * Returns the path of the file that stores a user's OpenID Connect credentials. Fails if the context holds an
     * operator credential.
     */
    public Path userCredentialFile(String name) throws IOException {
        Path target = path(validateName(name));
        if (Files.exists(target) && !OperatorCredentialFile.read(target).holdsSession()) {
            throw new IOException("signing in would overwrite the operator credential saved as '" + name
                    + "'; choose another name with --as");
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
            throw new IOException("saved credential (context) " + name + " not found; see 'fabric context list'");
        }
        return file;
    }

    private Path path(String name) {
        return directory.resolve(name + EXTENSION);
    }

    private static String validateName(String name) {
        if (!name.matches(NAME_PATTERN)) {
            throw new IllegalArgumentException(
                    "the name of a context (saved credential) must be 1 to 64 characters from"
                            + " a-z 0-9 . _ - and start with a letter or digit");
        }
        return name;
    }
}

package io.wgfabric.peer.internal.netstack;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds the helper for this platform. */
final class HelperExecutable {
    static final String VARIABLE = "FABRIC_NETSTACK_HELPER";
    static final String NAME = "fabric-netstack";

    private HelperExecutable() {}

    /** Returns the configured executable, or else extracts the one on the class path into a directory. */
    static Path locate(@Nullable Path configured, Path directory) throws IOException {
        String variable = System.getenv().getOrDefault(VARIABLE, "");
        Path file = configured == null && !variable.isBlank() ? Path.of(variable) : configured;
        if (file == null) {
            return extract(platform(System.getProperty("os.name"), System.getProperty("os.arch")), directory);
        }
        if (!Files.isRegularFile(file)) {
            throw new IOException("the network helper " + file + " does not exist; correct "
                    + (configured == null ? VARIABLE : "its path"));
        }
        if (!Files.isExecutable(file)) {
            throw new IOException("the network helper " + file
                    + " is not executable; run 'chmod +x' on it, or move it off a noexec file system");
        }
        return file.toAbsolutePath();
    }

    static Path extract(String platform, Path directory) throws IOException {
        String name = platform.startsWith("windows") ? NAME + ".exe" : NAME;
        Path file = directory.resolve(name);
        try (InputStream in = HelperExecutable.class
                .getClassLoader()
                .getResourceAsStream("META-INF/native/" + platform + "/" + name)) {
            if (in == null) {
                throw new IOException("the network helper for " + platform
                        + " is missing; add the dependency io.wgfabric:" + NAME + " with the classifier " + platform
                        + ", or build from source with Go and -Pall-platforms");
            }
            Files.copy(in, file);
        }
        if (!file.toFile().setExecutable(true) || !Files.isExecutable(file)) {
            throw new IOException("cannot execute the network helper in " + directory.getParent()
                    + "; mount it without noexec, or set " + VARIABLE
                    + " to an installed copy");
        }
        return file;
    }

    /** Returns Go's name for a platform, such as {@code linux-amd64}. */
    static String platform(String osName, String osArch) throws IOException {
        String os =
                Map.of("Linux", "linux", "Mac", "darwin", "Windows", "windows").get(osName.split(" ", 2)[0]);
        String arch =
                Map.of("amd64", "amd64", "x86_64", "amd64", "aarch64", "arm64").get(osArch);
        if (os == null || arch == null) {
            throw new IOException(
                    "there is no network helper for " + osName + " on " + osArch + "; build it and set " + VARIABLE);
        }
        return os + "-" + arch;
    }
}

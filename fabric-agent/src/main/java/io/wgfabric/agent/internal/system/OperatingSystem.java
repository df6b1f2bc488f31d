package io.wgfabric.agent.internal.system;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/** Describes the host's operating system for node lists and approval pages. */
public final class OperatingSystem {
    private static final int MAX_LENGTH = 64;

    /** The name and version in 1 to 64 printable ASCII characters, such as {@code Ubuntu 24.04}. */
    public static final String NAME = describe(Path.of("/etc/os-release"), System.getProperty("os.name"));

    private OperatingSystem() {}

    static String describe(Path osRelease, String fallback) {
        var fields = new Properties();
        try (InputStream in = Files.newInputStream(osRelease)) {
            fields.load(in);
        } catch (IOException | IllegalArgumentException e) {
            return fallback;
        }
        String name = (fields.getProperty("NAME", fallback) + " " + fields.getProperty("VERSION_ID", ""))
                .replaceAll("[\"']|[^ -~]", "")
                .strip();
        return name.isEmpty() ? fallback : name.substring(0, Math.min(name.length(), MAX_LENGTH));
    }
}

package io.wgfabric.agent.internal.system;

import io.wgfabric.api.common.NodeName;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** Derives a node name from the hostname. */
public final class DefaultNodeName {
    /** The source of the hostname on Linux. Java's own lookup needs name resolution, which may fail on a new host. */
    private static final Path HOSTNAME_FILE = Path.of("/proc/sys/kernel/hostname");

    private DefaultNodeName() {}

    /** Returns the first label of the hostname in lowercase, with each invalid character replaced by a dash. */
    public static String toNodeName(String fallback) {
        return toNodeName(HOSTNAME_FILE, fallback);
    }

    static String toNodeName(Path hostnameFile, String fallback) {
        try {
            String name = Files.exists(hostnameFile)
                    ? Files.readString(hostnameFile)
                    : InetAddress.getLocalHost().getHostName();
            String label = name.strip().split("\\.", -1)[0];
            // A container's random hostname can consist of digits only, which is a reserved name.
            label = label.matches("[0-9]+") ? fallback + "-" + label : label;
            return new NodeName(label.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9-]", "-")).text();
        } catch (IOException | IllegalArgumentException e) {
            return fallback;
        }
    }
}

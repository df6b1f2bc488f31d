package io.wgfabric.agent.internal.system;

import io.wgfabric.api.common.NodeName;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.Locale;
import java.util.Map;

/** Derives a node name from the hostname, or from what a user calls a device. */
public final class DefaultNodeName {
    /** The source of the hostname on Linux. Java's own lookup needs name resolution, which may fail on a new host. */
    private static final Path HOSTNAME_FILE = Path.of("/proc/sys/kernel/hostname");

    private static final int MAX_LABEL_LENGTH = 63;

    private DefaultNodeName() {}

    /** Converts any text as {@code enroll.js} in the web UI does: "Bob's Laptop" becomes {@code bobs-laptop}. */
    public static String fromDisplayName(String text) {
        String label = Normalizer.normalize(text, Normalizer.Form.NFKD).toLowerCase(Locale.ROOT);
        // Unicode does not decompose these letters.
        Map<String, String> transliterations =
                Map.of("ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i");
        for (Map.Entry<String, String> letter : transliterations.entrySet()) {
            label = label.replace(letter.getKey(), letter.getValue());
        }
        label = label.replaceAll("[\\p{M}'’‘`]", "")
                .replaceAll("[^a-z0-9]+", "-")
                .replaceAll("^-|-$", "");
        // Resolvers read a number as an IPv4 address.
        label = label.matches("[0-9]*") ? "device-" + label : label;
        return label.substring(0, Math.min(label.length(), MAX_LABEL_LENGTH)).replaceAll("-$", "");
    }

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

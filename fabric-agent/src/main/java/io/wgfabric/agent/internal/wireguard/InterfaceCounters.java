package io.wgfabric.agent.internal.wireguard;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.StringTokenizer;

/** The kernel's counters for an interface: packets received, packets sent, and bytes in both directions. */
public record InterfaceCounters(long received, long sent, long bytes) {
    /** The interface counters of this process's network namespace. {@code /sys} may show another namespace. */
    private static final String PROC_NET_DEV = "/proc/self/net/dev";

    /** The number of columns per direction in {@code /proc/net/dev}. They begin with bytes, packets and errors. */
    private static final int COLUMNS = 8;

    /** Returns the counters of an interface, or empty if it does not exist or they cannot be read. */
    public static Optional<InterfaceCounters> read(String name) {
        try (InputStream in = new FileInputStream(PROC_NET_DEV)) {
            return parse(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1), name);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    static Optional<InterfaceCounters> parse(String text, String name) {
        // Names are right-aligned, so a long name starts at the beginning of its line.
        int offset = Math.max(text.indexOf(' ' + name + ':'), text.indexOf('\n' + name + ':'));
        if (offset < 0) {
            return Optional.empty();
        }
        StringTokenizer tokens = new StringTokenizer(text.substring(offset + name.length() + 2));
        long[] numbers = new long[COLUMNS + 3];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = Long.parseLong(tokens.nextToken());
        }
        // Kernel WireGuard counts a packet for which it has no peer only as an error.
        long sent = numbers[COLUMNS + 1] + numbers[COLUMNS + 2];
        return Optional.of(new InterfaceCounters(numbers[1], sent, numbers[0] + numbers[COLUMNS]));
    }
}

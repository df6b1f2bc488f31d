package io.wgfabric.agent.wireguard;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.StringTokenizer;

/**
 * The kernel's counters of an interface, since it was made. They cost the same for any number of peers.
 *
 * @param received the number of packets that came in
 * @param sent the number of packets that went out
 * @param bytes the bytes of both directions
 */
public record Packets(long received, long sent, long bytes) {
    /** This file is of the process's own network namespace, which those in {@code /sys} need not be. */
    private static final String TABLE = "/proc/self/net/dev";

    /** The number of columns for each direction; the first two are bytes and packets (proc_pid_net(5)). */
    private static final int COLUMNS = 8;

    /** Returns the counters of an interface; empty if there is no such one, or the system does not tell. */
    static Optional<Packets> of(String name) {
        try (InputStream table = new FileInputStream(TABLE)) {
            return parse(new String(table.readAllBytes(), StandardCharsets.ISO_8859_1), name);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    static Optional<Packets> parse(String table, String name) {
        // Names are aligned to the right, and a long one begins its line.
        int at = Math.max(table.indexOf(' ' + name + ':'), table.indexOf('\n' + name + ':'));
        if (at < 0) {
            return Optional.empty();
        }
        StringTokenizer words = new StringTokenizer(table.substring(at + name.length() + 2));
        long[] numbers = new long[COLUMNS + 2];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = Long.parseLong(words.nextToken());
        }
        return Optional.of(new Packets(numbers[1], numbers[COLUMNS + 1], numbers[0] + numbers[COLUMNS]));
    }
}

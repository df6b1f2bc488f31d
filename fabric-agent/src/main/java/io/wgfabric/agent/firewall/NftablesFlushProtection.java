package io.wgfabric.agent.firewall;

import io.wgfabric.agent.system.NetworkConfigException;
import io.wgfabric.agent.system.ProcessRunner;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the agent's nftables rules active when another program flushes the ruleset. It holds process-owned copies of
 * the tables, which survive a flush. A copy (flag {@code owner}, Linux 5.12) keeps the rules active until the original
 * table is restored. The copies disappear when this process exits; the originals remain. Older kernels and nft versions
 * get no copies. Not thread-safe.
 */
final class NftablesFlushProtection {
    private static final Logger LOGGER = System.getLogger(NftablesFlushProtection.class.getName());
    private static final String COPY_SUFFIX = "_held";
    private static final Pattern PRIORITY = Pattern.compile(" priority (-?\\d+)");

    /** The amount of obsolete rules at which the nft process is replaced. It keeps all input in its command history. */
    private static final int MAX_OBSOLETE_BYTES = 2 << 20;

    /** Without a home directory, nft neither loads that history nor saves it to {@code ~/.nft.history}. */
    private static final String COMMAND = "HOME=/dev/null exec nft -i >/dev/null 2>&1";

    private final ProcessRunner runner;
    private final Map<String, String> copies = new HashMap<>();
    private @Nullable Process nft;
    private long obsoleteBytes;

    NftablesFlushProtection(ProcessRunner runner) {
        this.runner = runner;
    }

    /** Returns the name of the table that the given one is a copy of, or its own name if it is not a copy. */
    static String originalOf(String table) {
        return table.endsWith(COPY_SUFFIX) ? table.substring(0, table.length() - COPY_SUFFIX.length()) : table;
    }

    void protect(String table, String rules) {
        if (nft != null && !nft.isAlive()) {
            stop();
        }
        if (!rules.equals(copies.get(table))) {
            obsoleteBytes +=
                    Objects.requireNonNullElse(copies.remove(table), "").length();
            if (nft != null && obsoleteBytes > MAX_OBSOLETE_BYTES) {
                restart(nft);
            }
            // Delete the old copy in its own transaction. If nft rejects the new rules, the old copy must not keep
            // dropping traffic that they allow.
            String copy = "table inet " + table + COPY_SUFFIX;
            send("delete " + copy);
            send(copy + " { flags owner; " + afterOriginal(rules).replace("\n", "; ") + "}");
            copies.put(table, rules);
        }
    }

    private void restart(Process process) {
        Map<String, String> current = Map.copyOf(copies);
        stop();
        // The names of the copies are taken until their owner has exited.
        process.onExit()
                .completeOnTimeout(process, ProcessRunner.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        current.forEach(this::protect);
    }

    /** Moves the chains behind those of the original table, so that only the original counts dropped packets. */
    private static String afterOriginal(String rules) {
        return PRIORITY.matcher(rules).replaceAll(match -> " priority " + (Integer.parseInt(match.group(1)) + 1));
    }

    void delete(String table) {
        if (copies.remove(table) != null) {
            send("delete table inet " + table + COPY_SUFFIX);
        }
        if (copies.isEmpty()) {
            stop();
        }
    }

    /** Sends one line, which is one transaction, to the nft process. */
    private void send(String line) {
        try {
            Process process = nft;
            if (process == null) {
                process = runner.start(List.of("sh", "-c", COMMAND));
                nft = process;
            }
            OutputStream stdin = process.getOutputStream();
            stdin.write((line + "\n").getBytes(StandardCharsets.US_ASCII));
            stdin.flush();
        } catch (IOException | NetworkConfigException e) {
            String message = "Cannot protect the firewall rules against ''nft flush ruleset'' by other programs: {0}";
            LOGGER.log(Level.DEBUG, message, e.getMessage());
            stop();
        }
    }

    /** Stops the nft process. The kernel then deletes the nftables tables that the process owns. */
    void stop() {
        copies.clear();
        obsoleteBytes = 0;
        if (nft != null) {
            nft.destroy();
            nft = null;
        }
    }
}

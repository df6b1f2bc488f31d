package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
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
    private static final String COPY_SUFFIX = HostResources.TABLE_COPY_SUFFIX;
    private static final String FLAGS = "flags owner;";
    private static final Pattern PRIORITY = Pattern.compile(" priority (-?\\d+)");

    /** The amount of obsolete rules at which the nft process is replaced. It keeps all input in its command history. */
    private static final int MAX_OBSOLETE_BYTES = 2 << 20;

    /**
     * Without a home directory, nft neither loads that history nor saves it to {@code ~/.nft.history}. With a fixed threshold,
     * glibc returns the memory of nft's cache to the system; see mallopt(3).
     */
    private static final String COMMAND = "HOME=/dev/null MALLOC_MMAP_THRESHOLD_=131072 exec nft -i >/dev/null 2>&1";

    /** A command without effect that needs no cache. Otherwise, nft keeps 512 KiB for every table of the host. */
    private static final String RELEASE_CACHE = "describe tcp dport\n";

    /** How long nft may take to apply commands. A copy is not verified meanwhile. */
    private static final Duration APPLY_TIME = Duration.ofSeconds(2);

    private final ProcessRunner runner;
    private final Map<String, NftablesRuleset> copies = new HashMap<>();
    private @Nullable Process nft;
    private long obsoleteBytes;
    private long sentAtNanos;

    NftablesFlushProtection(ProcessRunner runner) {
        this.runner = runner;
    }

    /** Returns the name of the table that the given one is a copy of, or its own name if it is not a copy. */
    static String originalOf(String table) {
        return table.endsWith(COPY_SUFFIX) ? table.substring(0, table.length() - COPY_SUFFIX.length()) : table;
    }

    /** Replaces the copy of a table, unless it has these rules. */
    void protect(String table, NftablesRuleset rules) {
        if (nft != null && !nft.isAlive()) {
            stop();
        }
        if (!Objects.equals(rules, copies.get(table))) {
            deleteCopy(table);
            if (nft != null && obsoleteBytes > MAX_OBSOLETE_BYTES) {
                restart(nft);
            }
            send(afterOriginal(rules.create(table + COPY_SUFFIX, FLAGS)));
            copies.put(table, rules);
        }
    }

    /**
     * Checks that the copy of a table exists, because nft does not report failures here. If it does not, the next call
     * of {@link #protect} creates it.
     */
    void verify(String table, BiPredicate<String, NftablesRuleset> hasRules) {
        NftablesRuleset rules = copies.get(table);
        boolean applied = System.nanoTime() - sentAtNanos > APPLY_TIME.toNanos();
        if (rules != null && applied && !hasRules.test(table + COPY_SUFFIX, rules)) {
            deleteCopy(table);
        }
    }

    /**
     * Deletes a copy in its own transaction. If nft rejects the next rules, the old copy must not keep dropping traffic that
     * they allow. Sends nothing if there is no copy, because a failed transaction holds up all others on the host.
     */
    private void deleteCopy(String table) {
        NftablesRuleset previous = copies.remove(table);
        if (previous != null) {
            obsoleteBytes += previous.size();
            send("delete table inet " + table + COPY_SUFFIX);
        }
    }

    /** Repeats on the copy an update that has succeeded on its table, if possible. Follow it with {@link #protect}. */
    void update(String table, NftablesRuleset rules) {
        NftablesRuleset previous = copies.get(table);
        if (previous == null
                || previous.equals(rules)
                || nft == null
                || !nft.isAlive()
                || obsoleteBytes > MAX_OBSOLETE_BYTES) {
            return;
        }
        String copy = table + COPY_SUFFIX;
        rules.update(copy, FLAGS, previous).ifPresent(commands -> {
            obsoleteBytes += commands.length();
            copies.put(table, rules);
            send(afterOriginal(commands));
            // This transaction succeeds only if the update has failed, and removes the outdated copy.
            send("flush chain inet " + copy + " " + previous.revision() + "\ndelete table inet " + copy);
        });
    }

    private void restart(Process process) {
        Map<String, NftablesRuleset> current = Map.copyOf(copies);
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
        deleteCopy(table);
        if (copies.isEmpty()) {
            stop();
        }
    }

    /** Sends commands to the nft process on one line, which makes them one transaction. */
    private void send(String commands) {
        try {
            Process process = nft;
            if (process == null) {
                process = runner.start(List.of("sh", "-c", COMMAND));
                nft = process;
            }
            OutputStream stdin = process.getOutputStream();
            stdin.write((commands.replace('\n', ';') + "\n" + RELEASE_CACHE).getBytes(StandardCharsets.US_ASCII));
            stdin.flush();
            sentAtNanos = System.nanoTime();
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

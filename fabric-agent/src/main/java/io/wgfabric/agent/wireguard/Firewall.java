package io.wgfabric.agent.wireguard;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the fabric's own tables in this host's nftables. Other programs load rules of their own and take these away
 * with all the rest; so the tables are compared with what they shall be, whenever anything has changed. Each table is
 * changed as a whole and at once. Used by one thread, but for {@link #onChange}.
 */
public final class Firewall {
    private static final Logger LOGGER = System.getLogger(Firewall.class.getName());
    private static final String NFT = "nft";

    /** The time after which a table is compared although no change was heard of. */
    private static final long LIMIT_NANOS = Duration.ofSeconds(30).toNanos();

    private final Commands commands;
    private final AtomicLong heard = new AtomicLong();
    private final Monitor monitor;
    private final HeldTables copies;
    private final Map<String, InForce> tables = new HashMap<>();
    /** The tables whose loss has to be noticed at once. */
    private final Set<String> watched = new TreeSet<>();

    private final Set<String> said = new TreeSet<>();
    private volatile Runnable listener = () -> {};

    /**
     * The last known state of a table.
     *
     * @param problem why nft did not take the rules; empty if it did
     * @param heard how many changes of any rules had been heard of before
     */
    private record InForce(String rules, String problem, long heard, long nanos) {}

    public Firewall() {
        this(new Commands(List.of()));
    }

    Firewall(Commands commands) {
        this.commands = commands;
        copies = new HeldTables(commands);
        monitor = new Monitor(commands, "nft monitor", line -> {
            heard.incrementAndGet();
            listener.run();
        });
    }

    static boolean isInstalled() {
        return Commands.locate(NFT) != null;
    }

    /** Sets the listener that is called, on any thread, when somebody has changed rules of this host's firewall. */
    public void onChange(Runnable told) {
        listener = told;
    }

    /** Returns how many changes of any rules were heard of; listens from the first call on. */
    long changes() {
        if (isInstalled() && monitor.running() == null) {
            monitor.start();
        }
        return heard.get();
    }

    /** The rules of a table as nft prints them; empty if there is none. */
    String read(String table) {
        return isInstalled() ? commands.run(NFT, "list", "table", "inet", table).text() : "";
    }

    /**
     * Brings rules into force, or back into force; while this process lives there is no moment without them.
     *
     * @param rules what stands between the braces of the table; at least one rule of it ends with {@code drop}
     * @return why they are not in force; empty if they are
     */
    String keep(String table, String rules) {
        var unused = changes();
        watched.add(table);
        String problem = keepLoosely(table, rules);
        if (problem.isEmpty()) {
            copies.hold(table, rules);
        }
        return problem;
    }

    /**
     * Brings rules into force as {@link #keep} does, if they may be missing for a minute: they need no program
     * that listens.
     */
    String keepLoosely(String table, String rules) {
        if (!isInstalled()) {
            return "nft is missing (package nftables)";
        }
        InForce last = tables.get(table);
        long mark = heard.get();
        long now = System.nanoTime();
        String name = "rules " + Integer.toHexString(rules.hashCode());
        boolean there = false;
        if (last != null && last.rules().equals(rules)) {
            if (last.heard() == mark && now - last.nanos() < LIMIT_NANOS) {
                return last.problem();
            }
            there = read(table).contains(name);
            if (last.problem().isEmpty() && !there) {
                LOGGER.log(Level.WARNING, "somebody took the fabric''s rules out of the firewall; they are back");
            }
        }
        String problem = there ? "" : load(table, rules.replaceFirst(" drop\n", " drop comment \"" + name + "\"\n"));
        tables.put(table, new InForce(rules, problem, mark, now));
        return problem;
    }

    /** Returns why nft does not take the rules; empty if it does. */
    private String load(String table, String rules) {
        String whole = "table inet " + table + "\ndelete table inet " + table + "\ntable inet " + table + " {\n" + rules
                + "}\n";
        Commands.Output output = commands.run(List.of(NFT, "-f", "-"), whole.getBytes(StandardCharsets.US_ASCII));
        String problem = output.ok()
                ? ""
                : "nft does not take the fabric's rules: "
                        + output.error().lines().findFirst().orElse(output.reason());
        if (!output.ok() && said.add(problem)) {
            LOGGER.log(Level.WARNING, problem);
        }
        return problem;
    }

    /** Takes a table away, if it is there. */
    void drop(String table) {
        tables.remove(table);
        copies.drop(table);
        watched.remove(table);
        if (watched.isEmpty()) {
            monitor.stop();
        }
        if (!read(table).isEmpty()) {
            commands.run(NFT, "delete", "table", "inet", table);
        }
    }

    /** Ends the programs that only make {@link #keep} cheap; the rules in force stay. */
    public void release() {
        monitor.stop();
        copies.stop();
    }
}

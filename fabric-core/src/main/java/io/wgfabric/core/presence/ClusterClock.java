package io.wgfabric.core.presence;

import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.log.ReplicatedLog;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * The time that the managers agree on: the latest that the clocks of a majority of the log's voters have reached, as an
 * entry is committed once a majority has it. So no clock that is ahead moves it while a majority is right, and of two
 * that differ the earlier one counts: time that stands still can be mended, what has expired cannot.
 *
 * <p>Each manager tells the others once a second what its clock says, and counts on from what it was told by a clock
 * that nobody sets. Thread-safe.
 */
public final class ClusterClock implements InstantSource {
    /** The pause between two messages in which a manager tells its time. */
    public static final Duration TELL = Duration.ofSeconds(1);

    /**
     * The greatest difference from the others' clocks: one that is farther away is wrong, since no message takes so
     * long.
     */
    public static final Duration NEAR = Duration.ofSeconds(5);

    /** A clock that seems to be at most this far behind what it told before is not: that message took longer. */
    private static final Duration LATE = Duration.ofSeconds(1);

    /**
     * The number of times in a row that a clock must be found wrong before that is logged: a process that was stopped
     * hears old times.
     */
    private static final int SURE = 3;

    private static final byte[] BEGIN = {'{', '"', 'c', 'l'};
    private static final Logger LOGGER = System.getLogger(ClusterClock.class.getName());

    /**
     * The message in which a manager tells its time.
     *
     * @param clock the time of the sender's clock
     * @param asks true if the sender does not know enough clocks yet, and wants to be told at once; null otherwise
     */
    public record Told(Instant clock, @Nullable Boolean asks) {}

    private final InstantSource own;
    private final InstantSource steady;
    private final Supplier<LogStatus> status;
    private final Consumer<byte[]> broadcast;

    /** The times by which the others' clocks are ahead of the steady one. */
    private final Map<String, Duration> others = new ConcurrentHashMap<>();

    /** The time by which the running time is ahead of the steady clock, as far as it is known. */
    private @Nullable Duration running;

    private int wrong;

    /**
     * @param own the clock of this machine
     * @param steady a clock that is never set
     */
    public ClusterClock(InstantSource own, InstantSource steady, ReplicatedLog log) {
        this(own, steady, log::status, log::broadcast);
    }

    /**
     * @param status tells who votes and who is connected
     * @param broadcast sends a datagram to all others
     */
    public ClusterClock(
            InstantSource own, InstantSource steady, Supplier<LogStatus> status, Consumer<byte[]> broadcast) {
        this.own = own;
        this.steady = steady;
        this.status = status;
        this.broadcast = broadcast;
    }

    /**
     * Returns the time of this machine's clock, moved into the range that a majority's clocks leave open. Certificates
     * go by this: of two clocks that differ nobody can say which is wrong, and one that was set back must not have the
     * other manager issue certificates that have expired.
     */
    @Override
    public Instant instant() {
        Instant now = own.instant();
        Clocks clocks = clocks();
        if (!clocks.areEnough()) {
            return now;
        }
        if (now.isBefore(clocks.reached())) {
            return clocks.reached();
        }
        return now.isAfter(clocks.begun()) ? clocks.begun() : now;
    }

    /** Returns the time by which commands are decided; nothing until the clocks of a majority have been heard of. */
    public Optional<Instant> agreed() {
        Clocks clocks = clocks();
        return clocks.areEnough() ? Optional.of(clocks.reached()) : Optional.empty();
    }

    /**
     * Returns how far the clock of this machine is ahead of what the others agree on, less than zero if it is behind;
     * nothing until enough is known. Of two that differ nobody can say which is wrong, so both are told to be.
     */
    public Optional<Duration> ahead() {
        Clocks clocks = clocks();
        if (!clocks.areEnough()) {
            return Optional.empty();
        }
        Instant now = own.instant();
        Duration first = Duration.between(clocks.reached(), now);
        Duration second = Duration.between(clocks.begun(), now);
        return Optional.of(first.abs().compareTo(second.abs()) < 0 ? second : first);
    }

    /**
     * The times of the voters' clocks.
     *
     * @param sorted the earliest first
     */
    private record Clocks(List<Instant> sorted, int majority) {
        boolean areEnough() {
            return sorted.size() >= majority;
        }

        /** Returns the latest time that a majority has reached. */
        Instant reached() {
            return sorted.get(sorted.size() - majority);
        }

        /** Returns the earliest time that a majority has not passed. */
        Instant begun() {
            return sorted.get(majority - 1);
        }
    }

    private Clocks clocks() {
        LogStatus status = this.status.get();
        List<Instant> clocks = new ArrayList<>();
        Instant now = steady.instant();
        for (String voter : status.voters()) {
            Duration ahead = others.get(voter);
            if (voter.equals(status.self())) {
                clocks.add(own.instant());
            } else if (ahead != null) {
                clocks.add(now.plus(ahead));
            }
        }
        clocks.sort(null);
        return new Clocks(clocks, status.voters().size() / 2 + 1);
    }

    /** Tells the others the time of this machine's clock, and logs if that is wrong. */
    public void tell() {
        LogStatus status = this.status.get();
        others.keySet().retainAll(status.voters());
        if (status.connected().size() > 1) {
            broadcast.accept(RecordCodec.write(new Told(own.instant(), clocks().areEnough() ? null : true)));
        }
        Duration ahead = ahead().orElse(Duration.ZERO);
        if (ahead.abs().compareTo(NEAR) <= 0) {
            if (wrong >= SURE) {
                LOGGER.log(Level.INFO, "the clock of this machine agrees with those of the other managers again");
            }
            wrong = 0;
        } else if (++wrong == SURE) {
            LOGGER.log(
                    Level.WARNING,
                    "the clock of this machine is {0} s {1} those of the other managers; set it by NTP",
                    String.valueOf(ahead.abs().toSeconds()),
                    ahead.isNegative() ? "behind" : "ahead of");
        }
    }

    /**
     * Takes a datagram if it is about the time. What cannot be read is dropped: the next one will come.
     *
     * @return whether the datagram is about the time
     */
    public boolean told(String sender, byte[] datagram) {
        for (int i = 0; i < BEGIN.length; i++) {
            if (datagram.length <= i || datagram[i] != BEGIN[i]) {
                return false;
            }
        }
        try {
            Told told = RecordCodec.read(datagram, Told.class);
            Duration fresh = Duration.between(steady.instant(), told.clock());
            others.merge(sender, fresh, ClusterClock::newer);
            if (told.asks() != null) {
                broadcast.accept(RecordCodec.write(new Told(own.instant(), null)));
            }
        } catch (JacksonException | ArithmeticException e) {
            LOGGER.log(Level.DEBUG, "{0} tells no time: {1}", sender, e.getMessage());
        }
        return true;
    }

    private static Duration newer(Duration before, Duration fresh) {
        Duration behind = before.minus(fresh);
        return behind.isNegative() || behind.compareTo(LATE) > 0 ? fresh : before;
    }

    /** Takes over how long the cluster has run, as a command says that was applied. */
    public synchronized void ran(Instant until) {
        Duration ahead = Duration.between(steady.instant(), until);
        if (running == null || running.compareTo(ahead) < 0) {
            running = ahead;
        }
    }

    /**
     * Returns how long the cluster has run by now, in whole milliseconds: what its newest command said and what has
     * passed since. That is never more than did pass, whatever the clocks are set to.
     */
    public synchronized Instant running() {
        Instant now = steady.instant();
        return (running == null ? now : now.plus(running)).truncatedTo(ChronoUnit.MILLIS);
    }
}

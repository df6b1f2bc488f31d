package io.wgfabric.core.internal.presence;

import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.protocol.internal.codec.Json;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * A cluster-wide clock derived from the managers' clocks. Its time is the latest that a majority of voters have
 * reached. A fast clock cannot advance it while a majority is correct. Of two clocks the earlier one wins, because
 * stalled time can be fixed but expiry cannot be undone.
 *
 * <p>Each manager broadcasts its wall-clock time and extrapolates the others' times with a monotonic clock. Thread-safe.
 */
public final class ClusterClock implements InstantSource {
    /** The interval between calls of {@link #tick}. */
    public static final Duration TICK_INTERVAL = Duration.ofSeconds(1);

    /** The number of ticks after which the time is sent although the others can extrapolate it. */
    static final int RESEND_TICKS = 10;

    /** The smallest step of the local wall clock that the other managers learn of at once. */
    private static final Duration MIN_STEP = Duration.ofMillis(100);

    /** The maximum tolerated clock skew between managers. Message delay cannot explain a larger difference. */
    public static final Duration MAX_SKEW = Duration.ofSeconds(5);

    /**
     * The longest expected delay of a time report from another manager. If the reported time falls behind by at most
     * this much, the report is treated as delayed.
     */
    private static final Duration MAX_MESSAGE_DELAY = Duration.ofSeconds(1);

    /**
     * How many consecutive checks must find clock skew before a warning is logged.
     * One is not enough, because a process that was suspended briefly sees outdated times.
     */
    private static final int SKEW_WARNING_THRESHOLD = 3;

    private static final byte[] DATAGRAM_PREFIX = {'{', '"', 'c', 'l'};
    private static final Logger LOGGER = System.getLogger(ClusterClock.class.getName());

    /** A manager's broadcast of its wall-clock time. {@code requestsReply} requests an immediate reply from the others. */
    public record ClockMessage(Instant clock, @Nullable Boolean requestsReply) {}

    private final InstantSource wallClock;
    private final InstantSource monotonicClock;
    private final Supplier<RaftMemberStatus> status;
    private final Consumer<byte[]> broadcast;

    /** The offset of each other manager's clock from the local monotonic clock. */
    private final Map<String, Duration> offsets = new ConcurrentHashMap<>();

    /** The cluster's uptime minus the local monotonic clock reading. Null if unknown. */
    private @Nullable Duration uptimeOffset;

    private int skewedCount;

    // The circumstances of the last broadcast.
    private Duration sentOffset = Duration.ZERO;
    private Set<String> sentTo = Set.of();
    private int ticksSinceSent;

    public ClusterClock(InstantSource wallClock, InstantSource monotonicClock, ReplicatedLog log) {
        this(wallClock, monotonicClock, log::status, log::broadcast);
    }

    public ClusterClock(
            InstantSource wallClock,
            InstantSource monotonicClock,
            Supplier<RaftMemberStatus> status,
            Consumer<byte[]> broadcast) {
        this.wallClock = wallClock;
        this.monotonicClock = monotonicClock;
        this.status = status;
        this.broadcast = broadcast;
    }

    /**
     * Returns the current time, corrected by the other managers' clocks. This host's time is clamped to the range on
     * which a majority agrees. Certificates use this time: with two managers neither clock can be proved wrong, and one
     * that was set back must not make the other manager issue expired certificates.
     */
    @Override
    public Instant instant() {
        Instant now = wallClock.instant();
        ClockReadings readings = readClocks();
        if (!readings.hasQuorum()) {
            return now;
        }
        if (now.isBefore(readings.lowerBound())) {
            return readings.lowerBound();
        }
        return now.isAfter(readings.upperBound()) ? readings.upperBound() : now;
    }

    /**
     * Returns the current time as agreed by the managers. That is the latest time that a majority of their clocks have
     * reached. Empty until it is known.
     */
    public Optional<Instant> clusterTime() {
        ClockReadings readings = readClocks();
        return readings.hasQuorum() ? Optional.of(readings.lowerBound()) : Optional.empty();
    }

    /**
     * Returns this host's clock offset from the other managers. It is positive if this host is ahead, and empty until a
     * majority of clocks is known. If two managers disagree, both report skew.
     */
    public Optional<Duration> skew() {
        ClockReadings readings = readClocks();
        if (!readings.hasQuorum()) {
            return Optional.empty();
        }
        Instant now = wallClock.instant();
        Duration fromLower = Duration.between(readings.lowerBound(), now);
        Duration fromUpper = Duration.between(readings.upperBound(), now);
        return Optional.of(fromLower.abs().compareTo(fromUpper.abs()) < 0 ? fromUpper : fromLower);
    }

    /** The current times of the Raft voters' clocks, in ascending order. */
    private record ClockReadings(List<Instant> sorted, int majority) {
        boolean hasQuorum() {
            return sorted.size() >= majority;
        }

        /** Returns the latest time that a majority of the voters' clocks have reached. */
        Instant lowerBound() {
            return sorted.get(sorted.size() - majority);
        }

        /**
         * Returns an upper bound on the current time, based on the voters' clocks. It is the earliest time that a
         * majority of those clocks have not passed.
         */
        Instant upperBound() {
            return sorted.get(majority - 1);
        }
    }

    private ClockReadings readClocks() {
        RaftMemberStatus status = this.status.get();
        List<Instant> readings = new ArrayList<>();
        Instant now = monotonicClock.instant();
        for (String voter : status.voters()) {
            Duration offset = offsets.get(voter);
            if (voter.equals(status.self())) {
                readings.add(wallClock.instant());
            } else if (offset != null) {
                readings.add(now.plus(offset));
            }
        }
        readings.sort(null);
        return new ClockReadings(readings, status.voters().size() / 2 + 1);
    }

    /**
     * Broadcasts this host's time if the other managers may not know it, and logs a warning if its clock is skewed.
     * Called by one thread at a time.
     */
    public void tick() {
        RaftMemberStatus status = this.status.get();
        offsets.keySet().retainAll(status.voters());
        Instant now = wallClock.instant();
        Duration offset = Duration.between(monotonicClock.instant(), now);
        // A member discards the time of a manager that is not a voter yet.
        boolean complete = status.voters().containsAll(status.connected())
                && status.connected().stream()
                        .allMatch(member -> member.equals(status.self()) || offsets.containsKey(member));
        boolean due = ++ticksSinceSent >= RESEND_TICKS
                || !complete
                || !status.connected().equals(sentTo)
                || offset.minus(sentOffset).abs().compareTo(MIN_STEP) >= 0;
        if (due && status.connected().size() > 1) {
            broadcast.accept(Json.write(new ClockMessage(now, readClocks().hasQuorum() ? null : true)));
            sentOffset = offset;
            sentTo = complete ? status.connected() : Set.of();
            ticksSinceSent = 0;
        }
        Duration skew = skew().orElse(Duration.ZERO);
        if (skew.abs().compareTo(MAX_SKEW) <= 0) {
            if (skewedCount >= SKEW_WARNING_THRESHOLD) {
                LOGGER.log(Level.INFO, "The local clock is in sync with the other managers again");
            }
            skewedCount = 0;
        } else if (++skewedCount == SKEW_WARNING_THRESHOLD) {
            String message = "The local clock is {0} s {1} the other managers; synchronize it with NTP";
            String direction = skew.isNegative() ? "behind" : "ahead of";
            LOGGER.log(Level.WARNING, message, String.valueOf(skew.abs().toSeconds()), direction);
        }
    }

    /**
     * Processes a clock message from another manager. Returns false if the datagram is of another type. Drops malformed
     * messages.
     */
    public boolean receive(String sender, byte[] datagram) {
        for (int i = 0; i < DATAGRAM_PREFIX.length; i++) {
            if (datagram.length <= i || datagram[i] != DATAGRAM_PREFIX[i]) {
                return false;
            }
        }
        try {
            ClockMessage message = Json.readTolerant(datagram, ClockMessage.class);
            Duration measured = Duration.between(monotonicClock.instant(), message.clock());
            offsets.merge(sender, measured, ClusterClock::mergeOffset);
            if (message.requestsReply() != null) {
                broadcast.accept(Json.write(new ClockMessage(wallClock.instant(), null)));
            }
        } catch (JacksonException | ArithmeticException e) {
            LOGGER.log(Level.DEBUG, "Ignoring a malformed clock message from {0}: {1}", sender, e.getMessage());
        }
        return true;
    }

    private static Duration mergeOffset(Duration previous, Duration measured) {
        Duration decrease = previous.minus(measured);
        return decrease.isNegative() || decrease.compareTo(MAX_MESSAGE_DELAY) > 0 ? measured : previous;
    }

    /** Updates the local estimate of how long the cluster has been running. A lower value is ignored. */
    public synchronized void advanceUptime(Instant uptime) {
        Duration offset = Duration.between(monotonicClock.instant(), uptime);
        if (uptimeOffset == null || uptimeOffset.compareTo(offset) < 0) {
            uptimeOffset = offset;
        }
    }

    /**
     * Returns the cluster's uptime, truncated to milliseconds. This is the value in the latest command plus the time
     * elapsed since. It never advances faster than real time, regardless of wall-clock changes. It is zero until
     * this manager has applied a command.
     */
    public synchronized Instant uptime() {
        return uptimeOffset == null
                ? Instant.EPOCH
                : monotonicClock.instant().plus(uptimeOffset).truncatedTo(ChronoUnit.MILLIS);
    }
}

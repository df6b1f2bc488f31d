package io.wgfabric.core.state.model;

import io.wgfabric.api.Command;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.security.Actor;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A command and its metadata, as stored in the Raft log.
 *
 * @param time the timestamp in whole milliseconds, limited to the years 1970 to 2200 so that time arithmetic stays
 *     serializable. From feature level 3 it is the cluster time, or {@link #UNKNOWN_TIME} if the proposer has not
 *     compared clocks with a majority; below that, the proposer's own clock. The state machine uses the later of this
 *     and its own time
 * @param running the {@linkplain FabricState#uptime cluster uptime} according to the proposer; null below feature level
 *     3
 * @param manager the Raft member ID of the proposer; null below feature level 4
 */
public record CommandEnvelope(
        Instant time,
        Actor actor,
        RequestId request,
        Command command,
        @Nullable Instant running,
        @Nullable String manager) {
    /** The placeholder timestamp for a command whose time is unknown. It never advances the state's time. */
    public static final Instant UNKNOWN_TIME = Instant.EPOCH;

    /**
     * The latest valid timestamp of a command. It also limits a token's start time. A clock beyond it is assumed to be
     * wrong.
     */
    public static final Instant MAX_TIME = Instant.parse("2200-01-01T00:00:00Z");

    /** The upper limit for a command's uptime timestamp. Uptime can start counting as late as {@link #MAX_TIME}. */
    private static final Instant MAX_UPTIME = Instant.parse("2400-01-01T00:00:00Z");

    public CommandEnvelope {
        if (time.isBefore(Instant.EPOCH) || time.isAfter(MAX_TIME)) {
            throw new IllegalArgumentException(
                    "this manager's clock is out of range: " + time + "; correct the system time");
        }
        Objects.requireNonNull(actor);
        Objects.requireNonNull(request);
        Objects.requireNonNull(command);
        if (running != null && (running.isBefore(Instant.EPOCH) || running.isAfter(MAX_UPTIME))) {
            throw new IllegalArgumentException("cluster uptime is out of range: " + running);
        }
    }

    /** Creates a command envelope in the oldest log format. Before feature level 3, it had no cluster uptime. */
    public CommandEnvelope(Instant time, Actor actor, RequestId request, Command command) {
        this(time, actor, request, command, null);
    }

    /** Creates a command envelope without the proposing manager's ID. This is the format of feature level 3. */
    public CommandEnvelope(Instant time, Actor actor, RequestId request, Command command, @Nullable Instant running) {
        this(time, actor, request, command, running, null);
    }

    public CommandEnvelope proposedBy(String member) {
        return new CommandEnvelope(time, actor, request, command, running, member);
    }
}

package io.wgfabric.core.internal.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.core.internal.command.Command;
import java.time.Instant;
import java.util.Objects;

/**
 * A command and its metadata, as stored in the Raft log.
 *
 * @param time the timestamp in whole milliseconds, limited to the years 1970 to 2200 so that time arithmetic stays
 *     serializable. It is the cluster time, or {@link #UNKNOWN_TIME} if the proposer has not compared clocks with a
 *     majority. The state machine uses the later of this and its own time
 * @param uptime the {@linkplain FabricState#uptime cluster uptime} according to the proposer
 * @param manager the Raft member ID of the proposer
 */
public record CommandEnvelope(
        Instant time, Instant uptime, String manager, Actor actor, RequestId requestId, Command command) {
    /** The placeholder timestamp for a command whose time is unknown. It never advances the state's time. */
    public static final Instant UNKNOWN_TIME = Instant.EPOCH;

    /**
     * The latest valid timestamp of a command. It also limits a token's start time. A clock beyond it is assumed to be
     * wrong.
     */
    public static final Instant MAX_TIME = Instant.parse("2200-01-01T00:00:00Z");

    public CommandEnvelope {
        if (time.isBefore(Instant.EPOCH) || time.isAfter(MAX_TIME)) {
            throw new IllegalArgumentException(
                    "this manager's clock is out of range: " + time + "; correct the system time");
        }
        Objects.requireNonNull(manager);
        Objects.requireNonNull(actor);
        Objects.requireNonNull(requestId);
        Objects.requireNonNull(command);
        if (uptime.isBefore(Instant.EPOCH) || uptime.isAfter(MAX_TIME)) {
            throw new IllegalArgumentException("cluster uptime is out of range: " + uptime);
        }
    }

    public CommandEnvelope proposedBy(String member) {
        return new CommandEnvelope(time, uptime, member, actor, requestId, command);
    }
}

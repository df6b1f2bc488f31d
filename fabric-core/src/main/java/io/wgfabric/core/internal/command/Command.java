package io.wgfabric.core.internal.command;

/**
 * A request to change the replicated state, submitted with {@link StateReplica#submit}. Commands are atomic, and every
 * manager applies them in the same order with the same outcome. Each needs a {@code CommandDefinition}.
 *
 * <p>Constructors throw {@link NullPointerException} for a null component unless it is marked nullable. The state
 * machine never throws, so an incomplete command must not reach the log.
 */
public interface Command {

    /**
     * Returns the lowest feature level at which every manager understands this command with these arguments. A cluster
     * below that level rejects the command, because a manager halts on a command that it cannot read.
     */
    default int requiredFeatureLevel() {
        return 1;
    }

    /** Returns whether this is the first command of an epoch, which the only voter submits. */
    default boolean startsEpoch() {
        return false;
    }
}

package io.wgfabric.agent.internal.netmap;

import io.wgfabric.api.ProblemType;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import java.util.Optional;

/**
 * Why the managers keep a member out of the mesh. Its agent deletes the interfaces until the node is active again.
 *
 * @param expired true if the node's owner has no access, false if the node is quarantined
 * @param reason the cause that a manager has given
 */
public record Exclusion(boolean expired, String reason) {
    /** Returns the exclusion that a manager's error reports, if any. */
    public static Optional<Exclusion> of(String problemType, String message) {
        boolean expired = problemType.equals(ProblemType.NODE_EXPIRED.slug());
        return expired || problemType.equals(ProblemType.NODE_QUARANTINED.slug())
                ? Optional.of(new Exclusion(expired, NetmapStreamClient.exclusionReason(message)))
                : Optional.empty();
    }

    /** Returns a sentence about the subject, such as "this node". */
    public String describe(String subject) {
        return expired
                ? subject + " has expired (" + reason + "); run 'fabric peer login'"
                : subject + " is quarantined (" + reason + ")";
    }
}

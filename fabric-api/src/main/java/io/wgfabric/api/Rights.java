package io.wgfabric.api;

import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * The application's own rights. They are asked before a change is proposed, whether it comes from Java or over REST, and
 * can only refuse more than the fabric does. They are not asked about what the fabric does by itself, what a node changes
 * of itself, and the join of a manager.
 */
@FunctionalInterface
public interface Rights {
    /**
     * A change that somebody asks for.
     *
     * @param action its name in the audit chain, such as {@code create-token}, {@code join-node} or {@code remove-node}
     * @param subject the id of the token or node that it is about, or another word as in the audit chain
     * @param tags the tags which that token or node has, and those which it would get
     */
    record Attempt(Actor actor, String action, String subject, Set<String> tags) {
        public Attempt {
            tags = Set.copyOf(tags);
        }
    }

    /**
     * Decides on an attempt. Any thread may call this, so it must not block: look things up on an executor of yours.
     *
     * @return false to refuse it as {@link Rejection.Reason#NOT_ALLOWED}. If the stage fails or takes over 10 s, the
     *     caller gets an {@link UnavailableException}, and nothing is changed either
     */
    CompletionStage<Boolean> allow(Attempt attempt);
}
